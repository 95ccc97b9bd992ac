package runbook

import (
	"testing"

	"kafsck/format/restorecall"
	"kafsck/incident/finding"
	"kafsck/verdict"
)

func TestALateStartThatOnlyTheClusterShowsIsLoweredWithTheCluster(t *testing.T) {
	for want, survey := range map[string]*restorecall.Survey{
		"kafsck repair plan --only fix-checkpoint-line --out plan.json disk": nil,
		"kafsck repair --confirm fix-checkpoint-line disk":                   {},
	} {
		r := &runbook{facts: &facts{State: State{Case: &verdict.Case{}}}}
		r.Folder = &Folder{Path: "incident-1"}
		r.Case.Asked.Survey = survey
		r.restart = &r.Case.Restart
		r.Out = func(name string) string { return name }
		r.Again = OnPaths("disk")
		r.chooseStart(&finding.Finding{Code: finding.LogStartsDiffer, At: finding.Location{Broker: "1", Partition: "t-0", From: 3, To: 5}})
		if got := r.list[0].Instead[0].Command; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
