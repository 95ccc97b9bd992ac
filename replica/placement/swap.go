package placement

import (
	"math"
	"slices"

	"kafsck/replica"
	"kafsck/replica/block"
)

// settledBlock is the corrected form of a block that was out of order.
type settledBlock struct {
	block.Block
	swapped bool
}

// shiftedExtent is the place where a swapped batch belongs. Its bytes are really stored at
// Position+shift.
type shiftedExtent struct {
	Extent
	shift int64
}

// findSwaps examines each batch whose offsets fall into the gap before its predecessor. Package
// replica trusts the first of the two batches, but the first may have a wrong offset, or the two
// may only have changed places.
//
//	| 0–9 | 20–29 | 10–19 | 30–39 |     swapped: the second fills the gap exactly
//	| 0–9 | 36–37 | 30–31 | 50–59 |     compacted: other copies must decide
//
// If strict, a swap also needs epochs that ascend afterwards: a header with one wrong field confirms nothing.
func (l *Log) findSwaps(others []*replica.Log, strict bool) {
	var first block.Block
	end, floor := l.Segments[0].BaseOffset, int32(math.MinInt32) // end offset and epoch of the last flawless batch before first
	swapped, refutedEnd := false, int64(math.MinInt64)
	for second := range l.read.Blocks(l.Log, math.MinInt64, math.MaxInt64) {
		was := [2]block.Block{first, second}
		if second.Flaws == block.SuspectBase && second.WrittenBase == end && end+second.WrittenSpan() == first.Base {
			second.Flaws, second.Base, second.Last = block.Misplaced, end, first.Base-1 // it only fitted after first by chance
		}
		if second.Base < refutedEnd && second.Base >= max(end, first.Next()) {
			second.Flaws &^= block.Misplaced // it was only out of order relative to a refuted offset
		}
		intactPair := first.Length > 0 && first.Whole() && Adjacent(&first, &second) && !first.Legacy && !second.Legacy
		onlyMisplaced := second.Flaws&^block.SuspectEpoch == block.Misplaced
		inGapBeforeFirst := second.Base >= end && first.Base > end
		stepsBack := intactPair && onlyMisplaced && inGapBeforeFirst
		epochsFit := stepsBack && floor <= second.WrittenEpoch && second.WrittenEpoch <= first.WrittenEpoch && first.WrittenEpoch <= l.LatestEpoch()
		if swapped = stepsBack && !swapped && (epochsFit || !strict) && l.arbitrate(&first, &second, end, others); swapped {
			l.swap(&first, &second, epochsFit)
		} else if first.Base < was[0].Base {
			if refutedEnd = max(refutedEnd, was[0].Next()); epochsFit {
				second.Flaws, second.Epoch = second.Flaws&^block.SuspectEpoch, second.WrittenEpoch
			}
		}
		for i, b := range [2]block.Block{first, second} {
			if b != was[i] {
				l.settled[PlaceOf(&was[i])] = settledBlock{b, swapped}
			}
		}
		if first.Length > 0 && first.Flaws&flawed == 0 {
			end, floor = first.Next(), first.Epoch
		}
		if first = second; len(l.settled) >= maxTracked {
			return
		}
	}
	l.confirmLast(first, others)
}

// confirmLast gives the last batch of the log the offset in its header, if another copy has it there. Without that
// copy, a gap before it looks like a flipped bit.
func (l *Log) confirmLast(b block.Block, others []*replica.Log) {
	if b.Flaws != block.SuspectBase || b.WrittenBase < b.Base {
		return
	}
	b.Flaws = 0
	b.Last += b.WrittenBase - b.Base
	b.Base = b.WrittenBase
	if slices.ContainsFunc(others, func(o *replica.Log) bool { return l.read.Find(o, b.Base, b.Same) != nil }) {
		l.settled[PlaceOf(&b)] = settledBlock{Block: b}
	}
}

// arbitrate reports whether two batches are swapped. If not, it marks those that other copies refute.
func (l *Log) arbitrate(first, second *block.Block, end int64, others []*replica.Log) bool {
	a, b := l.lookUp(first, end, first.Next(), others), l.lookUp(second, end, first.Next(), others)
	fills := second.Base == end && second.Next() == first.Base
	switch {
	case a == refuted && b == refuted:
		first.Flaws, second.Flaws = block.SuspectBase, block.SuspectBase
	case second.Next() <= first.Base && (fills || a == confirmed && b == confirmed):
		return true
	case a == refuted && (second.Base > end || b == confirmed):
		first.Flaws |= block.SuspectBase
		first.Base, first.Last = end, second.Base-1
		second.Flaws &^= block.Misplaced
	}
	return false
}

// lookUp searches the offsets [from, to) of the other copies for b, and returns whether they
// confirm or refute b's offset.
func (l *Log) lookUp(b *block.Block, from, to int64, others []*replica.Log) (result support) {
	for _, o := range others {
		for x := range l.read.Blocks(o, from, max(to, b.Next())) {
			switch same := x.CRC == b.CRC && x.Length == b.Length; {
			case x.Flaws != 0:
			case same && x.Base == b.Base:
				return confirmed
			case same:
				result = refuted
			case x.Base == b.Base && x.Last == b.Last && result == unsupported: // compaction may have changed the CRC
				result = confirmed
			}
		}
	}
	return result
}

// swap exchanges two batches and their positions.
func (l *Log) swap(first, second *block.Block, epochsFit bool) {
	*first, *second = *second, *first
	first.Position, second.Position = second.Position, second.Position+first.Length
	first.Flaws &^= block.Misplaced
	if epochsFit {
		for _, b := range []*block.Block{first, second} { // only their order made the epochs suspect
			b.Flaws, b.Epoch = b.Flaws&^block.SuspectEpoch, b.WrittenEpoch
		}
	}
	l.Swaps = append(l.Swaps, [2]block.Block{*first, *second})
	l.shifted = append(l.shifted, shiftedExtent{ExtentOf(first), second.Length}, shiftedExtent{ExtentOf(second), -first.Length})
}

// Stored returns the extents of the file that really hold the bytes of e. That is e itself, unless
// e includes swapped batches.
func (l *Log) Stored(e Extent) (parts []Extent) {
	for e.Length > 0 {
		part := e
		if i, inside := Search(l.shifted, e.Place); inside {
			part.Length = min(e.Length, l.shifted[i].End().Position-e.Position)
			part.Position += l.shifted[i].shift
		} else if i < len(l.shifted) && l.shifted[i].Segment == e.Segment {
			part.Length = min(e.Length, l.shifted[i].Position-e.Position)
		}
		parts = append(parts, part)
		e.Position, e.Length = e.Position+part.Length, e.Length-part.Length
	}
	return parts
}
