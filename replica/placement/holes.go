package placement

import (
	"slices"

	"kafsck/replica/block"
)

// holeCounter decides whether a log has the gaps in its offsets (holes) that compaction leaves. A
// single wrong offset does not look like a hole, because the next batch lies below it. Two wrong
// offsets in a row may look like holes.
//
//	|--0–9--|--20–29--|--30–39--|      a hole
//	|--0–9--|--74–83--|--20–29--|      a wrong offset
//	|--0–9--|--20–29--|--40–49--|      doubtful: counts if there are many, or little else
type holeCounter struct {
	blocks, joints      int // a joint is a batch that starts where its predecessor ends, or at its segment's base
	all, sure, doubtful int // the number of holes, by how certain they are

	run        int   // the length of the current run of adjacent blocks
	pending    []int // the run index of each block after a hole, kept until two more blocks have followed
	prev       block.Block
	joined     bool // prev started exactly where its predecessor ended
	afterJoint bool // the block before the last pending hole was a joint
}

// add takes the next block that passes its CRC. base is the base offset of its segment.
func (h *holeCounter) add(b *block.Block, base int64) {
	joined := false
	switch {
	case h.run == 0 || !Adjacent(&h.prev, b):
		h.countPending()
		h.pending, h.run = h.pending[:0], 0
		if b.Position == 0 && b.Base == base {
			h.joints++
		} else if b.Position == 0 && b.Base > base {
			h.all++
		}
	case b.Base < h.prev.Next():
		h.pending = slices.DeleteFunc(h.pending, func(i int) bool { return i >= h.run-2 })
	case b.Base > h.prev.Next():
		h.pending, h.afterJoint = append(h.pending, h.run), h.joined
		h.all++
	default:
		joined = true
		h.joints++
		if n := len(h.pending); n > 0 && h.pending[n-1] == h.run-1 && h.afterJoint {
			h.pending = h.pending[:n-1]
			h.sure++
		}
	}
	h.countPending()
	h.run++
	h.blocks++
	h.prev, h.joined = *b, joined
}

// addDamaged takes a block whose only flaw is a failed CRC. The block is counted if the offsets in
// its header continue the current run.
func (h *holeCounter) addDamaged(b *block.Block) {
	if h.run > 0 && Adjacent(&h.prev, b) && b.WrittenBase == h.prev.Next() && validWidth(b.WrittenSpan()) {
		b.Base, b.Last = b.WrittenBase, b.WrittenBase+b.WrittenSpan()-1
		h.add(b, -1)
	}
}

func (h *holeCounter) countPending() {
	before := len(h.pending)
	h.pending = slices.DeleteFunc(h.pending, func(i int) bool { return i <= h.run-2 })
	h.doubtful += before - len(h.pending)
}

// normal reports whether the log has enough holes for them to be normal rather than signs of wrong
// offsets. Call it after the last block.
func (h *holeCounter) normal() bool {
	h.countPending()
	return h.sure > 0 || h.doubtful >= max(4, h.blocks/16) || h.all > h.joints
}
