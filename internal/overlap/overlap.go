// Package overlap runs numbered pieces of work at the same time and delivers their results in order.
//
// On network storage each request takes milliseconds, however few bytes it asks for. A program that
// reads many small files is then fast only if it has many requests outstanding. Delivering the
// results in order keeps its output the same as that of a plain loop.
package overlap

import (
	"context"
	"iter"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Map yields work(0) to work(n-1) in order, with at most limit calls running at once.
func Map[T any](n, limit int, work func(i int) T) iter.Seq[T] {
	return Weighted(context.Background(), n, limit, func(int) int { return 1 }, work)
}

// Weighted is Map for work of different sizes. The weights of the running calls add up to at most
// capacity. Results that wait for their turn still count against twice the capacity, so they cannot
// pile up after one slow call.
//
// The iteration ends early when ctx ends. It returns only after all running calls have returned. A panic
// in work is raised again, as a *Panic, in the goroutine that iterates.
func Weighted[T any](ctx context.Context, n, capacity int, weight func(i int) int, work func(i int) T) iter.Seq[T] {
	type task struct {
		index    int
		weight   int64
		result   T
		panicked *Panic
		done     chan struct{}
	}
	capacity = max(capacity, 1)
	return func(yield func(T) bool) {
		var wg sync.WaitGroup
		defer wg.Wait()
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()

		running := semaphore.NewWeighted(int64(capacity))
		undelivered := semaphore.NewWeighted(2 * int64(capacity))
		toWorkers, inOrder := make(chan *task, capacity), make(chan *task, 2*capacity)
		wg.Go(func() {
			defer close(toWorkers)
			defer close(inOrder)
			for i := range n {
				t := &task{index: i, weight: int64(min(max(weight(i), 1), capacity)), done: make(chan struct{})}
				if undelivered.Acquire(ctx, t.weight) != nil || running.Acquire(ctx, t.weight) != nil {
					return
				}
				// Neither send blocks: the semaphores admit no more tasks than the channels hold.
				toWorkers <- t
				inOrder <- t
			}
		})
		for range min(capacity, n) {
			wg.Go(func() {
				for t := range toWorkers {
					if ctx.Err() == nil {
						t.panicked = Guard(func() { t.result = work(t.index) })
					}
					running.Release(t.weight)
					close(t.done)
				}
			})
		}
		for t := range inOrder {
			<-t.done
			if t.panicked != nil {
				panic(t.panicked)
			}
			if ctx.Err() != nil || !yield(t.result) {
				return
			}
			undelivered.Release(t.weight)
		}
	}
}
