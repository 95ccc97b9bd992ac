package report

import (
	"strings"

	"kafsck/internal/decision"
	"kafsck/internal/steps"
)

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
	Finding   *steps.Finding      `json:"finding,omitempty"`
	Evidence  *steps.Evidence     `json:"evidence,omitempty"`
	Awaits    steps.Event         `json:"awaits,omitempty"`
	Obstacle  decision.Obstacle   `json:"obstacle,omitempty"`
}

// Steps writes a line for each step of a runbook.
func (j *JSON) Steps(list steps.List) {
	if j.TakeSteps != nil {
		j.TakeSteps(list)
		return
	}
	for i, s := range list {
		j.Line(stepLine{"step", i + 1, s.Kind, orEmpty(s.Brokers), text(s.Command), s.OnBroker, s.IfDown, s.Continues, strings.Join(append([]string{s.Text}, s.Content...), "\n"), orEmpty(s.Instead),
			s.File, s.IsLater, s.Optional, s.Condition, s.Decisions, s.Finding, s.Evidence, s.Awaits, s.Obstacle})
	}
}
