package repair

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir/extent"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// One of a log's two checkpoints can show a deletion of records that the other lacks. If no input decides between them, each
// remedy can do harm, so the user chooses. The plan has the one that serves those records again, unless the user names the other.

// isWanted reports whether the user has named a kind of action that is planned only on request.
func (b *builder) isWanted(kind plan.Kind) bool {
	return slices.Contains(b.Only, string(kind)) || slices.Contains(b.Confirm, string(kind))
}

// keepsDeletion reports whether the user has decided that the log's undecided deletion has happened.
func (w *dirPlanner) keepsDeletion() bool {
	return w.extent.Undecided > 0 && !w.isUnchecked && w.isWanted(plan.KeepDeletion)
}

// holdBackEarlierEpochs keeps a first entry that may be the last sign of a deletion, whichever action writes the file.
func (w *dirPlanner) holdBackEarlierEpochs() {
	switch x := w.extent; {
	case x.IsEntryUndecided():
		w.earlierEpochs = w.lineage.TruncateFromEnd(x.Undecided)
		w.lineage = w.lineage.TruncateFromStart(x.Undecided)
	case x.Loaded < x.EpochsFrom() && x.EpochsFrom() < x.End && !x.HasRemotePart():
		w.lineage = w.lineage.TruncateFromStart(x.EpochsFrom())
	}
}

// awaitsDecision reports whether a finding stays for as long as the first entry is undecided.
func (w *dirPlanner) awaitsDecision(x *locatedFinding) bool {
	isOfFirstEntry := x.Code == finding.EpochStartWrong || x.Code == finding.EpochRangeMissing
	return isOfFirstEntry && w.extent.IsEntryUndecided() && !w.keepsDeletion()
}

// decideFirstEntry plans the remedy for an undecided first entry. The line that keeps the deletion comes from chooseLogStart.
func (w *dirPlanner) decideFirstEntry() {
	if len(w.earlierEpochs) == 0 {
		return
	}
	isOpen := func(x *locatedFinding) bool { return !x.answered && x.Severity > finding.Note }
	list := lists.Filter(w.findingsIn(w.dir, append(slices.Clip(epochCodes), finding.LogStartFileMalformed)...), isOpen)
	earlier := w.actionEditing("leader-epoch-checkpoint")
	if w.keepsDeletion() || (len(list) == 0 && earlier == nil) {
		return
	}
	if !w.dir.LogDir.LogStarts.IsWellFormed() { // otherwise a new file would have the same lines
		list = lists.Without(list, func(x *locatedFinding) bool { return x.Code == finding.LogStartFileMalformed })
	}
	if earlier != nil { // two actions cannot give one file different contents
		dismiss(list)
		w.Plan.Left = append(w.Plan.Left, plan.Left{Code: string(finding.LogStartFileMalformed), Partition: w.p.Name, Root: new(w.t.Index),
			Why:  "no input shows whether a client had deleted " + words.Offsets(w.extent.Loaded, w.extent.Undecided),
			Next: "Run the repair again after this one. It then offers both remedies."})
		return
	}
	w.lineage = epoch.Load(slices.Concat(w.earlierEpochs, w.lineage)).TruncateFromEnd(w.end + 1)
	a := plan.Action{Kind: plan.RewriteEpochs, Edits: []plan.Edit{assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)}}
	w.leaveToUser(&a, w.extent.Loaded)
	w.add(a, list, describeEpochs(w.lineage), a.Caution)
}

// leaveToUser makes an action that undoes an undecided deletion wait for its confirmation, and name the other remedy.
func (w *dirPlanner) leaveToUser(a *plan.Action, from int64) {
	to := min(w.extent.Undecided, w.end)
	a.Confirm = true
	a.Effects = []plan.Effect{{Kind: plan.RecordsReturn, Dir: assemble.DirName(w.dir), From: from, To: to}}
	if !w.isWanted(a.Kind) {
		a.Caution = "if a client had deleted " + words.Offsets(from, to) + ", choose " + string(plan.KeepDeletion) + " instead"
	}
}

// cutEpochsAtLine keeps a deletion that only log-start-offset-checkpoint shows.
func (w *dirPlanner) cutEpochsAtLine(repairs []*locatedFinding) {
	line := w.extent.Undecided
	w.lineage = w.lineage.TruncateFromStart(line)
	w.startAt(line)
	a := plan.Action{Kind: plan.KeepDeletion, Confirm: true, Edits: []plan.Edit{assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)}}
	w.add(a, repairs, "leader-epoch-checkpoint with "+describeEpochs(w.lineage))
}

// keepPendingDeletion writes the line of a deletion that a crash has kept the broker from checkpointing. A log whose lost line
// an earlier repair has left undecided can look the same.
func (w *dirPlanner) keepPendingDeletion() {
	x := w.extent
	isPending := x.Effect == extent.InDoubt && !x.IsLineLost && !x.IsLineWrong()
	isInLog := !x.HasRemotePart() && x.Latest.Offset <= w.end
	if !isPending || !isInLog || !w.isWanted(plan.KeepDeletion) {
		return
	}
	w.startAt(x.Latest.Offset)
	a := plan.Action{Kind: plan.KeepDeletion, Confirm: true}
	w.setLine(&a, plan.LogStarts, x.Latest.Offset)
	w.add(a, nil, fmt.Sprintf("the start %d of %s to %s", x.Latest.Offset, w.p.Name, plan.LogStarts))
}
