package actions

import (
	"math"
	"slices"

	"kafsck/internal/logread"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// second is what goes with the second of two batches at the same offsets: nil where it is the first one
// again, byte for byte. Another copy may hold it where the first one stays here.
func (s *surgery) second(d *replica.Block) *plan.PlanLoss {
	from, to := d.WrittenBase, d.WrittenBase+max(d.WrittenSpan(), 1)
	if from < 0 {
		return nil
	}
	again := func(b *replica.Block) bool {
		return b.Whole() && b.CRC == d.CRC && b.Base == d.WrittenBase && b.Length == d.Length
	}
	for b := range s.Blocks(s.log, d.Base, d.Base+1) {
		if (b.Segment != d.Segment || b.Position != d.Position) && again(&b) {
			return nil
		}
	}
	l := &plan.PlanLoss{From: from, To: to, HeldBy: []int32{}, Note: "another batch at these offsets stays"}
	if d.Control() {
		l.Records, l.Note = new(int64), "the marker of a transaction; "+l.Note
	} else if n := int64(d.Records); n >= 0 && n <= to-from {
		l.Records = &n
	}
	for _, o := range s.others() {
		for b := range s.Blocks(o.Log, from, from+1) {
			if again(&b) && o.Broker.Known && o.Broker.ID >= 0 && !slices.Contains(l.HeldBy, o.Broker.ID) {
				l.HeldBy = append(l.HeldBy, o.Broker.ID)
			}
		}
	}
	return l
}

// kept reports whether a live sibling has the block that stays at the place of a double, or the
// double is the same batch again: then nothing is chosen.
func (s *surgery) kept(double *replica.Block) bool {
	var stays *replica.Block
	for b := range s.Blocks(s.log, double.Base, double.Base+1) {
		if b.Flaws == 0 && stays == nil {
			x := b
			stays = &x
		}
	}
	if stays == nil {
		return false
	}
	if stays.CRC == double.CRC && stays.Base == double.WrittenBase && stays.Epoch == double.WrittenEpoch && stays.Length == double.Length {
		return true
	}
	for _, o := range s.others() {
		for b := range s.Blocks(o.Log, double.Base, double.Base+1) {
			if b.Same(stays) {
				return true
			}
		}
	}
	return false
}

// furtherDoubles is what goes with the doubles of a hole beyond maxDoubles, as one range: nil where each is
// a batch that stays, once more.
func (s *surgery) furtherDoubles(h *hole) *plan.PlanLoss {
	if h.more == 0 {
		return nil
	}
	stays := logread.Cursor(s.Blocks(s.log, math.MinInt64, math.MaxInt64))
	defer stays.Stop()
	last, left := h.doubles[len(h.doubles)-1], h.more
	var l *plan.PlanLoss
	for b := range s.Blocks(s.log, math.MinInt64, math.MaxInt64) {
		if !isDouble(&b) || b.Segment < last.Segment || b.Segment == last.Segment && b.Position <= last.Position {
			continue
		}
		for stays.OK && (!stays.Block.Whole() || stays.Block.Base < b.Base) {
			stays.Advance()
		}
		if b.Flaws = 0; b.Base >= 0 && !(stays.OK && stays.Block.SameRecords(&b)) {
			if l == nil {
				l = &plan.PlanLoss{From: b.Base, HeldBy: []int32{}, Note: "other batches at these offsets stay; too many to look for in other copies"}
			}
			l.From, l.To = min(l.From, b.Base), max(l.To, b.Next(), b.Base+1)
		}
		if left--; left == 0 {
			break
		}
	}
	return l
}

// isDouble reports whether a block passes its CRC and has offsets that batches before it have passed.
func isDouble(b *replica.Block) bool {
	return b.Flaws&(replica.Misplaced|replica.BadCRC|replica.Unreadable) == replica.Misplaced
}
