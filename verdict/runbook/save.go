package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// save adds a step that exports the records that a start would delete and no repair would restore. If the folder
// keeps them, it leaves that to saveAfterStart.
func (r *runbook) save() (ends bool) {
	if r.saveKept() {
		return false
	}
	r.exportsLater = r.awaitsExport()
	holders, records := r.unsaved()
	if r.SavedInPart && len(r.restart.Unsaved) > 0 && !r.Folder.isOnDisk() {
		r.add(steps.Manual, "keep copies", r.restart.Unsaved, "The export lacks some lost records, which a start deletes. Keep copies of the log directories of %s.", narrate.Brokers(r.restart.Unsaved))
	}
	if len(r.Uncollected) > 0 && r.collectRecords(nil) {
		return true
	}
	if len(holders) == 0 && r.needsDescription() {
		r.addDescription()
	}
	// electBest has its own export, since its leaders lack different records. The ends of the logs are needed to know
	// what remains to be saved after an extension.
	if len(holders) == 0 || r.electsBest() || r.Case.Extension.LacksTails() {
		return false
	}
	// The verdict on all partitions, which a start needs anyway, leads to the folder.
	if r.Unfiltered != "" && len(r.toStart) > 0 && !r.needsPlan() {
		return false
	}
	if r.collectRecords(holders) {
		return true
	}
	if r.mayExportLater() {
		r.exportsLater = true
		return false
	}
	if r.endOnFutileExport(holders) {
		return true
	}
	lacks := ""
	if len(r.Exports) > 0 && records > 0 {
		lacks = words.Count(records, "lost record is", "lost records are") + " not in " + words.Few(exportFiles(r.Exports), examples) + ". "
	}
	s := r.addExport(holders, lacks+"Save the lost records from "+narrate.Brokers(holders)+".")
	if r.Case.Gone.Recoverable.Ranges == 0 && r.savesOnlyHanging() {
		s.Title = "save the records whose commit marker is lost"
		s.Text = "Save the records whose commit marker is lost, from " + narrate.Brokers(holders) + "."
	}
	return false
}

func (r *runbook) addExport(holders []model.BrokerRef, text string) *steps.Step {
	r.newExport = r.Out(lostFile)
	s := r.add(steps.Save, saveTitle, holders, "%s", text)
	r.runs(s, task.Export, "--lost", "--out", r.newExport)
	s.Continues = true
	// After the restore, the losses of the export count as known, and nothing would ask for the logs.
	if len(r.toStart)+len(r.Exports) == 0 && r.lacksServerLogs() {
		s.Instead = []steps.Alternative{{Text: "If you have the brokers' server logs, add their folder first. Only they count what was truncated:",
			Command: r.Again("", "--server-log", "LOGS"), Task: new(task.ServerLogs)}}
	}
	return s
}

func exportFiles(list []verdict.Export) (files []string) {
	for _, x := range list {
		files = append(files, x.File)
	}
	return files
}

// exports returns the exports that have to be restored, newest first. It leaves out one whose records newer ones have,
// and one whose missing records were given up.
func (r *runbook) exports() (list []verdict.Export) {
	newer := verdict.Saved{}
	for _, x := range slices.Backward(r.progress().Exports) {
		if wanted, isReduced := r.wantedTopics(x); x.NeedsNoRestore || (isReduced && len(wanted) == 0) {
			continue
		}
		addsWork := !newer.Has(x.Records) || r.isOnlyDescription(x)
		if x.Records == nil || x.Restored || addsWork {
			list = append(list, x)
		}
		newer.Merge(x.Records)
	}
	return list
}

// restores reports whether a later step sends lost records to the cluster.
func (r *runbook) restores() bool {
	return r.exportsLater || slices.ContainsFunc(r.exports(), func(x verdict.Export) bool { return !x.Restored && !x.Removed })
}

// NeedsItsExport reports whether the plan truncates records that only the export made before it has.
func (p Planned) NeedsItsExport() bool {
	return p.Plan.Saved != "" && slices.ContainsFunc(p.Plan.Actions, func(a plan.Action) bool { return a.Kind == plan.Truncate })
}
