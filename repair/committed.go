package repair

import (
	"path"
	"slices"

	"kafsck/diff/splice"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/repair/plan"
	"kafsck/replica"
)

// noteCommittedLoss sets Committed if the plan's actions, starting at the index before, leave the log end below its
// high watermark.
func (w *dirPlanner) noteCommittedLoss(before int) {
	hw, ok := w.line(plan.HighWatermarks)
	if !ok || hw <= w.resumesAt() {
		return
	}
	a := w.firstWith(before, func(e plan.Edit) bool {
		return e.Op == plan.Compose && path.Ext(e.File) == ".log" || e.Op == plan.Line && e.File == plan.HighWatermarks
	})
	if a == nil {
		return
	}
	c := &plan.PlanCommitted{From: w.resumesAt(), To: hw, HeldBy: []int32{}}
	if n := len(w.log.Segments); n > 0 {
		// readNextOffset of a last segment without a batch is its base offset.
		if last := w.log.Segments[n-1]; last.Log.Size == 0 && last.BaseOffset > w.end {
			c.WasEnd = &last.BaseOffset
		}
	}
	own := w.intactOffsets(c.From, hw)
	for _, o := range w.holders(hw) {
		w.compareCommitted(c, own, o)
	}
	slices.Sort(c.HeldBy)
	c.Uncompared = slices.DeleteFunc(c.Uncompared, func(id int32) bool { return slices.Contains(c.HeldBy, id) })
	slices.Sort(c.Uncompared)
	c.HeldBy, c.Uncompared = slices.Compact(c.HeldBy), slices.Compact(c.Uncompared)
	a.Committed = c
}

// intactOffsets returns the parts of [from, to) that have intact batches. Holes in a compacted log are ignored.
func (w *dirPlanner) intactOffsets(from, to int64) (out []replica.Span) {
	for b := range w.Blocks(w.log, from, to) {
		lo, hi := max(b.Base, from), min(b.Next(), to)
		if !b.Whole() || lo >= hi {
			continue
		}
		if last := lists.LastOrNil(out); last != nil && (last.To >= lo || w.log.Sparse) {
			last.To = max(last.To, hi)
		} else {
			out = append(out, replica.Span{From: lo, To: hi})
		}
	}
	return out
}

// compareCommitted compares another copy with own, this log's intact part of the committed offsets.
func (w *dirPlanner) compareCommitted(c *plan.PlanCommitted, own []replica.Span, o *model.Copy) {
	holdings, err := splice.Holders(w.log, replica.Span{From: c.From, To: c.To}, o.Log)
	if !w.Check(err) {
		return
	}
	h := holdings[0]
	if differs := h.Offsets(splice.OtherHistory); len(differs) > 0 {
		c.Others = append(c.Others, plan.PlanOther{Broker: o.Broker.ID, From: differs[0].From, To: lists.Last(differs).To})
	}
	c.Part = c.Part || len(spans.Intersect(h.Offsets(splice.Same), own)) > 0
	compared := len(own) == 1 && own[0].To == c.To && (own[0].From == c.From || w.log.Sparse)
	switch {
	case h.Answer() != splice.Same:
	case compared:
		c.HeldBy = append(c.HeldBy, o.Broker.ID)
	default:
		c.Uncompared = append(c.Uncompared, o.Broker.ID)
	}
}
