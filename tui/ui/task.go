package ui

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"sync/atomic"
	"time"

	"kafsck/internal/words"
	"kafsck/segment"
)

// Task is slow work, such as reading, analysis or sorting a long list. A screen returns a task, and the root runs it in
// its own goroutine. The root hands the result to the screen (see Callback and Receiver), unless the screen has closed
// or restarted meanwhile. An error is delivered like any other result, and the root also shows it.
//
// A task must return soon after ctx ends, and must not touch state that the screen changes. It captures what it needs
// by value when it is created.
type Task func(ctx context.Context) any

// Partial is an intermediate result: Value is delivered, and Next continues the same job.
type Partial struct {
	Value any
	Next  Task
}

// Callback is a result that the root calls on the screens' goroutine instead of delivering it.
// Widgets use it for tasks that their screen need not know about.
type Callback func() Task

// Then returns a task that calls read in the background, and then calls use with the value on the screens' goroutine.
func Then[T any](read func(context.Context) (T, error), use func(T) Task) Task {
	return func(ctx context.Context) any {
		v, err := read(ctx)
		return Result(Callback(func() Task { return use(v) }), cmp.Or(ctx.Err(), err))
	}
}

// ErrStopped is delivered when the user has stopped the task.
var ErrStopped = errors.New("you stopped the reading, so this is not complete; R reads again")

// Stream returns a task that delivers many values. produce calls emit for each value. emit waits until the previous
// value has been received, so that nothing piles up, and returns false once the task has ended. The result of produce
// is delivered last, unless it is nil.
func Stream(produce func(ctx context.Context, emit func(v any) bool) any) Task {
	return func(ctx context.Context) any {
		values := make(chan any)
		if j, _ := ctx.Value(meterKey{}).(*Meter); j != nil {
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
			if last := RunTask(ctx, func(ctx context.Context) any { return produce(ctx, emit) }); last != nil {
				emit(last)
			}
		}()
		var pull Task
		pull = func(ctx context.Context) any {
			select {
			case v, ok := <-values:
				if !ok {
					return nil
				}
				return Partial{v, pull}
			case <-ctx.Done():
				return ctx.Err()
			}
		}
		return pull(ctx)
	}
}

// Meter records how far a task has come.
type Meter struct {
	text    atomic.Pointer[meterText]
	total   atomic.Int64 // 0 if unknown
	done    atomic.Int64
	running *atomic.Int32

	background atomic.Bool
}

// InBackground marks the task of ctx as one that the user need not wait for. Its progress then
// leaves the status line to the key hints.
func InBackground(ctx context.Context) {
	if j, _ := ctx.Value(meterKey{}).(*Meter); j != nil {
		j.background.Store(true)
	}
}

// InBackground reports whether the task was marked so.
func (j *Meter) InBackground() bool { return j.background.Load() }

type meterKey struct{}

// WithMeter returns the context for a task, and its meter. running counts the goroutines that the
// task starts, so that the inputs are closed only after all have ended.
func WithMeter(ctx context.Context, running *atomic.Int32) (context.Context, *Meter) {
	m := &Meter{running: running}
	m.text.Store(&meterText{label: "reading"})
	return context.WithValue(ctx, meterKey{}, m), m
}

// Progress returns a function that reports the progress of the task of ctx, and is safe for concurrent use. label, such
// as "analysing", is shown beside the progress. If bytes is set, the units are bytes. A task that reports nothing is
// shown without a figure.
func Progress(ctx context.Context, label string, total int64, bytes bool) (add func(n int64)) {
	j, _ := ctx.Value(meterKey{}).(*Meter)
	if j == nil {
		return func(int64) {}
	}
	j.total.Store(total)
	j.done.Store(0)
	j.text.Store(&meterText{label, bytes, time.Now()})
	return func(n int64) { j.done.Add(n) }
}

// meterText is the caption that a task sets from its own goroutine.
type meterText struct {
	label string
	bytes bool
	begun time.Time
}

// Describe returns the progress of a task for the status line.
func (j *Meter) Describe(now time.Time) string {
	t := j.text.Load()
	total, done := j.total.Load(), j.done.Load()
	if total <= 0 {
		if done > 0 && t.bytes {
			return t.label + " " + HumanBytes(done)
		}
		return t.label + " …"
	}
	done = min(done, total)
	text := fmt.Sprintf("%s %d%%", t.label, done*100/total)
	if t.bytes {
		text += " of " + HumanBytes(total)
	}
	if spent := now.Sub(t.begun); done > 0 && done < total && spent > time.Second {
		text += ", " + words.Duration(spent.Seconds()*float64(total-done)/float64(done)) + " left"
	}
	return text
}

// Crash is a panic, caught so that the terminal can be restored first.
type Crash struct {
	Value any
	Stack []byte
}

func (c Crash) Error() string { return fmt.Sprintf("%v\n\n%s", c.Value, c.Stack) }

// RunTask runs w and turns a panic into a crash.
func RunTask(ctx context.Context, w Task) (v any) {
	defer func() {
		if p := recover(); p != nil {
			v = Crash{p, debug.Stack()}
		}
	}()
	return w(ctx)
}

// Throttle returns a function that reports whether it is time to emit a partial result.
func Throttle() (due func() bool) {
	last := time.Now()
	return func() bool {
		if time.Since(last) < 50*time.Millisecond {
			return false
		}
		last = time.Now()
		return true
	}
}

// Result returns err if it is set, else v.
func Result(v any, err error) any {
	if err != nil {
		return err
	}
	return v
}

// CauseFirst rewords a failed read so that its cause survives when the line is cut.
func CauseFirst(err error) error {
	switch re, ok := err.(*segment.ReadError); { // not errors.As, which would drop the text of a wrapping error
	case !ok || re.Path == "":
		return err
	case re.Op == "read":
		return fmt.Errorf("%w at byte %d of %s", segment.PlainCause(re.Err), re.Pos, re.Path)
	default:
		return fmt.Errorf("%s: %w", re.Path, segment.PlainCause(re.Err))
	}
}
