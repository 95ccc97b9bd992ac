package runbook

import (
	"path/filepath"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/words"
)

// openFolder adds the step that makes the incident's folder, if records are in danger or the later steps have to remember
// something, and returns the steps that follow. Whoever gives the progress as flags needs the folder only for the records.
func (r *runbook) openFolder(later steps.List) (rest steps.List, ends bool) {
	unkept := r.unkept()
	byFlags := len(r.Exports)+len(PlanFiles(r.plans())) > 0
	// A list with a repair ends before the export of deleted topics and the closing check.
	isCutShort := later.Has(steps.Repair) && !r.waitsForEvidence()
	remembers := later.Has(steps.Save, steps.Close) || (isCutShort && (r.needsClosing() || len(r.deletedByUsers()) > 0))
	needsFolder := (remembers && !byFlags) || r.FolderExists
	switch {
	case len(unkept)+len(r.stoppedLeaders(later)) == 0 && !needsFolder:
	case r.NewFolder != "":
		r.addOpening(unkept)
		if !byFlags && !r.electsBest() && r.check() == nil {
			return r.stepsInNewFolder()
		}
	case len(unkept) > 0:
		var partitions []string
		for _, x := range unkept {
			partitions = append(partitions, x.Partition)
		}
		slices.Sort(partitions)
		r.add(steps.Keep, "keep copies", holdersOf(unkept), "Keep a copy of the files of %s on %s, because they have records that some replica lacks.", words.Few(slices.Compact(partitions), 3), narrate.Brokers(holdersOf(unkept)))
	}
	return later, false
}

func (r *runbook) addOpening(unkept []incident.RecordRange) {
	text := "Keep the evidence in a folder for this incident."
	if r.FolderExists {
		text = "Go on with the incident of this cluster that is still open."
	} else if len(unkept) > 0 {
		text = "Keep the evidence, and the records that some replica lacks, in a folder for this incident."
	}
	s := r.add(steps.Keep, "keep the evidence", holdersOf(unkept), "%s", text)
	s.Command = r.Again("", append([]string{"--keep", r.NewFolder}, Progress{Exports: r.Exports}.Flags()...)...)
	s.Continues = true
	if asks := r.inNewFolder(); !r.FolderExists && asks.askWhoRuns() {
		s.Asks = asks.list[0].Title
	}
}

// inNewFolder returns an empty runbook for the same inputs, once they are in the incident's folder.
func (r *runbook) inNewFolder() *runbook {
	s := r.State
	s.Case = new(*r.Case)
	s.Case.Closing = new(verdict.Closing)
	s.FolderExists = false
	s.Again = OnPaths(r.NewFolder)
	s.Out = func(name string) string { return filepath.Join(r.NewFolder, name) }
	s.Folder = &Folder{Path: r.NewFolder, Evidence: s.Out("evidence-1"), NextEvidence: s.Out("evidence-2"), Outside: len(r.Bundles) == 0, KeepLimit: -1}
	return &runbook{State: s, restart: r.restart, toStart: r.toStart}
}

// stepsInNewFolder returns the steps that the new folder will give, so that a list shows only one way through an incident.
func (r *runbook) stepsInNewFolder() (list steps.List, ends bool) {
	next := r.inNewFolder()
	next.Unsure = nil
	ends = next.run(order)
	if slices.ContainsFunc(next.unkept(), func(x incident.RecordRange) bool { return x.InBundle }) { // --keep cannot copy those
		ends = next.keepFirst() || ends
	}
	if r.FolderExists { // only that folder knows which names are free, and which steps have been taken
		for i := range next.list {
			next.list[i].Command = ""
			next.list[i].Instead = nil
		}
		return next.list, ends
	}
	return slices.DeleteFunc(next.list, func(s steps.Step) bool {
		return slices.ContainsFunc(r.list, func(listed steps.Step) bool { return listed.Kind == s.Kind && listed.Title == s.Title })
	}), ends
}

// leaveClosedFolder replaces the steps if the directories of a closed incident show a new fault. Its folder would keep
// neither records nor answers.
func (r *runbook) leaveClosedFolder() (ends bool) {
	f := r.Folder
	readsPresent := f != nil && f.Outside && len(f.ClosedOn) > 0
	if !readsPresent || !IsOpen(r.list) {
		return false
	}
	r.list = nil
	s := r.add(steps.Inspect, "begin a new incident", nil, "This incident is closed, and its folder takes nothing more. Get the steps for the present fault.")
	s.Command = OnPaths(f.ClosedOn...)("")
	s.Continues = true
	return true
}
