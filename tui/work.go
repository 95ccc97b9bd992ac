package tui

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"kafsck/segment"
)

// task is something that takes time: reading, judging, sorting a long list. A screen
// returns it, the root runs it in a goroutine of its own and hands the result to the
// screen's deliver, unless the screen was closed or has restarted meanwhile. An error
// is a result like any other; the root shows it as well.
//
// It must return soon after ctx ends, and must not touch what the screen changes: what
// it needs is captured by value when it is made.
type task func(ctx context.Context) any

// partial is the result of a work that goes on: value is delivered now, and next runs
// right after under the same job.
type partial struct {
	value any
	next  task
}

// callback is a result that the root calls on the screens' goroutine instead of delivering it.
// Widgets use it for tasks that their screen need not know about.
type callback func() task

// errStopped is delivered where the user stopped the work.
var errStopped = errors.New("stopped: this is not complete (R starts it again)")

// stream is work that delivers many values: produce calls emit for each, which waits
// until the last one was taken (so that nothing piles up) and returns false when the
// work is over. What produce returns is delivered last; nil is not delivered.
func stream(produce func(ctx context.Context, emit func(v any) bool) any) task {
	return func(ctx context.Context) any {
		values := make(chan any)
		if j, _ := ctx.Value(meterKey{}).(*meter); j != nil {
			j.running.Add(1)
			inner := produce
			produce = func(ctx context.Context, emit func(any) bool) any {
				defer j.running.Add(-1)
				return inner(ctx, emit)
			}
		}
		go func() {
			defer close(values)
			emit := func(v any) bool {
				select {
				case values <- v:
					return true
				case <-ctx.Done():
					return false
				}
			}
			if last := runTask(ctx, func(ctx context.Context) any { return produce(ctx, emit) }); last != nil {
				emit(last)
			}
		}()
		var pull task
		pull = func(ctx context.Context) any {
			select {
			case v, ok := <-values:
				if !ok {
					return nil
				}
				return partial{v, pull}
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return pull(ctx)
	}
}

// meter records how far a task has come.
type meter struct {
	text    atomic.Pointer[meterText]
	total   atomic.Int64 // 0 if unknown
	done    atomic.Int64
	running *atomic.Int32
}

type meterKey struct{}

// withMeter returns the context for a task, and its meter. running counts the goroutines that the
// task starts, so that the inputs are closed only after all have ended.
func withMeter(ctx context.Context, running *atomic.Int32) (context.Context, *meter) {
	m := &meter{running: running}
	m.text.Store(&meterText{label: "reading"})
	return context.WithValue(ctx, meterKey{}, m), m
}

// progress tells how far the work of ctx has come; it may be called from several
// goroutines. label is shown beside it ("judging"), units are bytes if bytes is set.
// Work that says nothing is shown without a figure.
func progress(ctx context.Context, label string, total int64, bytes bool) (add func(n int64)) {
	j, _ := ctx.Value(meterKey{}).(*meter)
	if j == nil {
		return func(int64) {}
	}
	j.total.Store(total)
	j.done.Store(0)
	j.text.Store(&meterText{label, bytes, time.Now()})
	return func(n int64) { j.done.Add(n) }
}

// meterText is what running work says of itself, from its own goroutine.
type meterText struct {
	label string
	bytes bool
	begun time.Time
}

// describe says what a job is at, for the status line.
func (j *meter) describe(now time.Time) string {
	t := j.text.Load()
	label, bytes, begun := t.label, t.bytes, t.begun
	total, done := j.total.Load(), j.done.Load()
	if total <= 0 {
		if done > 0 && bytes {
			return fmt.Sprintf("%s %s", label, humanBytes(done))
		}
		return label + " …"
	}
	done = min(done, total)
	text := fmt.Sprintf("%s %d%%", label, done*100/total)
	if bytes {
		text += " of " + humanBytes(total)
	}
	if spent := now.Sub(begun); done > 0 && done < total && spent > time.Second {
		left := time.Duration(float64(spent) * float64(total-done) / float64(done))
		text += ", " + humanDuration(left) + " left"
	}
	return text
}

// crash is a panic of ours, caught so that the terminal is given back first.
type crash struct {
	value any
	stack []byte
}

func (c crash) Error() string { return fmt.Sprintf("%v\n\n%s", c.value, c.stack) }

// runTask runs w and turns a panic into a crash.
func runTask(ctx context.Context, w task) (v any) {
	defer func() {
		if p := recover(); p != nil {
			v = crash{p, debug.Stack()}
		}
	}()
	return w(ctx)
}

// throttle returns a function that reports whether it is time to emit a partial result.
func throttle() (due func() bool) {
	last := time.Now()
	return func() bool {
		if time.Since(last) < 50*time.Millisecond {
			return false
		}
		last = time.Now()
		return true
	}
}

// result returns err if it is set, else v.
func result(v any, err error) any {
	if err != nil {
		return err
	}
	return v
}

// causeFirst rewords a failed read so that its cause survives when the line is cut.
func causeFirst(err error) error {
	switch re, ok := err.(*segment.ReadError); { // not errors.As: a wrapper has more to say
	case !ok || re.Path == "":
		return err
	case re.Op == "read":
		return fmt.Errorf("%w at byte %d of %s", segment.PlainCause(re.Err), re.Pos, re.Path)
	default:
		return fmt.Errorf("%s: %w", re.Path, segment.PlainCause(re.Err))
	}
}
