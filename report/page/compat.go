package page

import (
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// This file serves the users of the released Go API, who give the printers a Scope without a verdict or an answer.

// ownVerdict stands in for Scope.Verdict.
type ownVerdict struct {
	disks verdict.Disks
	open  *verdict.Case
}

// openVerdict returns the verdict to which the next partition is added.
func (s *Scope) openVerdict() *verdict.Case {
	if s.Verdict == nil && s.own.open == nil {
		s.own.open = verdict.Open(InputsOf(s), verdict.Question{})
	}
	return SoFar(s)
}

// SoFar returns the verdict on the partitions that have been added.
func SoFar(s *Scope) *verdict.Case {
	switch {
	case s.Verdict != nil:
		return s.Verdict
	case s.own.open != nil:
		return s.own.open
	}
	c := InputsOf(s)
	c.Coverage.Empty = s.Partitions+s.MetadataLogs == 0 && s.History == nil
	return verdict.Open(c, verdict.Question{})
}

// InputsOf returns what a scope shows of the inputs.
func InputsOf(s *Scope) verdict.Inputs {
	coverage := verdict.Coverage{HasOneBroker: s.Brokers-s.Controllers-s.ExtraCopies <= 1, History: s.History, Omitted: s.Omitted, Quick: s.Quick}
	return verdict.Inputs{Coverage: coverage, Disks: s.own.disks}
}

// State returns the state of the cluster as far as a scope shows it.
func State(p *Paths, s *Scope, verb string) runbook.State {
	c := verdict.Finish(SoFar(s), verdict.Ending{Findings: s.NodeFindings, Unread: s.Errors, Closing: s.Closing, BeforeRepair: s.BeforeRepair})
	return runbook.With(runbook.NewState(c, Commands(p), s.Metadata, s.HotCopies), runbook.Question{Verb: verb})
}

// Answer returns the answer of the run. q is used only if the caller has given none.
func Answer(p *Paths, s *Scope, q runbook.Question) *runbook.Answer {
	if s.Answer != nil {
		return s.Answer
	}
	return runbook.Decide(State(p, s, q.Verb), q)
}
