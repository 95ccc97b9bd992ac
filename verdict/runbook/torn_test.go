package runbook_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/decision"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/runbook"
)

func TestTornCopiesEndInADecision(t *testing.T) {
	rounds := func(n int) attempts.List { return slices.Repeat(attempts.List{attempts.NewEvidence}, n) }
	export := attempts.Attempt{Kind: steps.Save, Subject: "1"}
	for _, row := range []struct {
		rule      string
		taken     attempts.List
		hasExport bool
		want      steps.Kind
	}{
		{"New copies come first", rounds(3), true, steps.AddInput},
		{"After a few rounds, the restore no longer waits for them", rounds(4), true, steps.Restore},
		{"Once nothing else is left, a person decides", rounds(4), false, steps.Manual},
		{"The rounds before an export do not count for that", slices.Concat(rounds(4), attempts.List{export}, rounds(1)), false, steps.AddInput},
	} {
		inc := scenario.Open(t, "create 1,2 ; replica 1 e0:0..10 ; replica 2 e0:0..10", incident.Options{})
		p := scenario.Partition(t, inc)
		p.Undetermined = []model.Undetermined{{Broker: p.Live()[0].Broker, From: 3, To: 4}}
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		c.Add(p)
		commands := runbook.Commands{Again: runbook.OnPaths("f")}
		commands.Folder = &runbook.Folder{Path: "f", KeepLimit: -1}
		commands.Attempts = row.taken
		if row.hasExport {
			commands.Exports = []verdict.Export{{File: "f/lost.jsonl"}}
		}
		list := runbook.Steps(runbook.StateOf(inc, c, commands))
		next := list.Next()
		if next < 0 || list[next].Kind != row.want {
			t.Fatalf("%s: the steps are %v", row.rule, list)
		}
		if got := list[next].Obstacle; (got == decision.Undetermined) != (row.want == steps.Manual) {
			t.Errorf("%s: the obstacle is %q", row.rule, got)
		}
	}
}
