package query

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// nearest returns the field names of the kinds, those most similar to name first.
func nearest(name string, kinds []*Kind) []string {
	distances := map[string]int{}
	for _, k := range kinds {
		for _, f := range k.Fields {
			distances[f.Name] = distance(strings.ToLower(name), strings.ToLower(f.Name))
		}
	}
	return slices.SortedFunc(maps.Keys(distances), func(a, b string) int { return cmp.Or(distances[a]-distances[b], cmp.Compare(a, b)) })
}

// distance returns the edit distance from a to b, reduced if one contains the other. Only the beginning of a long name
// is compared.
func distance(a, b string) int {
	a, b = a[:min(len(a), 64)], b[:min(len(b), 64)]
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j * 2
	}
	for i := range len(a) {
		before := row[0]
		row[0] = (i + 1) * 2
		for j := range len(b) {
			change := before
			if a[i] != b[j] {
				change += 2
			}
			before = row[j+1]
			row[j+1] = min(change, row[j]+2, row[j+1]+2)
		}
	}
	d := row[len(b)]
	if len(a) > 2 && (strings.Contains(b, a) || strings.Contains(a, b)) {
		d /= 2
	}
	return d
}

// Names returns the names of the kind's fields, in order.
func (k *Kind) Names() []string {
	out := make([]string, len(k.Fields))
	for i, f := range k.Fields {
		out[i] = f.Name
	}
	return out
}
