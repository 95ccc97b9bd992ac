package grep

import (
	"context"
	"iter"
	"slices"

	"kafsck/cli/dump"
	"kafsck/internal/exit"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/records/search"
	"kafsck/segment"
)

// hit is a matching record in one copy.
type hit = search.Hit[place]

type place struct {
	copy *logCopy
	file *dump.LogFile
}

// records yields the distinct matching records of all logs. The n-th reader takes the n-th copy of every log, so each can
// work ahead across small partitions.
func (s *scan) records(ctx context.Context) iter.Seq2[*log, []*hit] {
	return func(yield func(*log, []*hit) bool) {
		engine, logs := search.New(s.query), s.logs
		most := 0
		for _, l := range logs {
			most = max(most, len(l.copies))
		}
		readers := make([]*search.Reader, most)
		for i := range readers {
			readers[i] = engine.Reader(ctx, most)
			readers[i].SkipQuietBatches()
			defer readers[i].Close()
		}
		if s.opt.Last == 0 {
			s.plan(readers)
		}
		s.progress = s.app.NewBar(words.If(s.query.Measures, "counting", "searching"), sizeOf(logs...))
		defer s.progress.Finish()
		for _, l := range logs {
			if s.opt.Last > 0 {
				size := sizeOf(l)
				s.keepLast(ctx, readers[0], l)
				s.progress.Add(size - sizeOf(l))
			}
			var copies []iter.Seq[*hit]
			for i, c := range l.copies {
				copies = append(copies, s.hitsOf(ctx, readers[i], c))
			}
			var count dump.RecordCount
			for same := range search.Merge(copies) {
				if s.opt.Last > 0 && !slices.ContainsFunc(same, isAmongLast) {
					continue
				}
				if ctx.Err() != nil || !yield(l, same) {
					return
				}
				if count++; count == s.opt.First {
					break
				}
			}
		}
	}
}

// takesWholeParts reports whether a hit may stand for a whole batch. --first and --last count single records.
func (s *scan) takesWholeParts() bool { return s.query.Measures && s.opt.Limit() == 0 }

// plan gives each reader its files.
func (s *scan) plan(readers []*search.Reader) {
	for _, l := range s.logs {
		for i, c := range l.copies {
			for _, f := range c.files {
				f.OnlyMeasures = s.takesWholeParts() && len(l.copies) == 1 && f.Accepts == nil
				readers[i].Plan(f.File)
			}
		}
	}
}

// sizeOf returns the bytes that are to be searched.
func sizeOf(logs ...*log) (bytes int64) {
	for _, l := range logs {
		for _, c := range l.copies {
			for _, f := range c.files {
				bytes += max(f.Content.Size-f.From, 0)
			}
		}
	}
	return bytes
}

func (s *scan) hitsOf(ctx context.Context, reader *search.Reader, c *logCopy) iter.Seq[*hit] {
	return func(yield func(*hit) bool) {
		for i := range c.files {
			if ctx.Err() != nil || !s.searchFile(ctx, reader, &hit{In: place{c, &c.files[i]}}, yield) {
				return
			}
		}
	}
}

// searchFile yields h for each matching record of its file, and reports whether the caller wants more.
func (s *scan) searchFile(ctx context.Context, reader *search.Reader, h *hit, yield func(*hit) bool) bool {
	file := h.In.file
	defer s.checkAfterReading(file)
	defer func() { file.Found = nil }()
	gaps := search.NewGaps(file.File, func(gap search.Gap) { s.unsearched.Add(file.Heading, gap) })
	defer gaps.End()
	yieldHits := h.Each
	if s.takesWholeParts() {
		yieldHits = h.Whole
	}
	for p, err := range reader.Parts(file.File) {
		if err != nil {
			if ctx.Err() == nil {
				s.failed(file.At.File, segment.PlainCause(err))
			}
			break
		}
		expected := gaps.NextOffset()
		gaps.Add(p)
		s.progress.Add(p.Frame.Len)
		if p.Frame.Kind == segment.Embedded {
			continue // It is reported as a gap, since its records are not those of this partition.
		}
		s.totals.Searched += p.Searched
		s.untested.Merge(p.Untested)
		h.In.copy.caveats.Add(p.Caveats)
		if len(p.Hits) == 0 {
			continue
		}
		if !yieldHits(p, reader.HighestOrder(p, expected), yield) {
			return false
		}
	}
	// Only a file that seems to end before the next one begins is worth a look at its log.
	if next := gaps.NextOffset(); next < file.NextBaseOffset {
		for _, gap := range s.marker.HolesAfter(ctx, file, next) {
			s.app.Fail(exit.Incomplete)
			s.unsearched.Add(file.Heading, gap)
		}
	}
	return true
}

// checkAfterReading reports bad sectors, which were read as zeros, and notes a file that has changed.
func (s *scan) checkAfterReading(file *dump.LogFile) {
	for _, e := range logdir.BadSectors(slices.Values([]*logdir.File{file.Content})) {
		s.failed(file.At.File, e.Err)
	}
	s.changed.Check(file.Content)
}
