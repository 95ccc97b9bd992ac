package logedit

import (
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

// maxDuplicates bounds the duplicates of a hole that are examined one by one, each with its own lookups.
const maxDuplicates = 64

// describeDuplicates drops the batches of a hole that repeat the offsets of earlier batches.
func (s *editor) describeDuplicates(h *hole) {
	if s.areReplacedSegments(h) {
		all := h.repeated
		s.use(dropReplaced, "the old segments at "+words.Offsets(all.From, all.To),
			plan.PlanLoss{From: all.From, To: all.To, HeldBy: []int32{}, Note: "only the records that the cleaner has removed"})
		s.changedAt(all.From)
		return
	}
	for i := range h.duplicates {
		d, r := &h.duplicates[i], dropRival
		if s.firstIsRight(d) {
			r = dropRepeat
		}
		from, to := d.WrittenBase, d.WrittenBase+max(d.WrittenSpan(), 1)
		s.use(r, words.Offsets(from, to), s.duplicateLoss(d, from, to)...)
		s.changedAt(d.Base)
	}
	if l := s.remainingDuplicatesLoss(h); l != nil {
		s.use(dropRival, words.Offsets(l.From, l.To), *l)
	}
}

// areReplacedSegments reports whether the duplicates of a hole are old segments within the range of a compacted one. That
// segment then lacks some of their batches, and has the others in the same epochs.
func (s *editor) areReplacedSegments(h *hole) bool {
	if !s.target.Compacted || len(h.duplicates) == 0 || h.duplicates[0].Position > 0 {
		return false
	}
	isCleaned := false
	for d := range lists.Pointers(h.duplicates) {
		if d.Base < s.log.Segments[d.Segment].BaseOffset { // Kafka wrote no such batch, so its offset is damaged
			return false
		}
		kept := s.Find(s.Copy.Log, d.Base, func(b *block.Block) bool { return b.Flaws == 0 && b.Base == d.Base })
		if kept != nil && kept.Epoch != d.WrittenEpoch {
			return false
		}
		isCleaned = isCleaned || kept == nil || kept.Records < d.Records
	}
	return isCleaned
}

func repeats(d, b *block.Block) bool {
	return b.Whole() && b.CRC == d.CRC && b.Base == d.WrittenBase && b.Length == d.Length
}

// duplicateLoss returns the records lost by dropping d, the later of two batches with offsets [from, to).
func (s *editor) duplicateLoss(d *block.Block, from, to int64) []plan.PlanLoss {
	holds := func(l *replica.Log) bool {
		return s.Find(l, from, func(b *block.Block) bool {
			return repeats(d, b) && (l != s.Copy.Log || placement.PlaceOf(b) != placement.PlaceOf(d))
		}) != nil
	}
	if from < 0 || holds(s.Copy.Log) {
		return nil
	}
	l := plan.PlanLoss{From: from, To: to, HeldBy: brokersWith(s.Others, holds), Note: "another batch at these offsets is kept"}
	if d.Control() {
		l.Records, l.Note = new(int64), "a transaction marker; "+l.Note
	} else if n := int64(d.Records); n >= 0 && n <= to-from {
		l.Records = &n
	}
	return []plan.PlanLoss{l}
}

// firstIsRight reports whether the earlier batch at the offsets of d is certainly the right one: d only repeats it, or
// another replica has it.
func (s *editor) firstIsRight(d *block.Block) bool {
	first := s.Find(s.Copy.Log, d.Base, func(b *block.Block) bool { return b.Flaws == 0 })
	return first != nil && (repeats(d, first) && first.Epoch == d.WrittenEpoch ||
		slices.ContainsFunc(s.donors, func(o *replica.Log) bool { return s.Find(o, d.Base, first.Same) != nil }))
}

// remainingDuplicatesLoss returns one loss for a hole's duplicates beyond maxDuplicates, or nil if all repeat
// kept batches.
func (s *editor) remainingDuplicatesLoss(h *hole) (l *plan.PlanLoss) {
	if h.moreDuplicates == 0 {
		return nil
	}
	stays := logread.Cursor(s.Blocks(s.Copy.Log, math.MinInt64, math.MaxInt64))
	defer stays.Stop()
	last, left := lists.Last(h.duplicates), h.moreDuplicates
	for b := range s.log.Plausible() {
		if b.Class != placement.Duplicate || b.Segment < last.Segment || b.Segment == last.Segment && b.Position <= last.Position {
			continue
		}
		for stays.OK && (!stays.Block.Whole() || stays.Block.Base < b.Base) {
			stays.Advance()
		}
		if b.Flaws = 0; b.Base >= 0 && !(stays.OK && stays.Block.SameRecords(&b.Block)) {
			if l == nil {
				l = &plan.PlanLoss{From: b.Base, HeldBy: []int32{}, Note: "other batches at these offsets are kept; there are too many to look up in other replicas"}
			}
			l.From, l.To = min(l.From, b.Base), max(l.To, b.Next(), b.Base+1)
		}
		if left--; left == 0 {
			break
		}
	}
	return l
}
