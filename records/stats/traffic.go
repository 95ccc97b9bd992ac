package stats

import (
	"slices"
	"time"
)

// MaxSteps is the most steps that Traffic has.
const MaxSteps = 60

// Traffic counts the records in equal steps of time. It takes the shortest step with which all of them fit.
type Traffic struct {
	StartMs, StepMs int64
	Steps           []Count
}

// steps are the lengths of a step, before they go on by doubling. Each divides the next, so that joining steps is exact.
var steps = []time.Duration{
	time.Second, 5 * time.Second, 15 * time.Second, 30 * time.Second, time.Minute, 5 * time.Minute, 15 * time.Minute, 30 * time.Minute,
	time.Hour, 3 * time.Hour, 6 * time.Hour, 12 * time.Hour, 24 * time.Hour,
}

func stepAfter(ms int64) int64 {
	if i := slices.IndexFunc(steps, func(d time.Duration) bool { return d.Milliseconds() > ms }); i >= 0 {
		return steps[i].Milliseconds()
	}
	return 2 * ms
}

// add counts records with a timestamp that is not negative.
func (t *Traffic) add(ms int64, c Count) {
	if len(t.Steps) == 0 || ms < t.StartMs || (ms-t.StartMs)/t.StepMs >= int64(len(t.Steps)) {
		t.widen(ms)
	}
	t.Steps[(ms-t.StartMs)/t.StepMs].add(c)
}

// widen makes room for a timestamp.
func (t *Traffic) widen(ms int64) {
	old := *t
	first, last := ms, ms
	if n := int64(len(old.Steps)); n > 0 {
		first, last = min(ms, old.StartMs), max(ms, old.StartMs+(n-1)*old.StepMs)
	}
	for t.StepMs == 0 || last/t.StepMs-first/t.StepMs >= MaxSteps {
		t.StepMs = stepAfter(t.StepMs)
	}
	t.StartMs = first - first%t.StepMs
	t.Steps = make([]Count, (last-t.StartMs)/t.StepMs+1)
	for i, c := range old.Steps {
		t.Steps[(old.StartMs+int64(i)*old.StepMs-t.StartMs)/t.StepMs].add(c)
	}
}
