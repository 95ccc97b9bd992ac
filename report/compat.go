package report

import (
	"slices"

	"kafsck/incident/history"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/report/page"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// TakesValue reports whether a start removes data from a partition directory, or leads to a loss
// once the broker follows or a leader is elected.
func TakesValue(ps *model.PartitionStart) bool {
	return (verdict.DirectoryEffects(ps) &^ verdict.StartFails).Findings()
}

// LostRecords reports whether an unclean election of the history lost records, or may have.
func LostRecords(p *history.PartitionHistory) bool {
	return slices.ContainsFunc(p.Unclean, func(u history.UncleanElection) bool {
		return slices.ContainsFunc(u.Losses, func(l model.Loss) bool { return l.Counts() })
	})
}

// Steps returns the steps that remain after a verb that has checked the inputs without changing anything.
func Steps(p *page.Paths, s *page.Scope, verb string) steps.List {
	return page.Answer(p, s, runbook.Question{Verb: verb}).Steps
}

// PredictedSteps is Steps after the starts have been predicted.
func PredictedSteps(p *page.Paths, s *page.Scope, starts []*model.BrokerStart, effects verdict.StartEffects) steps.List {
	return page.Answer(p, s, runbook.Question{Verb: "predict start", Prediction: &runbook.Prediction{Starts: starts, Effects: effects}}).Steps
}

// Script returns a shell script with Kafka's own commands for the aborts and the planned resets.
func Script(p *page.Paths, s *page.Scope) string { return runbook.Script(page.State(p, s, "")) }

// HasRecordsToSave reports whether some copy has lost records that no repair restores.
func HasRecordsToSave(_ *page.Paths, s *page.Scope) bool {
	return len(page.SoFar(s).Restart.ToSave) > 0
}
