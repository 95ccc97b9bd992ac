// Package attempts has the one rule that ends a recovery which makes no progress: a step has had no effect if it is
// called for again, although it has been taken often enough since anything happened that could change its result.
package attempts

import (
	"cmp"
	"fmt"
	"slices"

	"kafsck/internal/steps"
	"kafsck/internal/task"
)

// Attempt is a step that has been taken. Two with the same kind and subject are the same step.
type Attempt struct {
	Kind    steps.Kind
	Subject string
}

// NewEvidence is a new round of evidence, and Supplement is a visit that adds records to the present round.
var (
	NewEvidence = Attempt{Kind: steps.Copy}
	Supplement  = Attempt{Kind: steps.AddInput}
)

// Stop is the stop of a broker.
func Stop(broker int32) Attempt { return Attempt{steps.Stop, fmt.Sprint(broker)} }

// RefusedRepair is a plan that has left damage without any action, although the broker had been stopped for it.
func RefusedRepair(broker int32) Attempt {
	return Attempt{steps.Repair, fmt.Sprint("none of ", broker)}
}

// The things that a step can change. Each can alter the result of a step that changes only those before it.
const (
	changesAnswer = iota
	changesEvidence
	changesCluster
)

func scopeOf(kind steps.Kind) int {
	switch kind {
	case steps.Copy, steps.Save: // after the start, an export reads earlier evidence, so newer evidence does not change its result
		return changesEvidence
	case steps.Stop, steps.Repair, steps.Start, steps.Elect, steps.Restore:
		return changesCluster
	}
	return changesAnswer
}

// limits say how often the same step is worth taking. A broker may be stopped for one fault and then for another. The
// first export with some result has added to the earlier ones.
var limits = map[steps.Kind]int{steps.Repair: 1, steps.Stop: 2, steps.Save: 2, steps.Start: 5}

const defaultLimit = 3

// List is the attempts of an incident, oldest first.
type List []Attempt

// Count returns how often a step has been taken since the last one that could change its result.
func (l List) Count(step Attempt) (n int) {
	for _, earlier := range slices.Backward(l) {
		if scopeOf(earlier.Kind) > scopeOf(step.Kind) {
			break
		}
		if earlier == step {
			n++
		}
	}
	return n
}

// HadNoEffect reports whether taking a step once more would not help.
func (l List) HadNoEffect(step Attempt) bool {
	return l.Count(step) >= cmp.Or(limits[step.Kind], defaultLimit)
}

// OfSteps returns the attempt that consists of taking a list up to the step that replaces it. Its limit is never below
// that of a single step, so the runbook, which can say more about the cause, is the first to notice a repetition.
func OfSteps(list steps.List) (a Attempt) {
	scope := changesAnswer
	for _, s := range list {
		a.Subject += fmt.Sprintln(s.Kind, s.Title, s.Brokers)
		scope = max(scope, scopeOf(s.Kind))
		if _, collects := s.Task.(*task.Collect); collects { // its own round of evidence is no progress
			scope = max(scope, changesEvidence)
		}
		if s.Continues {
			break
		}
	}
	a.Kind = [...]steps.Kind{changesAnswer: steps.Inspect, changesEvidence: steps.Copy, changesCluster: steps.Start}[scope]
	return a
}
