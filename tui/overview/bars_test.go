package overview

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/charmbracelet/x/ansi"

	"kafsck/epoch"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

func TestBars(t *testing.T) {
	st, _ := ui.ThemeNamed("plain")
	s := scale{low: 0, high: 200, room: 20}
	l := &lane{from: 0, to: 200, ranges: epoch.Lineage{{Epoch: 0, From: 0, To: 100}, {Epoch: 12, From: 100, To: 200}},
		marks: []barMark{{at: 100, sign: 'F', level: narrate.LevelWarning}, {at: 200, sign: 'H', level: narrate.LevelNote}, {at: 100, sign: 'L', level: narrate.LevelLoss}}}
	plain := func(got, want string) {
		t.Helper()
		if got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
	plain(ansi.Strip(s.bar(l, -1, st)), "├0────────┼12───────┤")
	plain(ansi.Strip(s.signs(l, -1, st)), "          L         H")
	plain(s.axis([]int64{100}), "0         100     200")
	l.spans = []laneSpan{{100, 200, fillLost, narrate.LevelLoss}}
	plain(ansi.Strip(s.bar(l, -1, st)), "├0────────┼12×××××××┤")
	l.to, l.ranges, l.spans = 150, epoch.Lineage{{Epoch: 0, From: 0, To: 60}, {Epoch: 3, From: 100, To: 150}}, nil
	plain(ansi.Strip(s.bar(l, -1, st)), "├0────┄┄┄┄┼3───┤     ")
	// Zoomed: it begins to the left of what is seen.
	s.low, s.high = 120, 140
	plain(ansi.Strip(s.bar(l, -1, st)), "3────────────────────"[:len("3────────────────────")-3]+" ")
}

// Whatever the offsets, columns stay on the scale, in order, and nothing overflows.
func TestScaleHolds(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	st, _ := ui.ThemeNamed("plain")
	for range 2000 {
		low := rng.Int64N(math.MaxInt64)
		whole := scale{low: low, high: low + 1 + rng.Int64N(math.MaxInt64-low), room: 1 + rng.IntN(150)}
		s, at := whole, low+rng.Int64N(whole.high-low+1)
		for range 20 {
			s = s.zoom(at, rng.IntN(3) > 0, whole)
			if s.low < whole.low || s.high > whole.high || s.low >= s.high && whole.high > whole.low+1 {
				t.Fatalf("%+v of %+v", s, whole)
			}
			s = s.showing(at, whole)
			if !s.holds(at) {
				t.Fatalf("%d is not on %+v", at, s)
			}
			if c := s.column(at); c < 0 || c > s.room {
				t.Fatalf("column %d", c)
			}
		}
		a, b := rng.Int64N(math.MaxInt64), rng.Int64N(math.MaxInt64)
		l := &lane{from: min(a, b), to: max(a, b), ranges: epoch.Lineage{{Epoch: 1, From: min(a, b), To: max(a, b)}}, spans: []laneSpan{{a, math.MaxInt64, fillLost, narrate.LevelLoss}},
			marks: []barMark{{at: a, sign: 'H'}, {at: math.MaxInt64, sign: 'L'}}}
		if n := ui.Width(s.bar(l, rng.IntN(s.room+1), st)); n != s.room+1 {
			t.Fatalf("a bar of %d cells on %+v", n, s)
		}
		if n := ui.Width(s.signs(l, -1, st)); n != s.room+1 {
			t.Fatalf("signs of %d cells", n)
		}
		if n := ui.Width(s.axis([]int64{a, b})); n != s.room+1 {
			t.Fatalf("an axis of %d cells", n)
		}
	}
}
