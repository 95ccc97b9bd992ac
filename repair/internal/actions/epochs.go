package actions

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/check"
	"kafsck/epoch"
	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
)

// epochCodes are the findings that a new leader-epoch-checkpoint repairs.
var epochCodes = check.CodesWith(check.EpochFile)

// rewriteEpochs regenerates leader-epoch-checkpoint if it has a finding and Kafka would load different epochs.
func (w *dirPlanner) rewriteEpochs() {
	list := slices.DeleteFunc(w.findingsIn(w.dir, epochCodes...), func(x *locatedFinding) bool { return x.answered })
	if len(list) == 0 {
		return
	}
	if a := w.actionEditing("leader-epoch-checkpoint"); a != nil && (!a.Confirm || !w.epochs.Changed || !slices.Equal(w.lineage, w.epochs.Cache().TruncateFromEnd(w.log.LogEndOffset))) {
		// The action on the log writes it. A separate action is only worthwhile if that one needs confirmation and the
		// file is the same without it.
		a.Why += "; it also repairs this: " + worstSummary(list)
		answer(a, list...)
		return
	}
	if !w.epochs.Changed {
		return
	}
	if slices.ContainsFunc(w.p.Findings, func(f finding.Finding) bool { return f.Code == finding.ZooKeeperOlder }) {
		for _, x := range list {
			x.refusal = "ZooKeeper's data is older than the logs, so the broker would drop the later epochs again; correct that first (zookeeper-older)"
		}
		return
	}
	sources := map[epochfile.Source]bool{}
	for _, e := range w.epochs.Entries {
		sources[e.Source] = true
	}
	var from []string
	for _, s := range []epochfile.Source{epochfile.Headers, epochfile.File, epochfile.Sibling, epochfile.Metadata} {
		if sources[s] {
			from = append(from, map[epochfile.Source]string{epochfile.Headers: "the headers of all batches", epochfile.File: "the old file (for offsets that no longer have batches)", epochfile.Sibling: "other replicas (up to the last batch they have in common)", epochfile.Metadata: "the cluster metadata"}[s])
		}
	}
	a := plan.Action{
		Kind:  plan.RewriteEpochs,
		Does:  fmt.Sprintf("leader-epoch-checkpoint with %s: %s", words.Count(len(w.lineage), "entry", "entries"), formatEpochs(w.lineage)),
		Why:   fmt.Sprintf("%s; the new file comes from %s (kafsck repair epochs shows each line)", worstSummary(list), strings.Join(from, ", ")),
		Undo:  undoWrite(w.dir.EpochsFile),
		Edits: []plan.Edit{assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)},
	}
	if len(from) == 0 {
		a.Does, a.Why = "an empty leader-epoch-checkpoint", worstSummary(list)+"; no batch of this log has a leader epoch, so the file should be empty"
	}

	w.addAction(w.t, w.dir, a, list)
}

// formatEpochs lists epochs with their start offsets, leaving out the middle of a long list.
func formatEpochs(c epoch.Cache) string {
	var out []string
	for _, e := range c {
		out = append(out, fmt.Sprintf("%d@%d", e.Epoch, e.StartOffset))
	}
	if len(out) > 6 {
		out = slices.Replace(out, 2, len(out)-3, "…")
	}
	return strings.Join(out, " ")
}
