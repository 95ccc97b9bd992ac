package runbook

import (
	"path/filepath"
	"strings"
	"testing"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
	"kafsck/verdict/starts"
)

func emptyRunbook() *runbook {
	c := &verdict.Case{Closing: new(verdict.Closing)}
	return newRunbook(State{Case: c, Commands: Commands{Again: OnPaths("f"), Out: filepath.Clean}})
}

func TestARepeatedPlanEndsTheList(t *testing.T) {
	plan := func(partition string) Planned {
		return Planned{File: "plan.json", Plan: &plan.Plan{Roots: []plan.Root{{}}, Actions: []plan.Action{{Kind: plan.Extend, Partition: partition}}}}
	}
	for partition, repeats := range map[string]bool{"t-0": true, "t-1": false} {
		r := emptyRunbook()
		r.Attempts = attempts.List{RepairAttempt(plan("t-0").Plan)}
		r.Planned = new(plan(partition))
		r.applyPlanned()
		if r.list.Has(steps.Manual) != repeats || r.list.Has(steps.Repair) == repeats {
			t.Errorf("%s: %v", partition, r.list)
		}
	}
}

func TestAFutileExportEndsTheList(t *testing.T) {
	export := func(to int64) verdict.Export {
		x := verdict.Export{Records: verdict.Saved{}}
		x.Records.Of("t-0", "").Add(0, 0, to)
		return x
	}
	for to, isFutile := range map[int64]bool{5: true, 6: false} {
		r := emptyRunbook()
		r.Verb = "export"
		r.restart.ToSave = []model.RecordRange{{Partition: "t-0", To: 9, Holders: verdict.BrokerRefs(1)}}
		r.Exports = []verdict.Export{export(5), export(to)}
		r.Attempts = attempts.List{ExportAttempt(r.Exports[:1]), ExportAttempt(r.Exports)}
		if r.save() != isFutile || r.list.Has(steps.Save) == isFutile {
			t.Errorf("up to %d: %v", to, r.list)
		}
	}
}

func TestNoCopyIsAskedForAfterTheStart(t *testing.T) {
	leftover := &finding.Finding{Code: finding.LeftoverDirectory, Next: "Copy it.", At: finding.Location{Broker: "1", File: "d/t-0." + strings.Repeat("a", 32) + "-delete"}}
	leftover.Severity = finding.Damage
	for folder, count := range map[string]int{"": 2, "f": 1} {
		r := emptyRunbook()
		r.Folder.Path = folder
		r.toStart = verdict.BrokerRefs(1)
		r.route = starts.AllDisks
		r.restart.Unrepaired = []finding.Finding{*leftover}
		r.restart.UnrepairedCount = 1
		r.correctBeforeStart()
		r.addStart(r.toStart, "Start it.")
		r.correctByHand()
		if len(r.list) != count || r.list[count-1].Kind != steps.Start {
			t.Errorf("folder %q: %v", folder, r.list)
		}
	}
}

func TestABrokerIsNotStoppedAgainForARepairThatAPlanHasRefused(t *testing.T) {
	stop := attempts.Stop(2)
	for name, c := range map[string]struct {
		earlier attempts.List
		want    steps.Kind
	}{
		"it started again before any plan":  {attempts.List{stop}, steps.Stop},
		"the plan had no repair for it":     {attempts.List{stop, attempts.RefusedRepair(2), attempts.NewEvidence}, steps.Manual},
		"a plan had no repair for another":  {attempts.List{stop, attempts.Stop(1), attempts.RefusedRepair(1)}, steps.Stop},
		"it has already been stopped twice": {attempts.List{stop, stop}, steps.Manual},
	} {
		r := emptyRunbook()
		r.restart.Damaged = verdict.BrokerRefs(2)
		r.restart.Forked = r.restart.Damaged
		r.Attempts = c.earlier
		r.repairRunning()
		if got := r.list[0].Kind; got != c.want {
			t.Errorf("%s: the first step is %s, want %s", name, got, c.want)
		}
	}
}

func TestFutileExportsEndTheListBesideTheCluster(t *testing.T) {
	for exports, want := range map[int]steps.Kind{maxFutileExports - 1: steps.Save, maxFutileExports: steps.Manual} {
		r := emptyRunbook()
		r.restart.ToSave = []model.RecordRange{{Partition: "t-0", To: 5, Records: 5, Holders: verdict.BrokerRefs(1)}}
		r.Exports = make([]verdict.Export, exports)
		r.exportLost()
		if len(r.list) != 1 || r.list[0].Kind != want {
			t.Errorf("after %d exports: %v", exports, r.list)
		}
	}
}
