package model

import (
	"slices"

	"kafsck/epoch"
	"kafsck/format/kraft"
	"kafsck/logdir"
)

func LocalStart(c *Copy) int64 {
	if len(c.Log.Segments) == 0 {
		return 0
	}
	return c.Log.Segments[0].BaseOffset
}

// FirstEntry returns the first entry that Kafka loads from a copy's leader-epoch-checkpoint. A file whose first line is
// out of order has none, because it is damaged.
func FirstEntry(c *Copy) (first epoch.Entry, ok bool) {
	file := c.Log.Partition.Epochs
	if len(c.Log.Checkpoint) == 0 || (file != nil && file.Malformed != nil) {
		return first, false
	}
	loaded := epoch.Load(c.Log.Checkpoint)
	if len(loaded) == 0 {
		return first, false
	}
	return loaded[0], loaded[0].StartOffset == c.Log.Checkpoint[0].StartOffset
}

func CutsEpochOf(c *Copy, e epoch.Entry) bool {
	l := c.Log
	beginsSegment := slices.ContainsFunc(l.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == e.StartOffset })
	return !beginsSegment && len(l.Segments) > 0 && l.Epochs().At(min(e.StartOffset, l.LogEndOffset)-1) == e.Epoch
}

// Witnesses returns the other copies whose files can confirm or contradict a deletion.
func (p *Partition) Witnesses(c *Copy) (others []*Copy) {
	if p.Assumed {
		return nil
	}
	for other := range p.ReadableCopies {
		if other != c && other.State.Served() {
			others = append(others, other)
		}
	}
	return others
}

// HasLed reports whether a copy's broker was the leader in an epoch, and so fetched none of its batches.
func (p *Partition) HasLed(c *Copy, leaderEpoch int32) bool {
	return slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == leaderEpoch && c.Broker.Is(x.Leader) })
}
