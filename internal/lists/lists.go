// Package lists has the operations on slices that the standard library lacks.
package lists

import (
	"cmp"
	"iter"
	"maps"
	"slices"
	"sort"
)

// Without returns a copy of list without the items for which drop is true.
func Without[S ~[]T, T any](list S, drop func(T) bool) S {
	return slices.DeleteFunc(slices.Clone(list), drop)
}

// Distinct returns the items in ascending order, each once. It does not modify list.
func Distinct[T cmp.Ordered](list []T) []T { return slices.Compact(slices.Sorted(slices.Values(list))) }

// WithoutRepeats removes each item that is equal to an earlier one. It works in place, like slices.Compact.
func WithoutRepeats[S ~[]T, T comparable](list S) S {
	seen := map[T]bool{}
	return slices.DeleteFunc(list, func(x T) bool {
		isRepeat := seen[x]
		seen[x] = true
		return isRepeat
	})
}

// SetOf returns the items as a set, for a caller that would otherwise search the list again and again.
func SetOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, x := range list {
		set[x] = true
	}
	return set
}

// From returns the items with a key >= lowest, of a list that is in ascending order of that key.
func From[S ~[]T, T any, K cmp.Ordered](list S, lowest K, key func(*T) K) S {
	return list[sort.Search(len(list), func(i int) bool { return key(&list[i]) >= lowest }):]
}

// Through returns the items with a key <= highest, of a list that is in ascending order of that key.
func Through[S ~[]T, T any, K cmp.Ordered](list S, highest K, key func(*T) K) S {
	return list[:sort.Search(len(list), func(i int) bool { return key(&list[i]) > highest })]
}

// Between returns the items with a key from lowest through highest, of a list that is in ascending order of that key.
func Between[S ~[]T, T any, K cmp.Ordered](list S, lowest, highest K, key func(*T) K) S {
	return Through(From(list, lowest, key), highest, key)
}

// AppendNew appends those items that the list does not have yet. It searches the list for each of them, so a list that
// grows with the input needs WithoutRepeats.
func AppendNew[S ~[]T, T comparable](list S, items ...T) S {
	for _, x := range items {
		if !slices.Contains(list, x) {
			list = append(list, x)
		}
	}
	return list
}

// AppendAt appends an item to the list that a map has for a key.
func AppendAt[K comparable, T any](m map[K][]T, key K, item T) { m[key] = append(m[key], item) }

// ContainsAny reports whether the two lists have an item in common.
func ContainsAny[T comparable](list, items []T) bool {
	return slices.ContainsFunc(list, func(x T) bool { return slices.Contains(items, x) })
}

// Groups collects values by key, and remembers the order in which the keys first appeared. The zero value is empty.
type Groups[K comparable, V any] struct {
	keys   []K
	values map[K][]V
}

// Add appends a value to the group of key.
func (g *Groups[K, V]) Add(key K, value V) {
	if g.values == nil {
		g.values = map[K][]V{}
	}
	if g.values[key] == nil {
		g.keys = append(g.keys, key)
	}
	g.values[key] = append(g.values[key], value)
}

// Len returns the number of groups.
func (g *Groups[K, V]) Len() int { return len(g.keys) }

// All yields the groups in order.
func (g *Groups[K, V]) All(yield func(K, []V) bool) {
	for _, key := range g.keys {
		if !yield(key, g.values[key]) {
			return
		}
	}
}

// Head returns the first n items, or all if there are fewer.
func Head[S ~[]T, T any](list S, n int) S { return list[:min(len(list), n)] }

// Last returns the last item of a list that is not empty.
func Last[T any](list []T) T { return list[len(list)-1] }

// SortedKeys returns the keys of a map in ascending order.
func SortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }

// SortBy sorts the list by a key, in ascending order.
func SortBy[T any, K cmp.Ordered](list []T, key func(T) K) { slices.SortFunc(list, by(key)) }

// SortStableBy is SortBy, but keeps the order of items with equal keys.
func SortStableBy[T any, K cmp.Ordered](list []T, key func(T) K) {
	slices.SortStableFunc(list, by(key))
}

// MinBy returns the first item with the smallest key. The list must not be empty.
func MinBy[T any, K cmp.Ordered](list []T, key func(T) K) T { return slices.MinFunc(list, by(key)) }

// MaxBy returns the first item with the largest key. The list must not be empty.
func MaxBy[T any, K cmp.Ordered](list []T, key func(T) K) T { return slices.MaxFunc(list, by(key)) }

func by[T any, K cmp.Ordered](key func(T) K) func(a, b T) int {
	return func(a, b T) int { return cmp.Compare(key(a), key(b)) }
}

// Filter returns the items for which keep is true, or nil if there are none.
func Filter[T any](list []T, keep func(T) bool) (out []T) {
	for _, x := range list {
		if keep(x) {
			out = append(out, x)
		}
	}
	return out
}

// LastOrNil returns a pointer to the last item, or nil if the list is empty.
func LastOrNil[T any](list []T) *T {
	if len(list) == 0 {
		return nil
	}
	return &list[len(list)-1]
}

// Find returns the first item that matches.
func Find[T any](list []T, match func(T) bool) (item T, found bool) {
	i := slices.IndexFunc(list, match)
	if i < 0 {
		return item, false
	}
	return list[i], true
}

// Pointers yields a pointer to each item, so that a loop can change the items and need not copy them.
func Pointers[T any](list []T) iter.Seq[*T] {
	return func(yield func(*T) bool) {
		for i := range list {
			if !yield(&list[i]) {
				return
			}
		}
	}
}
