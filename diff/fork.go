package diff

import (
	"cmp"
	"math"

	"kafsck/batch"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
)

// marginBytes is how much of both logs is compared by record around a place at which their timestamps meet.
var marginBytes = int64(budget.Threshold(128<<10, 256))

// apartRange is a range in which two logs have batches of different leader epochs and different times at every offset.
// Equal records have equal timestamps, so such a range has none.
//
// A header has the newest timestamp of its batch, and not the oldest. The batch before it gives that bound, unless old
// records were mixed with new ones. That happens where a retry or a replay begins or ends, so only the inner part of a
// range is proved by its headers, unless they have the timestamp of every record.
type apartRange struct {
	replica.Span
	inner replica.Span
}

// timedSide is one log in the search for those ranges.
type timedSide struct {
	*replica.Cursor
	previousMs int64
	bytes      int64 // since the last margin
}

func (s *timedSide) step() {
	s.previousMs = s.Block.MaxTimestamp
	s.bytes += s.Block.Length
	s.Advance()
}

// isExact reports whether all records of the current batch have the timestamp of its header.
func (s *timedSide) isExact() bool {
	return s.Block.Records == 1 || s.Block.Attributes.TimestampType() == batch.LogAppendTime
}

// isAfter reports whether the current batch was written after that of the other log.
func (s *timedSide) isAfter(o *timedSide) bool {
	oldestMs := s.Block.MaxTimestamp
	if !s.isExact() {
		oldestMs = min(oldestMs, s.previousMs)
	}
	return oldestMs > o.Block.MaxTimestamp
}

// isDense reports whether a block is an intact batch with an epoch, and with a record at every offset.
func isDense(b *block.Block) bool {
	return b.Whole() && b.Epoch >= 0 && int64(b.Records) == b.Next()-b.Base
}

// apartRanges finds the ranges of a span in which the headers of two logs rule out equal records. It decodes no record,
// which keeps a long fork cheap.
func apartRanges(log, holder Content, in replica.Span) (found []apartRange, err error) {
	x := &timedSide{Cursor: replica.NewCursor(Outline(holder, in.From, in.To)), previousMs: math.MinInt64}
	defer x.Stop()
	y := &timedSide{Cursor: replica.NewCursor(Outline(log, in.From, in.To)), previousMs: math.MinInt64}
	defer y.Stop()
	var margins []int64
	for x.OK && y.OK {
		a, b := &x.Block, &y.Block
		shared := replica.Span{From: max(a.Base, b.Base, in.From), To: min(a.Next(), b.Next(), in.To)}
		isForked := isDense(a) && isDense(b) && a.Epoch != b.Epoch
		open := lists.LastOrNil(found)
		if open != nil && shared.From < open.To { // overlapping segments repeat offsets
			return nil, nil
		}
		later, earlier := x, y
		if !x.isAfter(y) {
			later, earlier = y, x
		}
		if isForked && later.isAfter(earlier) && shared.From < shared.To {
			if open == nil || open.To != shared.From {
				found = append(found, apartRange{Span: replica.Span{From: shared.From, To: shared.From}, inner: replica.Span{From: shared.From, To: shared.From}})
				open, margins = lists.LastOrNil(found), margins[:0]
				x.bytes, y.bytes = 0, 0
			}
			if later.isExact() && open.inner == open.Span {
				open.inner.To = shared.To
			}
			open.To = shared.To
			if min(x.bytes, y.bytes) >= marginBytes {
				margins = append(margins, shared.From)
				x.bytes, y.bytes = 0, 0
			}
			if n := len(margins); n > 2 && margins[n-2] > open.inner.To {
				open.inner = replica.Span{From: margins[0], To: margins[n-2]}
			}
		}
		endA, endB := a.Last, b.Last
		if endA <= endB {
			x.step()
		}
		if endB <= endA {
			y.step()
		}
	}
	return found, cmp.Or(x.Err, y.Err)
}
