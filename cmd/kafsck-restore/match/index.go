package match

import (
	"cmp"
	"slices"
	"sort"
)

// index orders the entries that may be sent by some of their fields, and equal ones as in the
// export. It takes four bytes for each, and is sorted when it is first needed.
type index struct {
	entries []entry
	compare func(a, b *entry) int
	order   []int32
	// used counts, for a group of equal entries, those at its start that were found in the log.
	used map[int32]int
}

func (p *Partition) buildIndexes() {
	by := func(compare func(a, b *entry) int) *index {
		return &index{entries: p.entries, compare: compare, used: map[int32]int{}}
	}
	p.byBody = by(func(a, b *entry) int { return compareSums(a.body, b.body) })
	p.byContent = by(func(a, b *entry) int {
		return cmp.Or(compareSums(a.body, b.body), cmp.Compare(a.timestamp, b.timestamp))
	})
	p.byPosition = by(func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.offset, b.offset), cmp.Compare(a.epoch, b.epoch), compareSums(a.body, b.body))
	})
	p.bySequence = by(func(a, b *entry) int {
		return cmp.Or(cmp.Compare(a.producerID, b.producerID), cmp.Compare(a.producerEpoch, b.producerEpoch),
			cmp.Compare(a.sequence, b.sequence), compareSums(a.body, b.body))
	})
}

func (x *index) sorted() []int32 {
	if x.order == nil {
		x.order = make([]int32, 0, len(x.entries))
		for i := range x.entries {
			if x.entries[i].kind < aborted {
				x.order = append(x.order, int32(i))
			}
		}
		slices.SortFunc(x.order, func(a, b int32) int { return cmp.Or(x.compare(&x.entries[a], &x.entries[b]), cmp.Compare(a, b)) })
	}
	return x.order
}

// equal returns the entries that equal e in the fields of the index.
func (x *index) equal(e *entry) []int32 {
	order := x.sorted()
	rest := order[sort.Search(len(order), func(i int) bool { return x.compare(&x.entries[order[i]], e) >= 0 }):]
	// Most groups have one entry or none, so look there before searching for the end.
	for n := range min(len(rest), 2) {
		if x.compare(&x.entries[rest[n]], e) != 0 {
			return rest[:n]
		}
	}
	return rest[:sort.Search(len(rest), func(i int) bool { return x.compare(&x.entries[rest[i]], e) > 0 })]
}

// pick returns the entry of a group that one more copy in the log stands for: the first that was
// not found yet, so that equal records are counted. If all were found, it returns the last.
func (x *index) pick(group []int32) int32 {
	if len(group) == 1 {
		return group[0]
	}
	n := x.used[group[0]]
	for n < len(group) && (x.entries[group[n]].found >= restored || x.entries[group[n]].kind != sendable) {
		n++
	}
	x.used[group[0]] = n
	return group[min(n, len(group)-1)]
}
