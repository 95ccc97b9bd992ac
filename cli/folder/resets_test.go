package folder

import (
	"path/filepath"
	"testing"
	"time"

	"kafsck/repair/plan"
)

// Broker 1 is down in the plan's evidence, and has started in the later one.
func TestTheOperatorsClockDoesNotDateARepair(t *testing.T) {
	d := fromCopies(t, elected)
	r := d.enter()
	later, err := r.command.peek([]string{filepath.Join(d.recording, healed)})
	d.must(err)
	defer later.Case.Close()
	plan := &plan.Plan{
		Roots:        []plan.Root{{Broker: new(int32(1))}},
		Actions:      []plan.Action{{Kind: plan.Extend}},
		Continuation: &plan.Continuation{EvidenceMs: r.Moment.TimeMs},
	}
	for _, clockOffset := range []time.Duration{-24 * time.Hour, 0, 24 * time.Hour} {
		plan.Made = time.UnixMilli(r.Moment.TimeMs).Add(clockOffset)
		got := InServiceSinceMs(plan, later)
		isStart := StartedSince(later, Moment{TimeMs: got - 1}, 1) && !StartedSince(later, Moment{TimeMs: got}, 1)
		if !isStart {
			t.Errorf("with the clock %v off, the logs serve since %d, want the start of broker 1", clockOffset, got)
		}
	}
	plan.Continuation = nil
	if got, want := InServiceSinceMs(plan, later), plan.Made.UnixMilli(); got != want {
		t.Errorf("a plan of an earlier release serves since %d, want its own time, %d", got, want)
	}
}
