package placement

import (
	"iter"
	"math"
	"slices"

	"kafsck/replica/block"
)

// Confirmed yields all blocks of a surveyed log. A batch is usable only if something confirms its offset:
//
//	|--A 0–9--|--B 10–19--|  …            it continues the adjacent batch
//	|--A 0–9--|~~B 10–19~~|--C 20–29--|   the header of a damaged batch counts too
//	|--A 0–9--|--X 73–82--|--C 20–29--|   X fits exactly between A and C: its own offset is wrong
//	|--A 0–9--|--X 73–82--|~~~~~~~~~~~~   wrong as well, in a log without holes
//	~~~~~~~~~~|--X 73–82--|~~~~~~~~~~~~   unconfirmed, unless other files confirm it
//	0.log |--A 0–9--|                     the file name confirms it
//
// In a compacted log most batches have only their order to go by. There the majority wins, and a tie
// leaves both sides unconfirmed.
func (l *Log) Confirmed() iter.Seq[*Batch] {
	return func(yield func(*Batch) bool) {
		c := chain{log: l, order: order{log: l, next: math.MinInt64, yield: yield}}
		for b := range l.Claimed(math.MinInt64) {
			if c.add(l.assess(b, c.order.next)); c.order.stopped {
				return
			}
		}
		c.settle(nil)
		c.order.flush(len(c.order.pending), true)
	}
}

// assess judges a block on its own, without looking at its neighbours. end is the offset after the
// last usable batch.
func (l *Log) assess(blk block.Block, end int64) *Batch {
	b, width := &Batch{Block: blk, claimed: blk.Base}, blk.WrittenSpan()
	b.Flaws &^= block.Misplaced // the order stage decides this again
	outOfRange := b.Flaws&corrupt == 0 && !possible(&b.Block) && validWidth(width) && l.Segments[b.Segment].BaseOffset <= math.MaxInt64-math.MaxInt32
	if outOfRange {
		b.Base, b.Last = -width, -1
	}
	switch {
	case b.Flaws&corrupt == 0 && (outOfRange || possible(&b.Block)):
		if b.header = intact; l.Narrow(&b.Block) {
			b.header = overlong
		}
		b.Relocated = b.Flaws&block.SuspectBase != 0 // corrected from the offsets inside a legacy wrapper
		if l.inIsland(&b.Block) && l.evidence[PlaceOf(&b.Block)] != confirmed {
			b.support, b.Class = nested, Unconfirmed
		} else if b.Relocated || outOfRange || l.displaced(&b.Block, end) {
			b.support = refuted
		}
	case b.Flaws&flawed == block.BadCRC && b.WrittenBase >= 0 && validWidth(width) && b.WrittenBase <= math.MaxInt64-1-width:
		b.header = readable
	}
	return b
}

// displaced reports whether a batch cannot be at the offset in its header. That is so if other
// evidence refutes the offset, if the batch claims the segment's base offset although other bytes
// precede it, or if the offset is too far above the segment's base to fit in an index entry.
func (l *Log) displaced(b *block.Block, end int64) bool {
	base := l.Segments[b.Segment].BaseOffset
	if l.evidence[PlaceOf(b)] == refuted || l.astray[PlaceOf(b)] {
		return true
	}
	claimsSegmentStart := b.Position > 0 && b.Base == base && end <= base
	beyondIndexRange := b.Base > base && b.Base-base > math.MaxInt32
	return b.Flaws&(corrupt|block.SuspectBase) == 0 && (claimsSegmentStart || beyondIndexRange)
}

// maxChained bounds the blocks that wait for a confirmed successor.
const maxChained = 64

// chain confirms or refutes the offset of each block by comparing it with the adjacent blocks. It
// then passes the block on to the order stage.
type chain struct {
	log      *Log
	order    order
	left     edge     // the end of the last confirmed block, or the start of a segment
	pending  []*Batch // the adjacent blocks after left that are still undecided
	width    int64    // how many offsets the pending blocks cover; -1 if unknown
	overflow bool     // more than maxChained blocks were pending
}

// slot is the offset that a block should have according to its neighbours on one side. A weak slot
// comes from a file name or a damaged header, so it can confirm an offset but not refute one.
type slot struct {
	offset      int64
	known, weak bool
}

// edge is a place in the log together with the offset that is expected there.
type edge struct {
	Place
	slot
}

func (c *chain) add(b *Batch) {
	l := c.log
	expected, adjacent := c.expected(b)
	base := l.Segments[b.Segment].BaseOffset
	if b.header == garbage || b.support == nested {
		c.settle(nil)
		c.order.add(b)
		return
	}
	if !adjacent {
		if c.settle(nil); b.Position == 0 {
			c.left = edge{PlaceOf(&b.Block), slot{base, true, true}}
		}
	}
	fits := false
	if n := len(c.pending); !b.isDamagedWrapper() && b.support != refuted {
		if fits = expected >= 0 && expected == b.first(); fits && n > 0 {
			c.pending[n-1].support = confirmed
		}
		opensSegment := b.Position == 0 && b.first() == base
		followsPending := c.left.known && !c.overflow && c.width > 0 && c.left.offset+c.width == b.first()
		fits = fits || opensSegment || followsPending
	}
	after := b.after(b.header != intact)
	closesSegment := b.Segment+1 < len(l.Segments) && after.Position == l.Segments[b.Segment].Log.Size && after.offset == l.Segments[b.Segment+1].BaseOffset
	beyondDoubt := b.passesCRC() && !l.suspect
	isConfirmed := fits || closesSegment || beyondDoubt || l.evidence[PlaceOf(&b.Block)] == confirmed
	if b.support == refuted || !isConfirmed {
		c.postpone(b)
		return
	}
	b.support = confirmed
	c.settle(b)
	c.order.add(b)
	c.left = after
}

// expected returns the offset at which the block directly before b ends, or -1, and reports whether
// there is such a block. In a log without gaps, two blocks still count as adjacent if the junk
// between them is too short to have been a batch:
//
//	|--A 0–9--|~~ 61 bytes ~~|--B 10–19--|   no batch was there
//	|--A 0–9--|~~ 70 bytes ~~|--B 10–19--|   one may have been, so B's offset may be wrong
func (c *chain) expected(b *Batch) (int64, bool) {
	e := c.left
	if n := len(c.pending); n > 0 {
		if e = c.pending[n-1].after(!c.left.firm()); c.pending[n-1].support == refuted {
			e.offset = -1
		}
	}
	switch junk := b.Position - e.Position; {
	case !e.known:
	case e.Place == PlaceOf(&b.Block),
		b.Segment == e.Segment+1 && b.Position == 0 && e.Position == c.log.Segments[e.Segment].Log.Size,
		b.Segment == e.Segment && !e.weak && !c.log.sparse && junk > 0 && junk < c.log.minBatch() && b.first() == e.offset:
		return e.offset, true
	}
	return -1, false
}

func (c *chain) postpone(b *Batch) {
	if c.width >= 0 && validWidth(b.width()) {
		c.width += b.width()
	} else {
		c.width = -1
	}
	if c.pending = append(c.pending, b); len(c.pending) > maxChained {
		c.decide(c.pending[0], slot{}, slot{}, true)
		c.pending, c.overflow = c.pending[1:], true
	}
}

func (s slot) firm() bool { return s.known && !s.weak }

// across moves the slot to the other side of b by adding (direction 1) or subtracting (direction
// -1) the number of offsets that b covers.
func (s slot) across(b *Batch, direction int64) slot {
	if !s.known || !validWidth(b.width()) || s.offset > math.MaxInt64-b.width() {
		return slot{}
	}
	offset := s.offset + direction*b.width()
	return slot{offset, offset >= 0, s.weak || b.header != intact}
}

// settle decides on the pending blocks and starts a new chain. next is the confirmed block after them, or nil.
func (c *chain) settle(next *Batch) {
	var left, right slot
	if next != nil {
		right = slot{next.first(), !next.isDamagedWrapper(), !next.passesCRC()}
	}
	fromRight := make([]slot, len(c.pending))
	for i, b := range slices.Backward(c.pending) {
		right = right.across(b, -1)
		fromRight[i] = right
	}
	if !c.overflow {
		left = c.left.slot
	}
	for i, b := range c.pending {
		c.decide(b, left, fromRight[i], len(c.pending) > 1 || next != nil || c.left.known)
		left = left.across(b, 1)
	}
	c.pending, c.left, c.width, c.overflow = c.pending[:0], edge{}, 0, false
}

// decide confirms, corrects or rejects b's offset by comparing it with the offsets that its left
// and right neighbours imply.
func (c *chain) decide(b *Batch, left, right slot, hasNeighbour bool) {
	relocate := func(s slot) {
		b.Last, b.Base, b.Relocated = s.offset+b.Last-b.Base, s.offset, true
		b.refute()
	}
	switch dense := !c.log.sparse; {
	case b.header != intact:
	case b.support == refuted:
		b.refute()
		for _, s := range []slot{left, right} {
			if !b.Relocated && dense && s.firm() && s.offset != b.Base {
				relocate(s)
			}
		}
	case b.support == confirmed, left.known && b.Base == left.offset, right.known && b.Base == right.offset:
		b.support = confirmed
	case left.known && right.known && left.offset == right.offset, dense && left.firm():
		relocate(left)
	case dense && right.firm():
		relocate(right)
	case dense || !hasNeighbour || c.log.evidence[PlaceOf(&b.Block)] == contested:
		b.Class = Unconfirmed
	}
	c.order.add(b)
}
