package recordlist

import (
	"cmp"
	"context"
	"slices"

	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/replica/visibility"
	"kafsck/report/record"
	"kafsck/segment"
)

// plan returns the copies of each partition, and announces their files to the reader.
func (s *scan) plan(ctx context.Context, partitions []*partition, dirs map[*partition][]*logdir.Partition) (all []sources) {
	index := 0
	for _, p := range partitions {
		copies, err := p.sources(dirs[p])
		s.unread = cmp.Or(s.unread, err)
		for _, c := range copies {
			c.index = index
			index++
			if !c.inBundle() {
				s.reader.Plan(s.filesOf(ctx, c)...)
			}
		}
		all = append(all, copies)
	}
	return all
}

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
func (s *scan) read(ctx context.Context, c *source) error {
	files := s.filesOf(ctx, c)
	w := &walker{source: c}
	if c.inBundle() {
		return s.readBundle(ctx, w, files)
	}
	from, err := c.start(ctx)
	if err != nil {
		return err
	}
	for i := from.segment; i < len(files) && ctx.Err() == nil; i++ {
		if i == from.segment {
			files[i].From = from.position
		}
		more, failed := s.readSegment(w, i, files[i])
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
func (s *scan) readSegment(w *walker, index int, file *search.File) (more bool, err error) {
	gaps := search.NewGaps(file, func(g search.Gap) { s.addGap(w.source, g.Why) })
	defer gaps.End()
	for p, err := range s.reader.Parts(file) {
		if err != nil {
			return true, err
		}
		gaps.Add(p)
		if w.leftRange(p.Frame) || !s.addPart(w.source, place{index, p.Frame.Pos, 0}, p) {
			return false, nil
		}
	}
	return true, nil
}

// readBundle searches the batches that a bundle has saved.
func (s *scan) readBundle(ctx context.Context, w *walker, files []*search.File) error {
	matcher := s.engine.Matcher()
	return w.bundledFrames(ctx, place{}, func(at place, f *segment.Frame) bool {
		p := matcher.Frame(&files[at.segment].Log, f)
		if why := p.Fault(); why != "" {
			s.addGap(w.source, why)
		}
		return s.addPart(w.source, at, p)
	}, func(g gap) bool {
		s.addGap(w.source, g.text)
		return true
	})
}

// addPart keeps the matches in a frame, and reports whether there is room for more. It also delivers the hits so far.
func (s *scan) addPart(c *source, at place, p *search.Part) bool {
	if s.changed && s.due() {
		s.changed = false
		s.emit(s.snapshot())
	}
	s.progress(p.Frame.Len)
	s.searched += p.Searched
	s.Merge(p.Doubts)
	for nth, r := range p.Matches() {
		at.nth = nth
		if !s.add(c, at, (*record.Record)(r)) {
			return false
		}
	}
	return true
}

func (s *scan) addGap(c *source, why string) {
	s.gaps++
	if s.firstGap == "" {
		s.firstGap = c.label() + ": " + why
	}
}
