package epoch

import (
	"slices"
	"sort"

	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
)

// Entry is one line of leader-epoch-checkpoint: the first offset written, or
// about to be written, under an epoch.
type Entry = checkpoint.EpochEntry

// Cache is the ordered list of entries that LeaderEpochFileCache keeps. Epochs
// and start offsets grow strictly; files written up to Kafka 2.0.0 may hold
// equal neighbouring starts, which Load resolves as Kafka >= 2.7 does.
type Cache []Entry

// Load replays the lines of a checkpoint through Assign in file order, as Kafka
// does since 2.7. Entries with a negative epoch or offset make Kafka throw;
// they are left out here.
func Load(lines []Entry) Cache {
	var c Cache
	for _, e := range lines {
		if e.Epoch >= 0 && e.StartOffset >= 0 {
			c = c.assign(e.Epoch, e.StartOffset)
		}
	}
	return c
}

// Assign records that epoch e starts at offset o. Entries that contradict it
// are dropped from the newest backwards: those with an epoch >= e or a start
// >= o. Nothing happens when e is the newest epoch already and starts no later.
func (c Cache) Assign(e int32, o int64) Cache { return slices.Clone(c).assign(e, o) }

// assign is like Assign, but changes the cache in place.
func (c Cache) assign(e int32, o int64) Cache {
	if last := lists.LastOrNil(c); last != nil && last.Epoch == e && o >= last.StartOffset {
		return c
	}
	keep := len(c)
	for keep > 0 && (c[keep-1].Epoch >= e || c[keep-1].StartOffset >= o) {
		keep--
	}
	return append(c[:keep], Entry{Epoch: e, StartOffset: o})
}

// Latest returns the newest epoch, or -1 for an empty cache.
func (c Cache) Latest() int32 {
	if len(c) == 0 {
		return -1
	}
	return lists.Last(c).Epoch
}

// Has reports whether the cache has an entry for e.
func (c Cache) Has(e int32) bool {
	return slices.ContainsFunc(c, func(x Entry) bool { return x.Epoch == e })
}

// EndOffsetFor returns the largest known epoch that is not above requested, and the offset at which that epoch ends in
// a log that ends at logEnd. It returns (-1, -1) if the answer is undefined. This follows
// LeaderEpochFileCache.endOffsetFor since Kafka 2.0.1.
func (c Cache) EndOffsetFor(requested int32, logEnd int64) (epoch int32, end int64) {
	if requested < 0 || len(c) == 0 {
		return -1, -1
	}
	if requested == c.Latest() {
		return requested, logEnd
	}
	higher := c.above(requested)
	switch higher {
	case len(c):
		return -1, -1
	case 0:
		return requested, c[0].StartOffset
	}
	return c[higher-1].Epoch, c[higher].StartOffset
}

// EpochFor returns the epoch of the last entry that starts at or below offset,
// or -1 when offset lies before the first entry.
func (c Cache) EpochFor(offset int64) int32 {
	return lists.Through(c, offset, startOffsetOf).Latest()
}

// StartingIn returns the entries that start in [from, to).
func (c Cache) StartingIn(from, to int64) Cache { return lists.Between(c, from, to-1, startOffsetOf) }

// StartOf returns the offset at which epoch e starts.
func (c Cache) StartOf(e int32) (start int64, found bool) {
	i, found := search(c, e)
	if !found {
		return 0, false
	}
	return c[i].StartOffset, true
}

// EpochAfter returns the first epoch above e, or -1.
func (c Cache) EpochAfter(e int32) int32 {
	if i := c.above(e); i < len(c) {
		return c[i].Epoch
	}
	return -1
}

// above returns the position of the first entry with an epoch above e, or the length of the cache.
func (c Cache) above(e int32) int {
	return sort.Search(len(c), func(i int) bool { return c[i].Epoch > e })
}

// TruncateFromEnd drops the newest entries that start at or above end.
func (c Cache) TruncateFromEnd(end int64) Cache {
	keep := len(c)
	for end >= 0 && keep > 0 && c[keep-1].StartOffset >= end {
		keep--
	}
	return slices.Clone(c[:keep])
}

// TruncateFromStart drops the entries below start. The epoch that contains start is kept, and begins there.
func (c Cache) TruncateFromStart(start int64) Cache {
	drop := 0
	for drop < len(c) && c[drop].StartOffset <= start {
		drop++
	}
	if drop == 0 {
		return slices.Clone(c)
	}
	return append(Cache{{Epoch: c[drop-1].Epoch, StartOffset: start}}, c[drop:]...)
}

// EntriesInRange returns the entries that a log of the offsets [start, end) would
// have, as LeaderEpochFileCache.epochEntriesInRange does for remote segments: a
// negative start cuts nothing off the beginning.
func (c Cache) EntriesInRange(start, end int64) Cache {
	if start >= 0 {
		first := max(len(lists.Through(c, start, startOffsetOf))-1, 0)
		c = c[first:]
	}
	if end >= 0 {
		c = lists.Through(c, end-1, startOffsetOf)
	}
	if start >= 0 {
		c = c.TruncateFromStart(start)
	}
	return c.TruncateFromEnd(end)
}

func startOffsetOf(e *Entry) int64 { return e.StartOffset }
