package placement

import (
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica/block"
)

const (
	maxInverted = 12   // the most batches compared when their order alone must reveal a wrong offset
	maxOrdered  = 4096 // the most blocks that may wait for that decision
)

// order is the last stage of Confirmed. It gives each block its final class, such that the offsets
// of the usable blocks ascend, and yields the block.
type order struct {
	log     *Log
	next    int64 // the offset after the last usable batch that was yielded
	end     Place // where that batch ends
	yield   func(*Batch) bool
	stopped bool

	pending  []*Batch
	usable   []*Batch // the pending blocks that are usable so far
	inverted bool     // the offsets in usable do not ascend
}

func (o *order) add(b *Batch) {
	free := b.Base >= o.next && b.Base < o.log.shadowedAt[b.Segment]
	switch {
	case !free:
		b.Class = 0
	case b.Class == Unconfirmed && o.unreachable(b):
		b.refute()
	case b.Class == 0 && b.header == intact && b.Flaws&flawed == 0:
		o.inverted = o.inverted || len(o.usable) > 0 && b.Base < lists.Last(o.usable).Next()
		b.Class, o.usable = Usable, append(o.usable, b)
	}
	o.pending = append(o.pending, b)
	switch n := len(o.pending); {
	case n >= maxOrdered, b.Class == Usable && b.support == confirmed && !o.inverted, o.inverted && len(o.usable) >= maxInverted:
		o.flush(n, false)
	case !o.inverted && len(o.usable) > 1: // keep b pending, because its successor may still contradict it
		o.flush(n-1, false)
		o.usable = append(o.usable, b)
	}
}

// unreachable reports whether b's offset is impossibly high, because the bytes since the last
// usable batch are too few to hold all the offsets in between.
func (o *order) unreachable(b *Batch) bool {
	from, bytes, each := o.next, b.Position-o.end.Position, int64(minRecord)
	if from < 0 || o.end.Segment != b.Segment {
		from, bytes = o.log.Segments[b.Segment].BaseOffset, b.Position
	}
	if b.Legacy {
		each = minMessage
	}
	return !o.log.compressed && !o.log.sparse && b.Base-from > bytes/each
}

// flush decides on the pending blocks and yields the first n.
func (o *order) flush(n int, logEnds bool) {
	if o.inverted {
		keepAscending(o.usable)
	}
	limit := int64(-1) // the base offset of the next usable batch
	if logEnds {
		limit = math.MaxInt64
	}
	for _, b := range slices.Backward(o.pending) {
		if b.Class == Usable {
			limit = b.Base
		} else if b.InOrder = b.header != garbage && b.Base >= o.next && b.Next() <= limit; b.Class == Unconfirmed && limit >= 0 && !b.InOrder {
			b.refute()
		}
	}
	for _, b := range o.pending[:n] {
		if b.Class = o.classify(b); b.Class == Usable {
			o.next, o.end = b.Next(), ExtentOf(&b.Block).End()
		}
		o.stopped = o.stopped || !o.yield(b)
	}
	o.pending, o.usable, o.inverted = slices.Delete(o.pending, 0, n), o.usable[:0], false
}

func (o *order) classify(b *Batch) Class {
	switch {
	case b.Class == Unconfirmed, b.Class == Usable && b.Base >= o.next:
		return b.Class
	case b.Flaws&corrupt != 0:
		return Damaged
	case b.Flaws&block.SuspectBase != 0:
		return WrongOffset
	case !possible(&b.Block):
		return Impossible
	case b.header == overlong:
		return TooWide
	case b.Base >= o.log.shadowedAt[b.Segment]:
		return Shadowed
	}
	return Duplicate
}

// keepAscending resolves batches whose offsets are out of order by finding the ascending
// subsequences of greatest weight. A batch that is in none of them is refuted, and one that is in
// only some of them becomes unconfirmed. A confirmed batch weighs 4 and any other 1.
func keepAscending(list []*Batch) {
	n := len(list)
	weight, before, after := make([]int, n), make([]int, n), make([]int, n) // best weight on each side of a batch
	for i, b := range list {
		if weight[i] = 1; b.support == confirmed {
			weight[i] = 4
		}
		for k := range i {
			if list[k].Next() <= b.Base {
				before[i] = max(before[i], before[k]+weight[k])
			}
		}
	}
	total := make([]int, n)
	for i, b := range slices.Backward(list) {
		for k := i + 1; k < n; k++ {
			if b.Next() <= list[k].Base {
				after[i] = max(after[i], after[k]+weight[k])
			}
		}
		total[i] = before[i] + weight[i] + after[i]
	}
	best := slices.Max(total)
	for i, b := range list {
		for k := range list {
			if k != i && total[k] == best && before[k] < before[i]+weight[i] && before[i] < before[k]+weight[k] {
				b.Class = Unconfirmed
			}
		}
		if total[i] < best {
			b.refute()
		}
	}
}
