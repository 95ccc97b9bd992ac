package runbook

import (
	"slices"
	"strings"

	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/narrate"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// save adds a step that exports the records that a start would delete and no repair would restore.
func (r *runbook) save() (ends bool) {
	holders := r.restart.Unsaved
	if hasCommitted(OpenTransactions(r.Applied)) {
		holders = verdict.Union(holders, r.restart.Stopped...)
		if hasCommitted(OpenTransactions(slices.DeleteFunc(slices.Clone(r.Applied), func(p Planned) bool { return p.Plan.Saved != r.Saved }))) {
			r.Saved = "" // that export was made before the plan proved the commits
		}
	}
	// Damage can hide a crash. An export from before its repair lacks the records that the extension will truncate.
	if len(holders) > 0 && r.Planned == nil && r.needsExtension() && slices.ContainsFunc(r.Applied, func(p Planned) bool { return p.Plan.Saved == r.Saved }) {
		r.Saved = ""
	}
	if r.SavedInPart && len(holders) > 0 {
		r.add(steps.Manual, "keep copies", holders, "The export lacks some lost records, which a start deletes. Keep copies of the log directories of %s.", narrate.Brokers(holders))
	}
	if len(r.Uncollected) > 0 && r.collectRecords(nil) {
		return r.runAgain()
	}
	if r.export = r.Saved; r.Saved != "" || len(holders) == 0 || r.electsBest() { // electBest has its own export, since its leaders lack different records
		return false
	}
	if r.Case.Extension.LacksTails() { // the ends of the logs are needed to know what remains to be saved after the extension
		return false
	}
	if r.collectRecords(holders) {
		return r.runAgain()
	}
	r.export = r.Out(lostFile)
	s := r.add(steps.Save, "save the lost records", holders, "Save the lost records from %s.", narrate.Brokers(holders))
	s.Command, s.Continues = r.Again("export", "--lost", "--out", r.export), true
	return false
}

// collectRecords adds a step that collects the records which the bundles of the holders lack, and reports whether any
// do.
func (r *runbook) collectRecords(holders []incident.BrokerRef) bool {
	lacking := slices.DeleteFunc(slices.Clone(holders), func(b incident.BrokerRef) bool { return !slices.Contains(r.WithoutRecords, b.Name) })
	for _, name := range r.Uncollected {
		lacking = verdict.Union(lacking, verdict.BrokerNamed(name)...)
	}
	if len(lacking) > 0 {
		r.addCollection(lacking, len(r.Uncollected) > 0)
	}
	return len(lacking) > 0
}

// addCollection adds the step that collects bundles with records. mayRepeat is set if the bundles may have some already.
func (r *runbook) addCollection(brokers []incident.BrokerRef, mayRepeat bool) {
	s := r.add(steps.AddInput, "collect the lost records", brokers, "On %s, collect the lost records, which the bundles lack. LOGDIR... are all log directories of the broker, and NEW is a new name for its bundle. Remove its old bundle from the folder, and put the new one there.%s",
		narrate.Brokers(brokers), words.If(mayRepeat, " If you have done that already, add a larger --tail.", ""))
	s.Command, s.OnBroker = "kafsck collect LOGDIR... "+words.If(r.QuickBundles, "--quick ", "")+"--with-records --out NEW.kafsck", true
}

// exports returns the files to restore, newest first. A new export replaces an older one, unless a plan has truncated
// records in between.
func (r *runbook) exports() (files []string) {
	if r.export != "" {
		files = []string{r.export}
	}
	for _, p := range slices.Backward(r.Applied) {
		if p.NeedsItsExport() && !slices.Contains(files, p.Plan.Saved) {
			files = append(files, p.Plan.Saved)
		}
	}
	return files
}

// NeedsItsExport reports whether the plan truncates records that only the export made before it has.
func (p Planned) NeedsItsExport() bool {
	return p.Plan.Saved != "" && slices.ContainsFunc(p.Plan.Actions, func(a repair.Action) bool { return a.Kind == repair.Truncate })
}

// restore adds the steps that produce the saved records again.
func (r *runbook) restore() {
	for _, file := range r.exports() {
		r.list = append(r.list, restoreSteps(file)...)
		r.resetAfterRestore(file)
	}
}

func restoreCommand(file string) string {
	if strings.HasPrefix(file, "-") {
		file = "./" + file
	}
	return visible.Command("kafsck-restore", file, "--bootstrap-server", kafkacmd.Broker)
}

// restoreSteps returns the steps that send an export to the cluster.
func restoreSteps(file string) (list steps.List) {
	addTo(&list, steps.Restore, "restore the records", nil, "Check what would be sent to the cluster. HOST:9092 is any broker.").Command = restoreCommand(file)
	addTo(&list, steps.Restore, "restore the records", nil, "Send the saved records again. They get new offsets.").
		Command = restoreCommand(file) + " --execute"
	return list
}
