package replica

import (
	"iter"
	"math"
)

// worthKeeping is the number of blocks from which a stretch that was read again gets a table.
const worthKeeping = 1024

// Blocks yields the blocks that hold an offset in [from, to), ascending as the
// files have them. The error, if any, comes last and is a failed read.
//
// The pass keeps the newest blocks. An older stretch is read from the segments, once if it is long.
func (l *Log) Blocks(from, to int64) iter.Seq2[Block, error] {
	if l.collected != nil {
		return l.collectedBlocks(from, to, false)
	}
	return func(yield func(Block, error) bool) {
		stopped := false
		each := func(b *Block) bool {
			if b.Base >= to && uint64(b.Base-to) >= l.stepBack {
				return false
			}
			stopped = b.Last >= from && b.Base < to && !yield(*b, nil)
			return !stopped
		}
		var err error
		if t := l.tableOf(from, to); t != nil {
			err = t.each(from, each)
		} else {
			err = l.readBlocks(from, each)
		}
		if err != nil && !stopped {
			yield(Block{}, err)
		}
	}
}

func (l *Log) tableOf(from, to int64) *blockTable {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, t := range [...]*blockTable{l.newest.Get(), l.revisited.Get()} {
		if t.covers(from, to) {
			return t
		}
	}
	return nil
}

// readBlocks reads the segments from the window before an offset on, until yield returns false.
func (l *Log) readBlocks(from int64, yield func(*Block) bool) error {
	s := stream{log: l, prevNext: -1, prevEpoch: -1}
	seg, pos, covered := 0, int64(0), int64(math.MinInt64)
	if w := l.Fingerprint.before(from, l.Ascending); w != nil {
		seg, pos, s.prevNext, s.prevEpoch, covered = w.segment, w.position, w.prevNext, w.prevEpoch, w.prevNext
	}
	if !l.opt.KeepBlocks || !l.Ascending {
		return s.run(seg, pos, yield)
	}
	kept, count := newTableBuilder(covered, math.MaxInt64, true), 0
	err := s.run(seg, pos, func(b *Block) bool {
		kept.add(b)
		count++
		if !yield(b) {
			kept.table.to = b.Next()
			return false
		}
		return true
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.revisited.Get(); err != nil || count < worthKeeping || old != nil && len(old.pages) > 2*len(kept.table.pages) {
		kept.table.store.Close()
		return err
	}
	l.revisited = kept.finish()
	return nil
}
