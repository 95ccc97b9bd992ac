package replica

import (
	"cmp"
	"context"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/internal/spans"
	"kafsck/logdir/logseek"
	"kafsck/replica/block"
	"kafsck/replica/probe"
	"kafsck/replica/walk"
)

// Supplement writes the detail that an earlier bundle of a log lacks.
type Supplement struct {
	// Logs describe what was written, and Found has the leader epochs of its offsets.
	Logs  []*bundle.Log
	Found []epoch.Range

	collector     *Collector
	ctx           context.Context
	log           *Log
	transactional bool // a batch that was written belongs to a transaction
}

// NewSupplement returns an empty supplement for a source that has a segment. first is nil if no bundle of it is at hand.
func (c *Collector) NewSupplement(ctx context.Context, src Source, first *Described, progress Progress) *Supplement {
	// A supplement reads too little to see the gaps that decide whether the last batch has a wrong offset.
	l := &Log{Source: src, dense: first == nil || !first.HasGaps, opt: Options{Reread: progress}}
	l.readSmallFiles()
	return &Supplement{collector: c, ctx: ctx, log: l}
}

// AddRanges writes each offset of the ranges once, at the highest level of detail that one of them asks for.
func (s *Supplement) AddRanges(ranges []bundle.Range) error {
	var all []Span
	for _, r := range ranges {
		if r.To > s.log.Segments[0].BaseOffset {
			all = append(all, Span{r.From, r.To})
		}
	}
	for _, span := range spans.Merge(all) {
		saved, err := s.saveSpan(span, ranges)
		if err != nil {
			return err
		}
		s.Logs = append(s.Logs, saved)
	}
	return nil
}

// saveSpan writes a span that the ranges cover.
func (s *Supplement) saveSpan(span Span, ranges []bundle.Range) (*bundle.Log, error) {
	var wanted detailSpans
	for _, r := range ranges {
		wanted[r.Detail] = append(wanted[r.Detail], Span{r.From, r.To})
	}
	for level := range wanted {
		wanted[level] = spans.Merge(wanted[level])
	}
	w := newStretchWriter(s.ctx, s.collector, s.log, wanted)
	defer w.release()
	w.end = span.From
	var found epoch.Lineage
	err := s.each(span, func(b *block.Block) error {
		from := min(w.end, b.Base) // a batch also stands for the emptied offsets before it
		if b.Whole() {
			found = found.Add(b.Epoch, max(from, s.log.Segments[0].BaseOffset), b.Next())
			s.transactional = s.transactional || b.Attributes.Transactional()
		}
		return w.addAtDetail(b, max(wanted.at(from, max(b.Base, b.Last)+1), bundle.Batches))
	})
	s.Found = append(s.Found, found...)
	return &bundle.Log{State: string(s.log.State), Fingerprint: bundle.EncodeTable(w.finish())}, err
}

// each reads the blocks from the start of a span until one reaches its end.
func (s *Supplement) each(span Span, use func(*block.Block) error) error {
	defer s.log.Release()
	// Header corrections depend on the previous batch, so start reading one offset earlier.
	start, err := startAt(s.ctx, s.log.Source, max(span.From-1, 0))
	if err != nil {
		return err
	}
	var failed error
	err = s.log.newWalker().Run(start, func(b *block.Block) bool {
		if b.Last >= span.From {
			failed = use(b)
		}
		return failed == nil && b.Next() < span.To
	})
	return cmp.Or(err, failed)
}

// startAt finds where to begin a walk that is to reach an offset. It follows the batch headers if it can, because after
// a crash the index may be empty, and a seek would then read the entire segment.
func startAt(ctx context.Context, src Source, offset int64) (walk.Start, error) {
	finder := probe.NewFinder(src.Segments)
	defer finder.Close()
	finder.Flushed = 0
	b, found := finder.AtOrBefore(offset)
	if found && b.LastOffset() > offset && b.Position > 0 { // the walk needs this batch, and so the one before it too
		b, found = finder.AtOrBefore(b.BaseOffset - 1)
	}
	if !found {
		around, err := logseek.Log{Segments: src.Segments}.Seek(ctx, logseek.Offset.At(offset), nil)
		if err != nil {
			return walk.Start{}, err
		}
		if b.Segment = around.Segment; len(around.Frames) > 0 {
			b.Position = around.Frames[0].Pos
		}
	}
	start := walk.SegmentStart(b.Segment)
	start.Position = b.Position
	return start, nil
}
