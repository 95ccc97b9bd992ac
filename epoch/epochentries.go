// This file judges the entries of a leader-epoch-checkpoint by the intact batches of its log.
//
// An entry says that its first offset has its epoch, that all earlier batches have older epochs, and that no later batch
// has. The first entry may begin inside its epoch, because a deletion cuts the file there. An entry for offsets without
// batches, such as one beyond the end of a short log, stays unless it is out of order with the batches around it.

package epoch

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"kafsck/internal/lists"
)

// CorrectEntries returns a file with the epochs of the batches in place of the entries that they contradict. Without those, the
// entry before a removed one would seem to cover its offsets. The result is nil if no entry is contradicted.
func CorrectEntries(file []Entry, batches Lineage) Cache {
	refuted := ContradictedEntries(file, batches)
	if len(refuted) == 0 {
		return nil
	}
	from := file[0].StartOffset
	if refuted[0] == 0 {
		from = math.MinInt64
	}
	var entries []Entry
	isListed := map[int32]bool{}
	for i, e := range file {
		if _, isRefuted := slices.BinarySearch(refuted, i); !isRefuted {
			entries = append(entries, e)
			isListed[e.Epoch] = true
		}
	}
	for _, e := range batches.Rebuild() {
		if !isListed[e.Epoch] && e.StartOffset > from {
			entries = append(entries, e)
		}
	}
	slices.SortStableFunc(entries, func(a, b Entry) int { return cmp.Compare(a.StartOffset, b.StartOffset) })
	return Load(entries)
}

// ContradictedEntries returns the positions of the entries that the batches contradict, in ascending order.
func ContradictedEntries(file []Entry, batches Lineage) (positions []int) {
	x := entryIndexOf(batches)
	for i := range file {
		if x.contradicts(claimOf(file, i)) {
			positions = append(positions, i)
		}
	}
	return positions
}

// BatchesAgainst returns the offsets from the first to the last batch that speaks against a contradicted entry.
func BatchesAgainst(file []Entry, position int, batches Lineage) (from, to int64) {
	c := claimOf(file, position)
	from = math.MaxInt64
	to = math.MinInt64
	add := func(first, end int64) {
		if first < end {
			from = min(from, first)
			to = max(to, end)
		}
	}
	for _, r := range withEpochs(batches) {
		if r.Epoch > c.highestBefore {
			add(r.From, min(r.To, c.StartOffset))
		}
		if r.Epoch < c.Epoch || c.isReplacedBy(r) {
			add(max(r.From, c.StartOffset), r.To)
		}
	}
	return from, to
}

// WithoutOffsets returns the epochs of the batches, apart from those of the offsets [from, to).
func WithoutOffsets(batches Lineage, from, to int64) (rest Lineage) {
	for _, r := range batches {
		if r.From < from {
			rest = append(rest, Range{Epoch: r.Epoch, From: r.From, To: min(r.To, from)})
		}
		if r.To > to {
			rest = append(rest, Range{Epoch: r.Epoch, From: max(r.From, to), To: r.To})
		}
	}
	return rest
}

// claim is what one entry says about the batches.
type claim struct {
	Entry
	highestBefore int32 // the highest epoch that a batch before the entry may have
	// isEmpty is set if the next epoch begins at the same offset. Kafka 2.0.0 and earlier keep such an entry.
	isEmpty bool
}

func claimOf(file []Entry, position int) claim {
	c := claim{Entry: file[position], highestBefore: file[position].Epoch}
	if position > 0 {
		c.highestBefore--
	}
	c.isEmpty = position+1 < len(file) && file[position+1].StartOffset == c.StartOffset
	return c
}

// isReplacedBy reports whether batches of a later epoch have the entry's first offset.
func (c claim) isReplacedBy(r Range) bool {
	hasOffset := r.From <= c.StartOffset && c.StartOffset < r.To
	return hasOffset && r.Epoch > c.Epoch && !c.isEmpty
}

// entryIndex judges an entry without a pass over all epochs, because a file may have millions of lines.
type entryIndex struct {
	ranges  Lineage // by offset
	highest []int32 // the highest epoch of ranges[:i]
	lowest  []int32 // the lowest epoch of ranges[i:]
}

func entryIndexOf(batches Lineage) entryIndex {
	x := entryIndex{ranges: withEpochs(batches), highest: []int32{math.MinInt32}}
	lists.SortBy(x.ranges, func(r Range) int64 { return r.From })
	x.lowest = slices.Repeat([]int32{math.MaxInt32}, len(x.ranges)+1)
	for i, r := range x.ranges {
		x.highest = append(x.highest, max(x.highest[i], r.Epoch))
	}
	for i, r := range slices.Backward(x.ranges) {
		x.lowest[i] = min(x.lowest[i+1], r.Epoch)
	}
	return x
}

// withEpochs leaves out the messages of formats 0 and 1.
func withEpochs(batches Lineage) Lineage {
	return slices.DeleteFunc(slices.Clone(batches), func(r Range) bool { return r.Epoch < 0 })
}

func (x entryIndex) contradicts(c claim) bool {
	before := sort.Search(len(x.ranges), func(i int) bool { return x.ranges[i].From >= c.StartOffset })
	at := before // the first range that ends after the entry begins
	if at > 0 && x.ranges[at-1].To > c.StartOffset {
		at--
	}
	if at < len(x.ranges) {
		r := x.ranges[at]
		// The batch at its offset confirms the entry, even if epochs go backwards elsewhere, as they can before Kafka 2.0.
		isAtStart := r.From == c.StartOffset || (r.From < c.StartOffset && r.Epoch <= c.highestBefore)
		if r.Epoch == c.Epoch && isAtStart {
			return false
		}
		if c.isReplacedBy(r) {
			return true
		}
	}
	return x.highest[before] > c.highestBefore || x.lowest[at] < c.Epoch
}
