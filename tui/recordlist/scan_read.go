package recordlist

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/replica/visibility"
	"kafsck/segment"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// begin prepares the search, and returns the logs that are copies of each other. Each of the given logs stands alone.
func (s *scan) begin(ctx context.Context, label string, logs sources, partitions []*partition) (groups []sources) {
	var total int64
	for _, log := range logs {
		total += log.size()
		groups = append(groups, sources{log})
	}
	dirs, index := directories(partitions), 0
	for _, p := range partitions {
		total += state.LogBytes(dirs[p]...)
		copies, err := p.sources(dirs[p])
		s.unread = cmp.Or(s.unread, err)
		for _, c := range copies {
			c.index = index
			index++
		}
		if len(copies) > 0 {
			groups = append(groups, copies)
		}
	}
	s.progress = ui.Progress(ctx, label, total, true)
	s.engine = search.New(s.prepared)
	return groups
}

// plan announces the files of a source to a reader, unless only a range of them is read.
func (s *scan) plan(ctx context.Context, reader *search.Reader, c *source) {
	if !c.inBundle() && !c.bounded() {
		reader.Plan(s.filesOf(ctx, c)...)
	}
}

// taker receives a searched frame, and reports whether more are wanted. highest is as for search.Hit.Each.
type taker func(at place, p *search.Part, highest int64) bool

// briefOffsets is the length up to which a range, such as a lost one, is searched without reading ahead.
const briefOffsets = 1000

// filesOf describes each segment of a source.
func (s *scan) filesOf(ctx context.Context, c *source) (files []*search.File) {
	log := searchLog(c, s.prepared, s.query.text)
	log.TransactionOf = func(r *segment.Record) visibility.TransactionState {
		facts, _ := c.lookUp(ctx, r) // After a failure the outcome is unknown, which the search reports.
		return facts.Transaction
	}
	isBrief := c.bounded() && c.to <= c.from+briefOffsets
	for i, seg := range c.log.Segments {
		log.At.File = seg.Log.Path
		files = append(files, &search.File{Log: log, Content: seg.Log, BaseOffset: seg.BaseOffset, NextBaseOffset: -1, IsBrief: isBrief})
		if i > 0 && seg.Suffix == logdir.NoSuffix {
			files[i-1].NextBaseOffset = seg.BaseOffset
		}
	}
	return files
}

// read searches one source.
func (s *scan) read(ctx context.Context, reader *search.Reader, c *source, take taker) error {
	files := s.filesOf(ctx, c)
	w := &walker{source: c}
	if c.inBundle() {
		return s.readBundle(ctx, w, files, take)
	}
	from, err := c.start(ctx)
	if err != nil {
		return err
	}
	for i := from.segment; i < len(files) && ctx.Err() == nil; i++ {
		if c.only != nil && !slices.Contains(c.only, c.log.Segments[i]) {
			continue
		}
		if i == from.segment {
			files[i].From = from.position
		}
		more, failed := s.readSegment(reader, w, i, files[i], take)
		err = cmp.Or(err, failed)
		for _, bad := range logdir.BadSectors(slices.Values([]*logdir.File{files[i].Content})) {
			err = cmp.Or[error](err, bad)
		}
		if !more {
			break
		}
	}
	return err
}

// readSegment searches a file, and reports whether the next one is wanted.
func (s *scan) readSegment(reader *search.Reader, w *walker, index int, file *search.File, take taker) (more bool, err error) {
	gaps := search.NewGaps(file, func(g search.Gap) { s.addGap(w.source, g.Why) })
	defer gaps.End()
	for p, err := range reader.Parts(file) {
		if err != nil {
			return true, err
		}
		expected := gaps.NextOffset()
		gaps.Add(p)
		if w.leftRange(p.Frame) {
			return false, nil
		}
		s.count(p)
		highest := int64(math.MaxInt64)
		if len(p.Hits) > 0 {
			highest = reader.HighestOrder(p, expected)
		}
		if !take(place{index, p.Frame.Pos, 0}, p, highest) {
			return false, nil
		}
	}
	return true, nil
}

// readBundle searches the batches that a bundle has saved.
func (s *scan) readBundle(ctx context.Context, w *walker, files []*search.File, take taker) error {
	matcher := s.engine.Matcher()
	return w.bundledFrames(ctx, place{}, func(at place, f *segment.Frame) bool {
		p := matcher.Frame(&files[at.segment].Log, f)
		if why := p.Fault(); why != "" {
			s.addGap(w.source, why)
		}
		s.count(p)
		return take(at, p, math.MaxInt64)
	}, func(g gap) bool {
		s.addGap(w.source, g.text)
		return true
	})
}

// count adds a frame to the progress and to the account of the search.
func (s *scan) count(p *search.Part) {
	s.progress(p.Frame.Len)
	s.searched += p.Searched
	s.Merge(p.Doubts)
}

func (s *scan) addGap(c *source, why string) {
	s.gaps++
	if s.firstGap == "" {
		s.firstGap = c.label() + ": " + why
	}
}
