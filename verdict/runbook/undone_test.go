package runbook

import (
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident/activity"
	"kafsck/incident/finding"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
)

func TestTheCommandThatLowersALogStartCanRun(t *testing.T) {
	running := nodes.Table{{Broker: verdict.BrokerNamed("1")[0], Value: activity.Value{State: activity.Running, Source: activity.Lock}}}
	for name, c := range map[string]struct {
		survey *restorecall.Survey
		nodes  nodes.Table
		want   string
	}{
		"the files show the earlier start": {want: "kafsck repair plan --only fix-checkpoint-line --out plan.json disk"},
		"only the cluster shows it":        {survey: &restorecall.Survey{}, want: "kafsck repair --confirm fix-checkpoint-line disk"},
		"the broker has to stop first":     {nodes: running, want: "kafsck disk"},
	} {
		r := &runbook{facts: &facts{State: State{Case: &verdict.Case{}}}}
		r.Folder = &Folder{Path: "incident-1"}
		r.Case.Asked.Survey = c.survey
		r.Nodes = c.nodes
		r.Out = func(name string) string { return name }
		r.Again = OnPaths("disk")
		if got := r.lowerStart(&finding.Finding{At: finding.Location{Broker: "1"}}).Command; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
