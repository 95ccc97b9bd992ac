package cli

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// This file makes the one answer of a run. The printers find it in the scope.

// openVerdict begins the verdict to which each partition is added. A verb may do that again before its first partition.
func (s *session) openVerdict(q verdict.Question) { s.scope.Verdict = verdict.Open(s.inputs, q) }

// ending returns what completes a verdict after its last partition.
func (s *session) ending(findings []finding.Finding) verdict.Ending {
	return verdict.Ending{Findings: findings, Unread: s.scope.Errors + len(s.late), Closing: s.scope.Closing, BeforeRepair: s.scope.BeforeRepair,
		Exports: s.paths.Progress.Exports}
}

// state returns all that the steps depend on, apart from a verb's own question.
func (s *session) state() runbook.State {
	v := verdict.Finish(s.scope.Verdict, s.ending(slices.Concat(s.scope.NodeFindings, s.nodeNotes)))
	return runbook.NewState(v, page.Commands(s.paths), s.scope.Metadata, s.scope.HotCopies)
}

// decide answers a verb's question, once the last partition has been added.
func (s *session) decide(q runbook.Question) *runbook.Answer {
	s.scope.Answer = runbook.Decide(s.state(), q)
	return s.scope.Answer
}

// asks returns the question of a verb that adds nothing to the state.
func asks(verb string) func() runbook.Question {
	return func() runbook.Question { return runbook.Question{Verb: verb} }
}

// stateWith returns the state with a plan that has been made.
func (s *session) stateWith(t *repairs.RepairPlan) runbook.State {
	return runbook.With(s.state(), t.Question())
}
