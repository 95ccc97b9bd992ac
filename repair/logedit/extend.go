package logedit

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// Extended describes a log after it has been extended with batches from other copies.
type Extended struct {
	Result
	RewrittenFrom int64 // the base offset of the first segment that was examined
	Markers       bool  // the added batches include transaction markers
	Generated     bool  // its last segment comes from a Generate edit

	lineage epoch.Lineage // of the batches from Changed on
}

// Epochs returns the epochs of the extended log, given those of the original log.
func (x *Extended) Epochs(before epoch.Cache) epoch.Cache {
	c := before.TruncateFromEnd(x.Changed)
	for _, r := range x.lineage {
		if r.Epoch > c.Latest() {
			c = c.Assign(r.Epoch, r.From)
		}
	}
	return c
}

// extender holds the state of one Extend call.
type extender struct {
	*assemble.Planner
	Extended
	replica   *tails.Replica
	compacted bool
	obstacle  tails.Obstacle

	layout   assemble.Layout
	next     int64        // the offset after the batches so far
	last     *block.Block // the last of them
	borrowed bool         // that batch is from another copy
}

// Extend merges a replica's intact batches with ranges from other copies. The copied ranges go into new segments, so
// that a segment is rewritten only if it has bytes to drop, and none outgrows its limit.
//
//	replica   | 0.log  0–699  torn |
//	source    | 0.log  0–749       | 750.log  750–899 |
//	result    | 0.log  0–699 | 700.log  700–749 | 750.log  750–899 |
func Extend(p *assemble.Planner, part *model.Partition, x *tails.Extension, r *tails.Replica) (*Extended, tails.Obstacle) {
	log := r.Copy.Log
	first := 0
	for i, s := range log.Segments {
		if s.BaseOffset < r.From {
			first = i
		}
	}
	s := &extender{Planner: p, replica: r, compacted: part.Compacted() || log.Sparse, next: log.Segments[first].BaseOffset}
	s.Changed, s.Reclean, s.End, s.RewrittenFrom = r.From, r.From, x.End, s.next
	s.Action = plan.Action{Kind: plan.Extend, Extended: &plan.Extended{From: r.From, To: x.End, Sources: []int32{}}}
	for b := range p.Blocks(log, s.keepIntactStart(first), math.MaxInt64) {
		if b.Flaws == 0 && b.Segment >= first {
			s.takeUpTo(b.Base)
			s.keep(&b)
		}
	}
	s.takeUpTo(x.End)
	if s.next < x.End || len(s.layout) == 0 { // the longest log ends with an empty segment, after retention or cleaning
		s.layout.At(x.End)
	}
	for i, old := range log.Segments {
		switch {
		case i < first:
			s.layout.At(old.BaseOffset).Add(entireFile(p, r.Copy, i)...)
		case old.BaseOffset == x.End, i == first && old.Log.Size == 0 && old.BaseOffset < r.From: // it stays, even if it is empty
			s.layout.At(old.BaseOffset)
		}
	}
	s.Segments = compare(p, r.Copy, s.layout)
	s.listGaps()
	return &s.Extended, s.obstacle
}

// keepIntactStart keeps the beginning of a segment without reading it, if no damage is known there. This keeps the
// work in proportion to what the crash has lost. It returns the offset from which batches must be examined.
func (s *extender) keepIntactStart(segment int) int64 {
	c := s.replica.Copy
	b := s.Find(c.Log, s.replica.From-1, func(b *block.Block) bool { return b.Flaws == 0 && b.Segment == segment })
	if b == nil || b.Position == 0 || c.Log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.File == nil && a.Segment == segment && a.Length > 0 && a.Position < b.Position
	}) {
		return s.next
	}
	s.layout.At(s.next).Add(s.Piece(c, placement.Extent{Place: placement.Place{Segment: segment}, Length: b.Position}))
	s.next = b.Base
	return b.Base
}

// keep adds one of the replica's own batches.
func (s *extender) keep(b *block.Block) {
	base := s.replica.Copy.Log.Segments[b.Segment].BaseOffset
	if base >= s.next && (s.last == nil || s.borrowed || s.last.Segment != b.Segment) {
		s.layout.At(base)
	}
	s.borrowed = false
	s.add(b, s.Piece(s.replica.Copy, placement.ExtentOf(b)))
}

// takeUpTo adds the batches of other copies that lie below an offset.
func (s *extender) takeUpTo(limit int64) {
	for _, t := range s.replica.Takes {
		from, to := max(t.From, s.next), min(t.To, limit)
		if from >= to {
			continue
		}
		source := t.Source
		s.checkJunction(source.Log)
		for b := range s.Blocks(source.Log, from, to) {
			if b.Flaws != 0 || b.Base < s.next || b.Next() > limit || b.Legacy {
				s.obstacle = tails.Disordered
				return
			}
			if !s.borrowed || b.Position == 0 {
				s.layout.At(max(s.next, b.Last-math.MaxInt32))
			}
			s.borrowed = true
			s.add(&b, s.BatchPiece(source, &b))
			s.count(source, &b)
		}
		s.Restored = spans.Append(s.Restored, replica.Span{From: from, To: to})
	}
}

// checkJunction refuses a source whose batch at the junction differs from the last batch of the log so far. The source
// was chosen by its epochs alone, and logs can diverge within an epoch.
func (s *extender) checkJunction(source *replica.Log) {
	if s.last == nil || !slices.ContainsFunc(s.replica.Takes, func(t tails.Take) bool { return t.From == s.next }) {
		return
	}
	for b := range s.Blocks(source, s.last.Last, s.next) {
		// The cleaner keeps the offsets and the epoch of a batch whose records it removes.
		if b.Flaws == 0 && !b.Same(s.last) && !(s.compacted && b.Last == s.last.Last && b.Epoch == s.last.Epoch) {
			s.obstacle = tails.Forked
		}
	}
}

func (s *extender) add(b *block.Block, piece plan.Piece) {
	if s.last != nil && b.Epoch < s.last.Epoch {
		s.obstacle = tails.Forked
	}
	if len(s.layout) == 0 {
		s.layout.At(s.next)
	}
	s.layout.Last().Add(piece)
	if s.last, s.next = b, b.Next(); b.Next() > s.Changed {
		s.lineage = s.lineage.Add(b.Epoch, b.Base, b.Next())
	}
}

func (s *extender) count(from *model.Copy, b *block.Block) {
	x := s.Action.Extended
	if x.Bytes += b.Length; b.Control() {
		s.Markers = true
	} else {
		x.Records += int64(b.Records)
	}
	x.Sources = lists.AppendNew(x.Sources, from.Broker.ID)
}

// listGaps asks for confirmation if the result skips offsets. Unlike a broker start, the plan keeps the batches after a
// gap, but the missing batches may include a transaction marker.
func (s *extender) listGaps() {
	for _, g := range s.replica.Gaps {
		s.Action.Confirm = true
		s.Action.Loses = append(s.Action.Loses, plan.PlanLoss{From: g.From, To: g.To, HeldBy: []int32{}, Note: "no copy has these offsets intact; the batches after them are kept"})
	}
}
