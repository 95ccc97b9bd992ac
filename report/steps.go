package report

import (
	"kafsck/incident"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/steps"
	"kafsck/report/internal/page"
)

// Steps returns the steps that remain after a verb that has checked the inputs without changing anything.
func Steps(p *Paths, s *Scope, verb string) steps.List { return page.Steps(p, s, verb) }

// PredictedSteps is Steps after the starts have been predicted.
func PredictedSteps(p *Paths, s *Scope, starts []*incident.BrokerStart, effects verdict.StartEffects) steps.List {
	return page.PredictedSteps(p, s, starts, effects)
}

type stepLine struct {
	Type      string              `json:"type"`
	Number    int                 `json:"number"`
	Kind      steps.Kind          `json:"kind"`
	Brokers   []int32             `json:"brokers"`
	Command   *string             `json:"command"`
	OnBroker  bool                `json:"onBroker"`
	IfDown    bool                `json:"ifDown"`
	Continues bool                `json:"continues"`
	Text      string              `json:"text"`
	Instead   []steps.Alternative `json:"instead"`
	File      string              `json:"file,omitempty"`
	Later     bool                `json:"later,omitempty"`
	Optional  bool                `json:"optional,omitempty"`
	Condition *decision.Condition `json:"condition,omitempty"`
	Decisions []decision.Start    `json:"decisions,omitempty"`
}

// Steps writes a line for each step of a runbook.
func (j *JSON) Steps(list steps.List) {
	if j.TakeSteps != nil {
		j.TakeSteps(list)
		return
	}
	for i, s := range list {
		j.Line(stepLine{"step", i + 1, s.Kind, orEmpty(s.Brokers), text(s.Command), s.OnBroker, s.IfDown, s.Continues, s.Text, orEmpty(s.Instead), s.File, s.IsLater, s.Optional, s.Condition, s.Decisions})
	}
}

// Commands returns the command formatting that the steps use, for a caller that uses package runbook directly.
func Commands(p *Paths) runbook.Commands { return page.Commands(p) }

// Script returns a shell script with Kafka's own commands for the aborts and the planned resets.
func Script(p *Paths, s *Scope) string { return runbook.Script(page.State(p, s, "")) }

// HasRecordsToSave reports whether some copy has lost records that no repair restores.
func HasRecordsToSave(p *Paths, s *Scope) bool {
	return len(page.State(p, s, "").Case.Restart.ToSave) > 0
}
