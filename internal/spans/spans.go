package spans

import (
	"cmp"
	"math"
	"slices"
	"sort"
)

type span = struct{ From, To int64 }

// Append adds s to a list, merging it into the last range if it begins inside or right after that one.
func Append[S ~span](list []S, s S) []S {
	if n := len(list); n > 0 {
		if last, next := span(list[n-1]), span(s); last.From <= next.From && next.From <= last.To {
			list[n-1] = S{last.From, max(last.To, next.To)}
			return list
		}
	}
	return append(list, s)
}

// Insert adds s to a merged list, in place. It finds its neighbours in logarithmic time.
func Insert[S ~span](list []S, s S) []S {
	joined := span(s)
	first := sort.Search(len(list), func(i int) bool { return span(list[i]).To >= joined.From })
	end := sort.Search(len(list), func(i int) bool { return span(list[i]).From > joined.To })
	if first < end {
		joined = span{min(joined.From, span(list[first]).From), max(joined.To, span(list[end-1]).To)}
	}
	return slices.Replace(list, first, end, S(joined))
}

// Merge returns the ranges sorted, with those that touch or overlap joined.
func Merge[S ~span](list []S) (out []S) {
	for _, s := range slices.SortedFunc(slices.Values(list), func(a, b S) int { return cmp.Compare(span(a).From, span(b).From) }) {
		out = Append(out, s)
	}
	return out
}

// Clip returns the parts of the ranges that lie in [from, to).
func Clip[S ~span](list []S, from, to int64) (out []S) {
	for _, s := range list {
		if lo, hi := max(span(s).From, from), min(span(s).To, to); lo < hi {
			out = append(out, S{lo, hi})
		}
	}
	return out
}

// ClipSorted is Clip in logarithmic time, for ranges that ascend and are disjoint.
func ClipSorted[S ~span](list []S, from, to int64) []S {
	list = list[sort.Search(len(list), func(i int) bool { return span(list[i]).To > from }):]
	return Clip(list[:sort.Search(len(list), func(i int) bool { return span(list[i]).From >= to })], from, to)
}

// Intersect returns the offsets that lie in both lists.
func Intersect[S ~span](a, b []S) (out []S) {
	clip := Clip[S]
	if isSorted(b) {
		clip = ClipSorted[S]
	}
	for _, s := range a {
		out = append(out, clip(b, span(s).From, span(s).To)...)
	}
	return out
}

// isSorted reports whether the ranges ascend and are disjoint, and none is empty.
func isSorted[S ~span](list []S) bool {
	for i, s := range list {
		if span(s).From >= span(s).To || i > 0 && span(s).From < span(list[i-1]).To {
			return false
		}
	}
	return true
}

// Gaps returns the parts of [from, to) that a list, sorted by From, does not cover.
func Gaps[S ~span](list []S, from, to int64) (out []S) {
	for _, s := range append(Clip(list, from, to), S{to, to}) {
		if from < span(s).From {
			out = append(out, S{from, span(s).From})
		}
		from = max(from, span(s).To)
	}
	return out
}

// Overlaps reports whether some range shares an offset with [from, to).
func Overlaps[S ~span](list []S, from, to int64) bool {
	return slices.ContainsFunc(list, func(s S) bool { return span(s).From < to && from < span(s).To })
}

// Contains reports whether a single range has all of [from, to).
func Contains[S ~span](list []S, from, to int64) bool {
	return slices.ContainsFunc(list, func(s S) bool { return span(s).From <= from && to <= span(s).To })
}

// ContainsSorted is Contains in logarithmic time, for ranges that ascend and are disjoint.
func ContainsSorted[S ~span](list []S, from, to int64) bool {
	i := sort.Search(len(list), func(i int) bool { return span(list[i]).To >= to })
	return i < len(list) && span(list[i]).From <= from
}

// OverlapsSorted is Overlaps in logarithmic time, for ranges that ascend and are disjoint.
func OverlapsSorted[S ~span](list []S, from, to int64) bool {
	i := sort.Search(len(list), func(i int) bool { return span(list[i]).To > from })
	return i < len(list) && span(list[i]).From < to
}

// Without returns the offsets of a list that another one lacks. The other's ranges may have any order. A call for each of them
// would take quadratic time, so collect them first.
func Without[S ~span](list, other []S) (out []S) {
	if !isSorted(other) {
		other = Merge(Clip(other, math.MinInt64, math.MaxInt64))
	}
	for _, s := range list {
		from, to := span(s).From, span(s).To
		out = append(out, Gaps(ClipSorted(other, from, to), from, to)...)
	}
	return out
}

// Length returns how many offsets some disjoint ranges have.
func Length[S ~span](list []S) (n int64) {
	for _, s := range list {
		n += span(s).To - span(s).From
	}
	return n
}
