package headers

import (
	"context"
	"iter"
	"math"
	"slices"
	"sort"

	"kafsck/internal/lists"
	"kafsck/replica/block"
)

// maxAstray limits how many batches of one log FindAstray returns.
const maxAstray = 4096

// place identifies a batch by where it starts.
type place struct {
	segment  int
	position int64
}

func placeOf(b *block.Block) place { return place{b.Segment, b.Position} }

func endOf(b *block.Block) place { return place{b.Segment, b.Position + b.Length} }

// followsDamage reports whether the segment of b has other bytes between the previous intact batch and b.
func followsDamage(previousEnd place, b *block.Block) bool {
	return b.Position > 0 && placeOf(b) != previousEnd
}

// Astray is a set of batches whose base offset is wrong. Each maps to an offset below which the batch
// belongs, or to math.MaxInt64 if that is unknown.
type Astray map[place]int64

// IsAstray reports whether a block is in c.Astray.
func (c *Corrector) IsAstray(b *block.Block) bool { return c.IsAstrayAt(b.Segment, b.Position) }

// IsAstrayAt reports whether the batch at a position of a segment is in c.Astray.
func (c *Corrector) IsAstrayAt(segment int, position int64) bool {
	_, found := c.Astray[place{segment, position}]
	return found
}

// FindAstray finds batches whose base offset is wrong but cannot be reconstructed, because the batch is
// next to damage or to a gap in a compacted log. If too high an offset were trusted, every later batch would seem
// to go backwards. With too low an offset, the batch would pass for a duplicate:
//
//	| 0–9 | 4116–4125 | 40–49 | 50–59 |     the second batch belongs somewhere in 10–39
//	| 0–9 | zeros | 0–9 | 40–49 |           and so does this second batch
//
// blocks must yield the entire log. It returns an error only if a read fails or ctx ends.
func (c *Corrector) FindAstray(ctx context.Context, blocks iter.Seq2[block.Block, error]) (Astray, error) {
	found := Astray{}
	floor := c.Segments[0].BaseOffset // end offset of the batches accepted so far
	runs := inflatedRuns{floor: floor, found: found}
	var window []block.Block // the batch to decide on, and up to two after it
	var previousEnd place
	decide := func() {
		b := &window[0]
		floor = max(floor, c.Segments[b.Segment].BaseOffset)
		isWrong := c.tooHigh(floor, b, window[1:]) || (followsDamage(previousEnd, b) && tooLow(floor, b, window[1:]))
		previousEnd = endOf(b)
		if len(found) < maxAstray && isWrong {
			found[placeOf(b)] = math.MaxInt64
		} else {
			floor = max(floor, b.Next())
			if !b.Legacy {
				runs.add(b)
			}
		}
		window = append(window[:0], window[1:]...)
	}
	for b, err := range blocks {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return nil, err
		}
		if b.Flaws&(block.BadCRC|block.Unreadable) != 0 {
			continue
		}
		if b.Legacy { // a compressed message stores only its last offset
			b.Base = b.Last
			block.SetWrittenSpan(&b, 1)
		}
		if window = append(window, b); len(window) == 3 {
			decide()
		}
	}
	for len(window) > 0 {
		decide()
	}
	return found, nil
}

// tooHigh reports whether the base offset of b is too high. floor is the end offset of the batches before
// it, and following are up to two batches after it.
//
// One lower offset after b is not enough, because that offset may be the wrong one. A second piece of
// evidence must agree: another batch, the name of the next segment, or the limits of the index.
func (c *Corrector) tooHigh(floor int64, b *block.Block, following []block.Block) bool {
	if b.Base <= floor || b.WrittenSpan() < 1 {
		return false
	}
	// contradicts reports whether base lies below the end of b, and leaves room for b after floor.
	contradicts := func(base int64) bool { return base < b.Next() && base >= floor && base-floor >= b.WrittenSpan() }
	isLastSegment := b.Segment == len(c.Segments)-1
	nextSegmentContradicts := !isLastSegment && contradicts(c.Segments[b.Segment+1].BaseOffset)
	if nextSegmentContradicts && c.isInMergedSegment(b, following) {
		return false
	}

	if len(following) == 0 {
		// A broker rolls the segment before an offset would overflow its index, and the cleaner leaves the
		// active segment alone. A checkpoint below b confirms that the log really ends lower.
		impossibleAppend := isLastSegment && c.OverflowsIndex(b) && c.checkpointIn(floor+1, b.Base)
		return nextSegmentContradicts || impossibleAppend
	}
	next := following[0]
	if next.Flaws&block.SuspectBase != 0 { // undo the correction, which may have relied on b
		next.Base, next.Last = next.WrittenBase, block.AddOffset(next.WrittenBase, next.WrittenSpan()-1)
	}
	if next.Base == b.Base && next.CRC == b.CRC {
		return false // b is duplicated, not inflated
	}
	onlyThisOverflows := c.OverflowsIndex(b) && !c.OverflowsIndex(&next)
	if nextSegmentContradicts {
		// If b follows accepted batches of its segment and the next batch continues from b, then the two
		// segments overlap. That is a different fault.
		firstInSegment := floor == c.Segments[b.Segment].BaseOffset
		nextBatchAgrees := next.Base >= floor && (next.Base < b.Next() || firstInSegment)
		return nextBatchAgrees || onlyThisOverflows
	}
	if !contradicts(next.Base) {
		// The batches after b may repeat earlier ones, and so lie below floor.
		return onlyThisOverflows && len(following) > 1 && max(next.Base, following[1].Base) < b.Base
	}
	return onlyThisOverflows || len(following) > 1 && contradicts(following[1].Base)
}

// tooLow reports whether the damage before b has reached into its base offset, as a zeroed sector can. The arguments
// are those of tooHigh.
func tooLow(floor int64, b *block.Block, following []block.Block) bool {
	goesBack := b.WrittenBase < floor || b.WrittenBase == 0
	if b.Legacy || !goesBack {
		return false
	}
	if len(following) == 0 {
		// Otherwise the batch before it may be too high. If correctBase has moved b, it left no offsets for the damaged bytes.
		return b.WrittenBase == 0 || b.Flaws&block.SuspectBase != 0
	}
	// A repeated batch is followed by more old batches, by more damage, or by the offset that was due.
	next := &following[0]
	leavesRoom := next.Base > block.AddOffset(floor, b.WrittenSpan())
	return leavesRoom && !followsDamage(endOf(b), next)
}

// OverflowsIndex reports whether a block is too far from its segment's base offset for a 32-bit index entry.
func (c *Corrector) OverflowsIndex(b *block.Block) bool {
	base := c.Segments[b.Segment].BaseOffset
	return b.Last > base && b.Last-base > math.MaxInt32
}

// inflatedRuns finds several consecutive batches whose offsets are too high. A write that reaches the wrong
// place on a disk leaves such a run:
//
//	| 210 … 213 | 273 … 285 | 229 … 272 273 … 299 |      the middle run is inflated
//
// The run starts with a gap, the batches after it go back into that gap, and they outnumber the run.
type inflatedRuns struct {
	accepted []runBatch // the most recent batches that were in order
	lower    []runBatch // the ascending batches since then that lie below the end of accepted
	floor    int64      // end offset of the accepted batches that were dropped from the list
	found    Astray
}

type runBatch struct {
	place
	base, next int64
}

// add takes the next batch with a valid CRC.
func (r *inflatedRuns) add(b *block.Block) {
	c := runBatch{placeOf(b), b.Base, b.Next()}
	n := len(r.accepted)
	if n == 0 || c.base >= r.accepted[n-1].next {
		if n >= 2*maxAstray {
			r.floor = r.accepted[maxAstray-1].next
			r.accepted = slices.Delete(r.accepted, 0, maxAstray)
		}
		r.accepted, r.lower = append(r.accepted, c), r.lower[:0]
		return
	}
	if last := lists.LastOrNil(r.lower); last != nil && c.base < last.next {
		r.lower = r.lower[:0]
	}
	if len(r.lower) > maxAstray {
		return
	}
	r.lower = append(r.lower, c)

	backTo := r.lower[0].base
	first := sort.Search(n, func(i int) bool { return r.accepted[i].next > backTo })
	suspects, floor := r.accepted[first:], r.floor
	if first > 0 {
		floor = r.accepted[first-1].next
	}
	segmentsOverlap := r.lower[0].position == 0
	goesBackIntoGap := len(suspects) > 0 && floor < backTo && backTo < suspects[0].base
	outnumbered := len(r.lower) > len(suspects)
	if segmentsOverlap || !goesBackIntoGap || !outnumbered || len(r.found)+len(suspects) > maxAstray {
		return
	}
	for _, x := range suspects {
		r.found[x.place] = backTo
	}
	r.accepted, r.lower = append(r.accepted[:first], r.lower...), r.lower[:0]
}
