package verdict_test

import (
	"math/rand"
	"slices"
	"testing"

	"kafsck/verdict"
)

func TestAnEventIndexFindsTheFirstOverlap(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	event := func() verdict.Event {
		from := random.Int63n(40) - 1
		return verdict.Event{Leader: random.Int31n(2), FromMs: from, ToMs: from + random.Int63n(12)}
	}
	for range 500 {
		var events []verdict.Event
		for range random.Intn(10) {
			events = append(events, event())
		}
		e := event()
		want := slices.IndexFunc(events, func(o verdict.Event) bool {
			return o.Leader == e.Leader && e.FromMs <= o.ToMs && o.FromMs <= e.ToMs
		})
		if got := verdict.IndexEvents(events).FirstAtSameTime(&e); got != want {
			t.Fatalf("%v among %v: position %d, want %d", e, events, got, want)
		}
	}
}
