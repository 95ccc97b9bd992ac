package runbook_test

import (
	"encoding/json"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/scenario"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// factsOf returns the kind and the facts of each step that has any.
func factsOf(t *testing.T, inc *incident.Incident) (list []string) {
	c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	c.Add(scenario.Partition(t, inc))
	for _, s := range runbook.Steps(runbook.StateOf(inc, c, runbook.Commands{Again: runbook.OnPaths("in"), Out: func(name string) string { return name }})) {
		facts, err := json.Marshal([]any{s.Finding, s.Evidence, s.Awaits, s.Obstacle})
		if err != nil {
			t.Fatal(err)
		}
		if string(facts) != `[null,null,"",""]` {
			list = append(list, string(s.Kind)+" "+string(facts))
		}
	}
	return list
}

func TestAStepWithoutACommandHasItsFacts(t *testing.T) {
	scenario.Rules[[]string]{
		{"A choice of the log start names the partition and the offsets", `
			create 1,2
			write e0:0..10
			stop 1 ; stop 2 ; leader none isr=2
			replica 1 e0:0..10 ; clean ; metadata ; replica 2 e0:0..10 ; logstart 4 ; epochs 0:4 ; clean ; metadata`,
			[]string{`manual [{"code":"log-starts-differ","partition":"t-0","from":0,"to":4},null,"",""]`}},
		{"It says if no plan can lower that start", `
			create 1,2
			write e0:0..10
			stop 1 ; stop 2 ; leader none isr=2
			replica 1 e0:0..10 ; clean ; metadata ; replica 2 e0:4..10 ; clean ; metadata`,
			[]string{`manual [{"code":"log-starts-differ","partition":"t-0","from":0,"to":4,"unrepairable":true},null,"",""]`}},
	}.CheckIncident(t, incident.Options{Files: true, Compare: true}, factsOf)
}
