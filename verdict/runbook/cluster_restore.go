package runbook

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/receipt"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// This file has the export and the restore for one broker beside the running cluster.

// withoutSafetyCopies marks the exports that a later one replaces. Until the broker is in sync, they keep the records. Then they no
// longer count, so that the steps export those again.
func withoutSafetyCopies(exports []verdict.Export, a *verdict.Asked) []verdict.Export {
	exports = slices.Clone(exports)
	for x := range lists.Pointers(exports) {
		if !slices.ContainsFunc(a.SafetyCopies, func(c verdict.SafetyCopy) bool { return c.File == x.File && len(c.OnlyHere) == 0 }) {
			continue
		}
		x.NeedsNoRestore = true
		if a.IsLocked && !isCatchingUp(a) {
			*x = verdict.Export{File: x.File, Records: verdict.Saved{}, NeedsNoRestore: true}
		}
	}
	return exports
}

// isCatchingUp reports whether waiting brings some replica in sync.
func isCatchingUp(a *verdict.Asked) bool { return len(a.With(model.AskedCatchingUp)) > len(a.Stuck()) }

// exportsNow reports whether lost records are unsaved, and a later export would be no better, or too late.
func (r *facts) exportsNow() bool {
	return r.hasUnsaved() && (!isCatchingUp(&r.Case.Asked) || r.hasOnlyCopies())
}

func (r *runbook) exportLost() {
	holders, _ := r.unsaved()
	if len(r.futileExports()) >= maxFutileExports {
		r.add(steps.Manual, "decide on the unsaved records", holders, "Further exports add none of the lost records of %s. %s Keep a copy of this disk, and run kafsck recover, which reads the other replicas too.",
			words.Few(r.unsavedPartitions(), examples), r.whyNotExported())
		return
	}
	s := r.add(steps.Save, saveTitle, holders, "Save the records that only %s has.", narrate.Brokers(holders))
	if r.Case.Asked.IsLocked && len(r.Case.Asked.SafetyCopies) > 0 {
		s.Text = "Export the lost records again. The replicas are in sync now, so this export can be compared with the leaders' logs."
	}
	s.Command = r.goOn("export", "--lost", "--out", r.Out(lostFile))
	s.Continues = true
}

// restoreAndCheck sends the exports. Their receipts then account for those records in the kept ends.
func (r *runbook) restoreAndCheck() {
	r.restore()
	s := r.add(steps.Inspect, "check the start", nil, "See whether anything is left to do.")
	switch safety := r.Case.Asked.SafetyCopies; {
	case r.hasUnsaved():
		s.Text = "A file of kafsck prestart or a backup has the lost records. Get the steps that export them, and send them again."
	case len(safety) > 0 && !r.restores():
		s.Text = "Get the steps that export the lost records again, and send them. " + safety[0].File + " is only the safety copy, because it was made without the leaders' logs."
	}
	s.Command = r.afterStartCommand()
}

// afterStartCommand returns the verdict on the running broker.
func (r *runbook) afterStartCommand() string {
	var receipts []string
	for _, x := range r.exports() {
		receipts = append(receipts, receipt.Beside(x.File))
	}
	return OnPaths(r.ownDirs()...)("", append(r.laterFlags(true, receipts...), r.progressFlags()...)...)
}

// finishRestores adds the steps for what the receipts have left, and reports whether there are any.
func (r *runbook) finishRestores() bool {
	a := &r.Case.Asked
	var unproved, skipping lists.Groups[string, string]
	for _, x := range a.WithUnproved() {
		unproved.Add(x.Unfinished.Export, parse.Topic(x.Name))
	}
	for export, topics := range unproved.All {
		r.decideUnproved(export, lists.Distinct(topics))
	}
	for _, x := range a.WithSkippingGroups() {
		for _, group := range x.Unfinished.Groups {
			skipping.Add(x.Unfinished.Export, group)
		}
	}
	for export, groups := range skipping.All {
		s := r.add(steps.ResetGroups, "reset the groups", nil, "Stop the consumers of %s, and reset them so that no record is skipped. To decline a reset, add --no-reset GROUP.",
			words.Few(lists.Distinct(groups), examples))
		s.Command = restoreCommand(export) + " --execute --reset-groups"
		s.Task = &task.Restore{Path: export, Flags: []string{"--reset-groups"}}
	}
	if len(a.WithUnproved())+len(a.WithSkippingGroups()) == 0 {
		return false
	}
	r.list = append(r.list, GoOn(r.goOn("")))
	return true
}

func (r *runbook) decideUnproved(export string, topics []string) {
	with := func(text, flag string) steps.Alternative {
		return steps.Alternative{Text: text, Command: restoreCommand(export) + " --execute " + visible.Command(repeated(flag, topics)...)}
	}
	s := r.add(steps.Manual, "decide on the unproved records", nil, "Ask the owners of %s whether those transactions were committed. With the disks of all nodes, kafsck recover may prove that.",
		words.Few(topics, examples))
	s.Question = true
	s.Instead = []steps.Alternative{with("If they were, send the records:", "--send"), with("If not, leave them in the export:", "--give-up")}
}
