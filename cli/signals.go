package cli

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"syscall"
	"time"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/repair/apply"
)

// stopSignal is a signal that stops a run, with the exit code that a shell would report for it.
type stopSignal struct {
	signal os.Signal
	word   string
	code   int
}

func (s *stopSignal) Error() string { return s.word }

var (
	interrupted = &stopSignal{os.Interrupt, "interrupted", exit.Interrupted}
	stopSignals = []*stopSignal{
		interrupted,
		{syscall.SIGTERM, "terminated (SIGTERM)", exit.Terminated},
		{syscall.SIGHUP, "hung up (SIGHUP)", exit.HungUp},
	}
)

// signalGrace is how long further signals count as the first. A closing terminal and timeout(1) signal both
// the process and its group.
const signalGrace = 200 * time.Millisecond

// stopBySignal returns a context that ends at the first signal that asks the program to stop, with a *stopped as its
// cause. It then restores the default handling, so that a second signal ends the process at once. A hangup that was
// ignored from the start, as under nohup, stays ignored.
func stopBySignal() (ctx context.Context, end func()) {
	ctx, cancel := context.WithCancelCause(context.Background())
	arrived := make(chan os.Signal, 1)
	for _, s := range stopSignals {
		if s.signal != syscall.SIGHUP || !signal.Ignored(s.signal) {
			signal.Notify(arrived, s.signal)
		}
	}
	go func() {
		select {
		case got := <-arrived:
			for _, s := range stopSignals {
				if s.signal == got {
					cancel(s)
				}
			}
			time.Sleep(signalGrace)
			signal.Stop(arrived)
		case <-ctx.Done():
		}
	}()
	return ctx, func() {
		signal.Stop(arrived)
		cancel(context.Canceled)
	}
}

// reportSignal says which signal stopped the run and what state that leaves, and returns the exit code.
func reportSignal(a *console.App, by error, err error) int {
	s, ok := errors.AsType[*stopSignal](by)
	if !ok {
		s = interrupted
	}
	left := a.Aftermath
	if l, ok := errors.AsType[interface {
		error
		Left() string
	}](err); ok {
		left = l.Left()
	}
	if left == "" {
		left = "the result is not complete"
	}
	a.Complain("%s; %s", s.word, left)
	return s.code
}

// isRepairOutcome reports whether err is a refused or failed repair, which takes precedence over a signal.
func isRepairOutcome(err error) bool {
	if _, ok := errors.AsType[*apply.Refused](err); ok {
		return true
	}
	_, ok := errors.AsType[*apply.Failed](err)
	return ok
}
