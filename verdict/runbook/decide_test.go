package runbook

import (
	"fmt"
	"testing"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/steps"
	"kafsck/verdict"
)

func TestKeptStoppedFollowsTheDecisions(t *testing.T) {
	step := func(kind steps.Kind, answer decision.Answer, ids ...int32) steps.Step {
		s := steps.Step{Kind: kind, Brokers: ids}
		for _, id := range ids {
			s.Decisions = append(s.Decisions, decision.Start{Node: &id, Answer: answer})
		}
		return s
	}
	warning := steps.Step{Kind: steps.KeepStopped, Brokers: []int32{1, 2}}
	nameless := steps.Step{Kind: steps.KeepStopped, Decisions: []decision.Start{{Answer: decision.StayStopped}}}
	c := new(verdict.Case)
	c.Restart.Stopped = []model.BrokerRef{{Name: "copy"}}
	for name, x := range map[string]struct {
		list steps.List
		want string
	}{
		"no steps":                   {nil, "[]"},
		"two stay stopped":           {steps.List{step(steps.KeepStopped, decision.StayStopped, 2, 1)}, "[1 2]"},
		"a start at once":            {steps.List{step(steps.Start, decision.MayStart, 1, 2)}, "[]"},
		"a start with its checks":    {steps.List{step(steps.Start, decision.OnConditions, 1)}, "[]"},
		"a start after a warning":    {steps.List{warning, step(steps.Start, decision.OnConditions, 1, 2)}, "[1 2]"},
		"one waits, and one starts":  {steps.List{step(steps.KeepStopped, decision.StayStopped, 3), step(steps.Start, decision.MayStart, 1)}, "[3]"},
		"a node without an id waits": {steps.List{nameless}, "[copy]"},
	} {
		var got []string
		for _, b := range KeptStopped(x.list, c) {
			got = append(got, b.Name)
		}
		if fmt.Sprint(got) != x.want {
			t.Errorf("%s: got %v, want %s", name, got, x.want)
		}
	}
}
