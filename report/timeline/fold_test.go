package timeline

import (
	"slices"
	"testing"
)

func TestRowsAreFoldedByImportance(t *testing.T) {
	ranks := []importance{setup, essential, routine, important, essential, routine, essential, routine}
	for limit, want := range map[int][]int{
		0:  {0, 1, 2, 3, 4, 5, 6, 7},
		1:  {1, 4, 6},
		4:  {1, 3, 4, 6},
		5:  {1, 3, 4, 6, 7},
		20: {0, 1, 2, 3, 4, 5, 6, 7},
	} {
		if got := shownRows(len(ranks), limit, func(i int) importance { return ranks[i] }); !slices.Equal(got, want) {
			t.Errorf("limit %d: got %v, want %v", limit, got, want)
		}
	}
}
