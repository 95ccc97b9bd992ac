package epoch

import (
	"math"
	"slices"
	"sort"

	"kafsck/internal/lists"
)

// Index answers the questions of a [Lineage] in logarithmic time. The lineage of a damaged log need not be in order,
// so the searches use running extremes, which always are.
type Index struct {
	batches  Lineage
	maxTo    []int64 // of batches[:i+1]
	maxEpoch []int32 // of batches[:i+1]
	minFrom  []int64 // of batches[i:]
	starts   Starts
	rebuilt  Cache
}

// NewIndex indexes a lineage, which must not change afterwards.
func NewIndex(l Lineage) *Index {
	x := &Index{batches: l, maxTo: make([]int64, len(l)), maxEpoch: make([]int32, len(l)), minFrom: make([]int64, len(l)), rebuilt: l.Rebuild()}
	to, highest := int64(math.MinInt64), int32(math.MinInt32)
	entries := make([]Entry, len(l))
	for i, r := range l {
		to, highest = max(to, r.To), max(highest, r.Epoch)
		x.maxTo[i], x.maxEpoch[i] = to, highest
		entries[i] = Entry{Epoch: r.Epoch, StartOffset: r.From}
	}
	from := int64(math.MaxInt64)
	for i, r := range slices.Backward(l) {
		from = min(from, r.From)
		x.minFrom[i] = from
	}
	x.starts = startsOf(entries)
	return x
}

// Around returns a part of the lineage that has every range with an offset in [from, to).
func (x *Index) Around(from, to int64) Lineage {
	first := x.firstEndingAfter(from)
	end, _ := slices.BinarySearch(x.minFrom, to)
	return x.batches[first:max(first, end)]
}

func (x *Index) firstEndingAfter(offset int64) int {
	return sort.Search(len(x.maxTo), func(i int) bool { return x.maxTo[i] > offset })
}

// Split cuts the lineage before the first range that ends after an offset. highest is the highest epoch before the cut, or -1.
func (x *Index) Split(offset int64) (before, rest Lineage, highest int32) {
	at := x.firstEndingAfter(offset)
	highest = -1
	if at > 0 {
		highest = max(highest, x.maxEpoch[at-1])
	}
	return x.batches[:at], x.batches[at:], highest
}

// At is [Lineage.At].
func (x *Index) At(offset int64) int32 { return x.Around(offset, offset+1).At(offset) }

// In is [Lineage.In].
func (x *Index) In(from, to int64) []int32 { return x.Around(from, to).In(from, to) }

// Has is [Lineage.Has].
func (x *Index) Has(e int32) bool { return x.starts.Has(e) }

// Latest is [Lineage.Latest].
func (x *Index) Latest() int32 { return x.starts.Latest() }

// Rebuilt is [Lineage.Rebuild]. The caller must not change the result.
func (x *Index) Rebuilt() Cache { return x.rebuilt }

// FirstFrom returns the position of the first range with an epoch >= e, or the length of the lineage.
func (x *Index) FirstFrom(e int32) int {
	i, _ := slices.BinarySearch(x.maxEpoch, e)
	return i
}

// HighestBefore returns the highest epoch <= limit that begins below an offset, or -1.
func (x *Index) HighestBefore(offset int64, limit int32) int32 {
	highest := int32(-1)
	end, _ := slices.BinarySearch(x.minFrom, offset)
	for i := end - 1; i >= 0 && x.maxEpoch[i] > highest; i-- {
		if r := x.batches[i]; r.From < offset && r.Epoch <= limit {
			highest = max(highest, r.Epoch)
		}
	}
	return highest
}

// HighestNotIn returns the highest epoch above e that other lacks, or else e.
func (x *Index) HighestNotIn(other *Index, e int32) int32 {
	for own := x.Latest(); own > e; own = x.starts.Before(own) {
		if !other.Has(own) {
			return own
		}
	}
	return e
}

// StartsWith returns where the epochs begin, by the batches and by the entries of a checkpoint.
func (x *Index) StartsWith(c Cache) Starts {
	entries := slices.Concat(x.starts.entries, c)
	for e := range lists.Pointers(entries[len(x.starts.entries):]) {
		e.StartOffset = x.earliestStart(e.Epoch, e.StartOffset)
	}
	return startsOf(entries)
}

// earliestStart moves the start that a checkpoint claims for epoch e past the batches of earlier epochs that are there. If the
// log has no batch of e, the claim stands, because the checkpoint may have been copied after a truncation and the log before it.
func (x *Index) earliestStart(e int32, claimed int64) int64 {
	if !x.Has(e) {
		return claimed
	}
	for i := x.firstEndingAfter(claimed); i < len(x.batches) && x.minFrom[i] <= claimed; i++ {
		r := x.batches[i]
		isEarlier := 0 <= r.Epoch && r.Epoch < e
		if isEarlier && r.From <= claimed && claimed < r.To {
			claimed = r.To
		}
	}
	return claimed
}

// Starts has the epochs that a log knows.
type Starts struct {
	entries []Entry // by epoch, each with the lowest offset at which it or a later epoch begins
}

// startsOf takes over the entries.
func startsOf(entries []Entry) Starts {
	lists.SortBy(entries, func(e Entry) int32 { return e.Epoch })
	for i := len(entries) - 2; i >= 0; i-- {
		entries[i].StartOffset = min(entries[i].StartOffset, entries[i+1].StartOffset)
	}
	return Starts{slices.CompactFunc(entries, func(a, b Entry) bool { return a.Epoch == b.Epoch })}
}

// AtOrAfter returns the lowest offset at which an epoch >= e begins; ok is false if there is no such epoch.
func (s Starts) AtOrAfter(e int32) (start int64, ok bool) {
	if i, _ := search(s.entries, e); i < len(s.entries) {
		return s.entries[i].StartOffset, true
	}
	return math.MaxInt64, false
}

// Has reports whether e is among the epochs.
func (s Starts) Has(e int32) bool {
	_, found := search(s.entries, e)
	return found
}

// Latest returns the highest epoch, or -1.
func (s Starts) Latest() int32 { return max(Cache(s.entries).Latest(), -1) }

// Before returns the highest epoch below e, or -1.
func (s Starts) Before(e int32) int32 {
	i, _ := search(s.entries, e)
	return Starts{s.entries[:i]}.Latest()
}
