package page

import (
	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
)

// Referral returns what a verb that answers a question prints in place of its steps: at most one warning, and the command
// of the verdict. It returns nothing if there is nothing to do.
func Referral(p *Paths, s *Scope, verb string) []string {
	state := State(p, s, verb)
	list := runbook.Steps(state)
	warning := runbook.StartWarning(state, list)
	if warning == "" && !list.Has(steps.Elect) {
		warning = words.Prefixed("DO NOT ", forcedElection(s))
	}
	hasOnlyPremise := len(list) == 1 && list[0].IsPremise
	if (len(list) == 0 || hasOnlyPremise) && warning == "" {
		return list.Lines(false)
	}
	return runbook.Referral(state.Commands, warning)
}
