package ui

import (
	"math/rand/v2"
	"testing"
)

// However the cursor moves, it ends on the item that a list in memory would have, and the window stays bounded.
func TestWindowFollowsTheCursor(t *testing.T) {
	const total, page, limit = 5000, 70, 300
	numbers := func(from, to int) (list []int) {
		for i := max(from, 0); i < min(to, total); i++ {
			list = append(list, i)
		}
		return list
	}
	view, want, random := &Viewport{Height: 20}, 2500, rand.New(rand.NewPCG(1, 2))
	w := NewWindow[int](view, limit)
	w.Reset(numbers(want, want+page), false, false, 0)
	for range 2000 {
		by := random.IntN(801) - 400
		want = min(max(want+by, 0), total-1)
		w.MoveBy(by)
		for before, after := w.Lacks(view.Height); before || after; before, after = w.Lacks(view.Height) {
			if first, next := w.Items[0], w.Items[len(w.Items)-1]+1; before {
				w.Extend(numbers(first-page, first), true, first-page <= 0)
			} else {
				w.Extend(numbers(next, next+page), false, next+page >= total)
			}
		}
		if *w.Current() != want || len(w.Items) > limit+page || view.Cursor < view.First || view.Cursor >= view.First+view.Height {
			t.Fatalf("at %d with %d items and %+v, want %d", *w.Current(), len(w.Items), *view, want)
		}
	}
}
