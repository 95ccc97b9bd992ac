package spans

import (
	"math/bits"
	"slices"
	"testing"
)

// bitsOf returns the offsets of a list as a bit set.
func bitsOf(list ...span) (set uint) {
	for _, s := range list {
		set |= 1<<s.To - 1<<s.From
	}
	return set
}

// TestAgainstBitSets checks every subset of seven offsets against every range.
func TestAgainstBitSets(t *testing.T) {
	const n = 7
	for set := range uint(1 << n) {
		var list []span
		for i := int64(n - 1); i >= 0; i-- {
			if set>>i&1 == 1 {
				list = append(list, span{i, i + 1}, span{i, i + 1})
			}
		}
		if list = Merge(list); bitsOf(list...) != set || len(list) != bits.OnesCount(set&^(set<<1)) {
			t.Fatalf("Merge of %b: %v", set, list)
		}
		for from := range int64(n) {
			for to := from + 1; to <= n; to++ {
				r := bitsOf(span{from, to})
				for name, ok := range map[string]bool{
					"Insert":            slices.Equal(Insert(slices.Clone(list), span{from, to}), Merge(append(slices.Clone(list), span{from, to}))),
					"Clip":              bitsOf(Clip(list, from, to)...) == set&r,
					"Intersect":         bitsOf(Intersect(list, []span{{from, to}})...) == set&r,
					"Gaps":              bitsOf(Gaps(list, from, to)...) == r&^set,
					"Without":           bitsOf(Without(list, []span{{from, to}})...) == set&^r,
					"Without, unsorted": bitsOf(Without([]span{{0, n}}, append([]span{{from, to}, {to, from}}, list...))...) == (1<<n-1)&^(set|r),
					"Intersect, long":   bitsOf(Intersect([]span{{from, to}}, list)...) == set&r,
					"Overlaps":          Overlaps(list, from, to) == (set&r != 0),
					"OverlapsSorted":    OverlapsSorted(list, from, to) == (set&r != 0),
					"ContainsSorted":    ContainsSorted(list, from, to) == (set&r == r),
					"Contains":          Contains(list, from, to) == (set&r == r),
				} {
					if !ok {
						t.Errorf("%s(%v, %d, %d)", name, list, from, to)
					}
				}
			}
		}
	}
}
