package replica

import (
	"iter"
	"math"

	"kafsck/internal/budget"
	"kafsck/replica/block"
	"kafsck/replica/blocktable"
	"kafsck/replica/walk"
)

// worthKeeping is the minimum number of blocks for which readBlocks caches what it read.
var worthKeeping = budget.Threshold(1024, 2)

// Blocks yields the blocks that have an offset in [from, to), in file order. A failed read is yielded last.
//
// The newest blocks come from a table that the pass built. Older blocks are read from the segments again, and a
// long range of them is cached for the next call.
// After a quick read, this includes the blocks in Unread: see [Log.NeedsFullRead].
func (l *Log) Blocks(from, to int64) iter.Seq2[block.Block, error] {
	if l.collected != nil {
		return l.collectedBlocks(from, to, nil)
	}
	return func(yield func(block.Block, error) bool) {
		stopped := false
		each := func(b *block.Block) bool {
			if b.Base >= to && uint64(b.Base-to) >= l.stepBack {
				return false
			}
			stopped = b.Last >= from && b.Base < to && !yield(*b, nil)
			return !stopped
		}
		var err error
		if t := l.tableOf(from, to); t != nil {
			err = t.Each(from, each)
		} else {
			err = l.readBlocks(from, each)
		}
		if err != nil && !stopped {
			yield(block.Block{}, err)
		}
	}
}

func (l *Log) tableOf(from, to int64) *blocktable.Table {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range [...]*blocktable.Table{l.newest.Get(), l.revisited.Get()} {
		if t.Covers(from, to) {
			return t
		}
	}
	return nil
}

// readBlocks reads blocks from the segments until yield returns false. It starts early enough to include the block
// that has the offset from.
func (l *Log) readBlocks(from int64, yield func(*block.Block) bool) error {
	w, start, covered := l.newWalker(), walk.SegmentStart(0), int64(math.MinInt64)
	if x := l.Fingerprint.before(from, l.Ascending); x != nil {
		start, covered = walk.Start{Segment: x.segment, Position: x.position, Offset: x.prevNext, Epoch: x.prevEpoch}, x.prevNext
	}
	if later := l.startAfterUnread(start, from); later != start {
		start, covered = later, later.Offset
	}
	yield = l.checkingUnread(start.Offset, yield)
	if !l.opt.KeepBlocks || !l.Ascending {
		return w.Run(start, yield)
	}
	kept, count := blocktable.NewBuilder(covered, blocktable.SpillToDisk), 0
	err := w.Run(start, func(b *block.Block) bool {
		kept.Add(b)
		count++
		if !yield(b) {
			kept.EndAt(b.Next())
			return false
		}
		return true
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil || count < worthKeeping || kept.MuchSmallerThan(l.revisited.Get()) {
		kept.Discard()
		return err
	}
	l.revisited = kept.Finish()
	return nil
}
