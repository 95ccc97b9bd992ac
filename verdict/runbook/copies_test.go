package runbook_test

import (
	"slices"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/scenario"
	"kafsck/internal/steps"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

func TestAnExportEndsTheRequestForEarlierSegments(t *testing.T) {
	inc := scenario.Open(t, `
		create 1,2
		change isr=1
		stop 1 ; leader 2 isr=2
		replica 1 e0:12..20 ; hw 20 ; epochs 0:0 ; clean
		replica 2 e0:0..5 e1:5..30`, incident.Options{})
	p := scenario.Partition(t, inc)
	stepsAfter := func(exports ...verdict.Export) steps.List {
		c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
		c.Add(p)
		commands := runbook.Commands{Again: runbook.OnPaths("f")}
		commands.Folder = &runbook.Folder{Path: "f", KeepLimit: -1}
		commands.Exports = exports
		list := runbook.Steps(runbook.StateOf(inc, c, commands))
		return slices.DeleteFunc(list, func(s steps.Step) bool { return s.IsLater || s.Kind == steps.KeepStopped })
	}
	offersExport := func(s steps.Step) bool {
		return slices.ContainsFunc(s.Instead, func(a steps.Alternative) bool { return strings.HasPrefix(a.Command, "kafsck export --lost") })
	}
	if list := stepsAfter(); list.Has(steps.Start) || !offersExport(list[0]) {
		t.Errorf("the steps are %v, want a request that offers the export, and no start", list)
	}

	x := verdict.Export{File: "f/lost.jsonl", Records: verdict.Saved{}, NoCopy: verdict.Saved{}}
	x.Records.Of(p.Name, p.TopicID).Add(0, 12, 20)
	if list := stepsAfter(x); list.Has(steps.Start) {
		t.Errorf("the steps after an export that does not name the missing range are %v, want no start", list)
	}
	x.NoCopy.Of(p.Name, p.TopicID).Add(0, 5, 12)
	if list := stepsAfter(x); !list.Has(steps.Start) || !list[0].Optional || !offersExport(list[0]) {
		t.Errorf("the steps after the export are %v, want a last warning and the start", list)
	}
}

func TestRecordsThatWereAddedAfterAnExportNeedAnother(t *testing.T) {
	inc := scenario.Open(t, `
		create 1,2
		change isr=1
		stop 1 ; leader 2 isr=2
		replica 1 e0:0..20 ; hw 20 ; epochs 0:0 ; clean
		replica 2 e0:0..5 e1:5..30`, incident.Options{})
	p := scenario.Partition(t, inc)
	c := verdict.Open(verdict.InputsOf(inc), verdict.Question{FailOn: finding.Warning})
	c.Add(p)
	x := verdict.Export{File: "lost.jsonl", Records: verdict.Saved{}, NoCopy: verdict.Saved{}}
	x.Records.Of(p.Name, p.TopicID).Add(0, 12, 20)
	x.NoCopy.Of(p.Name, p.TopicID).Add(0, 5, 12)
	commands := runbook.Commands{Again: runbook.OnPaths("f")}
	commands.Exports = []verdict.Export{x}
	if list := runbook.Steps(runbook.StateOf(inc, c, commands)); !list.Has(steps.Save) {
		t.Errorf("the steps are %v, want an export of offsets 5–11, which the first one found in no copy", list)
	}
}
