package overlap

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// The tests run on synctest's simulated clock, so their durations are exact.

func TestMapOverlapsAndKeepsTheOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		got := slices.Collect(Map(8, 8, func(i int) int {
			time.Sleep(time.Duration(8-i) * time.Second)
			return i
		}))
		if took := time.Since(start); !slices.Equal(got, []int{0, 1, 2, 3, 4, 5, 6, 7}) || took != 8*time.Second {
			t.Errorf("got %v after %v", got, took)
		}
	})
}

func TestWeightsBoundRunningAndWaitingWork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const capacity = 4
		weight := func(i int) int { return []int{1, 1, 4, 2, 3}[i%5] }
		var running, undelivered atomic.Int32
		delivered := 0
		for i := range Weighted(t.Context(), 50, capacity, weight, func(i int) int {
			if r, u := running.Add(int32(weight(i))), undelivered.Add(int32(weight(i))); r > capacity || u > 2*capacity {
				t.Errorf("task %d: %d units are running and %d are undelivered", i, r, u)
			}
			if time.Sleep(time.Second); i == 0 {
				time.Sleep(time.Hour)
			}
			running.Add(int32(-weight(i)))
			return i
		}) {
			undelivered.Add(int32(-weight(i)))
			delivered++
		}
		if delivered != 50 {
			t.Errorf("%d results", delivered)
		}
	})
}

// synctest.Test fails if a goroutine is left over.
func TestStoppingEarly(t *testing.T) {
	for _, byContext := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var calls atomic.Int32
			delivered := 0
			for range Weighted(ctx, 1000, 4, func(int) int { return 1 }, func(int) int32 { return calls.Add(1) }) {
				if delivered++; !byContext {
					break
				}
				cancel()
			}
			if delivered != 1 || calls.Load() > 9 {
				t.Errorf("%d results from %d calls", delivered, calls.Load())
			}
		})
	}
}

func TestPanicReachesTheCaller(t *testing.T) {
	caught := Guard(func() {
		for range Map(10, 3, func(i int) int { return 1 / (i - 5) }) {
		}
	})
	if caught == nil {
		t.Error("no panic")
	}
}
