package runbook

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/internal/steps"
	"kafsck/verdict"
)

func TestTheRestoreIsRepeatedUntilTheGroupsAreReset(t *testing.T) {
	for _, c := range []struct {
		export verdict.Export
		isDue  bool
	}{
		{verdict.Export{}, true},
		{verdict.Export{Restored: true}, false},
		{verdict.Export{Restored: true, HasReaders: true}, true},
		{verdict.Export{Restored: true, HasReaders: true, Reset: true}, false},
	} {
		r := &runbook{facts: &facts{State: State{Case: new(verdict.Case)}}}
		r.Again = func(verb string, _ ...string) string { return verb }
		c.export.File = "f/lost.jsonl"
		r.Progress = Progress{Folder: &Folder{Path: "f"}, Exports: []verdict.Export{c.export}}
		r.restore()
		if r.list.Has(steps.Restore) != c.isDue {
			t.Errorf("%+v: the steps are %v", c, r.list)
		}
	}
}

func TestATopicIsCreatedUntilTheEvidenceHasIt(t *testing.T) {
	scenario.Rules[bool]{
		{"The topic is deleted", "create 1 ; delete ; replica 1 e0:0..5", true},
		{"It has been created again", "create 1 ; delete ; create 1 ; replica 1 e0:0..5", false},
		{"No metadata show it", "replica 1 e0:0..5", true},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) bool {
		r := &runbook{facts: &facts{State: State{Case: new(verdict.Case), Metadata: verdict.MetadataOf(inc.Clusters)}}}
		r.Again = func(verb string, _ ...string) string { return verb }
		export := verdict.Export{File: "f/deleted", Removed: true, Topics: [][2]string{{inc.Refs()[0].Topic, "id"}}, Create: CreateSteps([]string{"create"})}
		r.Progress = Progress{Folder: &Folder{Path: "f"}, Exports: []verdict.Export{export}}
		r.restore()
		return r.list.Has(steps.CreateTopic)
	})
}
