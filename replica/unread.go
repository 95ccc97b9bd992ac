package replica

import (
	"iter"
	"math"
	"sort"

	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/block"
	"kafsck/replica/probe"
	"kafsck/replica/walk"
)

// UnreadBytes returns how many bytes of the .log files a quick read skipped.
func (l *Log) UnreadBytes() (bytes int64) {
	for _, u := range l.Unread {
		bytes += u.Length
	}
	return bytes
}

// ReadToEndFrom returns the offset after the last range that a quick read skipped. Everything from that
// offset to the log end was read. It returns 0 after a full read.
func (l *Log) ReadToEndFrom() int64 {
	if last := lists.LastOrNil(l.Unread); last != nil {
		return last.To
	}
	return 0
}

// NeedsFullRead reports whether Blocks has read a part of Unread and found it damaged or irregular. The fields
// of the log do not reflect that, so conclusions from it must be discarded and drawn again from a full read.
func (l *Log) NeedsFullRead() bool { return l.needsFullRead.Load() }

// BlocksAroundUnread yields all blocks of a log like Blocks, but does not read the ranges of Unread that end at
// or below an offset. For each such range it yields a single block, which has Summary set and gives the
// position and length of the range.
func (l *Log) BlocksAroundUnread(below int64) iter.Seq2[block.Block, error] {
	return func(yield func(block.Block, error) bool) {
		from := int64(math.MinInt64)
		yieldUpTo := func(to int64) bool {
			for b, err := range l.Blocks(from, to) {
				if !yield(b, err) || err != nil {
					return false
				}
			}
			return true
		}
		for i := range l.Unread {
			u := l.unreadBelow(l.Unread[i], below)
			if u == nil {
				break
			}
			if from < u.From && !yieldUpTo(u.From) || !yield(block.FromUnread(u), nil) {
				return
			}
			from = u.To
		}
		yieldUpTo(math.MaxInt64)
	}
}

// unreadBelow returns a range if it ends at or below an offset, or else nil. If a supplement has a batch next to that
// offset, it returns the part of the range before that batch, so that the rest of the segment need not be collected.
func (l *Log) unreadBelow(u logdir.UnreadRange, below int64) *logdir.UnreadRange {
	if u.To <= below {
		return &u
	}
	if l.collected == nil || below <= u.From {
		return nil
	}
	for b, err := range l.Outline(below-1, below+1) {
		inside := b.Segment == u.Segment && u.Position < b.Position && b.Position < u.End()
		if err == nil && !b.Summary && inside {
			u.To = b.Base
			u.Length = b.Position - u.Position
			return &u
		}
	}
	return nil
}

// startAfterUnread moves the start of a walk forward, so that it does not read skipped bytes just to reach the
// offset from.
func (l *Log) startAfterUnread(start walk.Start, from int64) walk.Start {
	i := sort.Search(len(l.Unread), func(i int) bool { return l.Unread[i].From > from }) - 1
	if i < 0 || l.Unread[i].To <= start.Offset {
		return start
	}
	u := &l.Unread[i]
	if from >= u.To {
		return walk.Start{Segment: u.Segment, Position: u.End(), Offset: u.To, Epoch: u.Epoch}
	}
	finder := probe.NewFinder(l.Segments)
	defer finder.Close()
	finder.Flushed = 0 // after a crash the index may be empty, and following the headers reads less than a walk
	if b, ok := finder.AtOrBefore(from); ok && b.Segment == u.Segment && b.Position > u.Position && b.Position < u.End() {
		return walk.Start{Segment: b.Segment, Position: b.Position, Offset: b.BaseOffset, Epoch: u.Epoch}
	}
	return walk.Start{Segment: u.Segment, Position: u.Position, Offset: u.From, Epoch: u.Epoch}
}

// checkingUnread wraps the yield function of a walk. next is the offset at which the walk begins, or -1 if that
// is unknown. The wrapper sets needsFullRead if a block in a skipped range is not what the quick read assumed.
func (l *Log) checkingUnread(next int64, yield func(*block.Block) bool) func(*block.Block) bool {
	if len(l.Unread) == 0 {
		return yield
	}
	return func(b *block.Block) bool {
		i := sort.Search(len(l.Unread), func(i int) bool {
			u := &l.Unread[i]
			return u.Segment > b.Segment || u.Segment == b.Segment && u.End() >= b.Position
		})
		// The block directly after a range is included, because it shows a gap at the end of that range.
		if i < len(l.Unread) && l.Unread[i].Segment == b.Segment && l.Unread[i].Position <= b.Position {
			incomplete := next >= 0 && b.Base != next || !b.Control() && int64(b.Records) != b.Next()-b.Base
			if b.Flaws != 0 || b.Epoch != l.Unread[i].Epoch || incomplete && next >= l.cleanedTo {
				l.needsFullRead.Store(true)
			}
		}
		next = b.Next()
		return yield(b)
	}
}
