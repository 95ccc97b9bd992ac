package repairs

import (
	"kafsck/internal/steps"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

// This file serves the users of the released Go API, who give the printers a Scope without an answer.

// State returns what the runbook needs to know of the inputs and the plan.
func (t *RepairPlan) State() runbook.State {
	return runbook.With(page.State(t.Paths, t.Scope, ""), t.Question())
}

// Steps returns what remains to be done, beginning with the plan.
func (t *RepairPlan) Steps() steps.List {
	if t.Scope.Answer != nil {
		return t.Scope.Answer.Steps
	}
	state := t.State()
	runbook.CompleteContinuation(state)
	return runbook.Decide(state, t.Question()).Steps
}
