package repair

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// epochCodes are the findings that a new leader-epoch-checkpoint repairs.
var epochCodes = check.CodesWith(check.EpochFile)

// rewriteEpochs regenerates leader-epoch-checkpoint if it has a finding and Kafka would load different epochs.
func (w *dirPlanner) rewriteEpochs() {
	list := slices.DeleteFunc(w.findingsIn(w.dir, epochCodes...), func(x *locatedFinding) bool { return x.answered || w.awaitsDecision(x) })
	if len(list) == 0 {
		return
	}
	if a := w.actionEditing("leader-epoch-checkpoint"); a != nil && !w.repairsEpochsApart(a) {
		a.Warning = w.epochs.Warning
		a.Effects = append(a.Effects, w.returnsFromRemote()...)
		a.Why += "; it also repairs this: " + worstSummary(list)
		answer(a, list...)
		return
	}
	if !w.epochs.Changed && !w.extent.HasUncutEpochs() {
		return
	}
	if w.keepsDeletion() && slices.Equal(w.lineage.TruncateFromEnd(w.end), w.epochs.Old.Loaded) { // the file was right
		dismiss(list)
		return
	}
	if slices.ContainsFunc(w.p.Findings, func(f finding.Finding) bool { return f.Code == finding.ZooKeeperOlder }) {
		refuse(list, "ZooKeeper's data is older than the logs, so the broker would drop the later epochs again; correct that first (zookeeper-older)")
		return
	}
	w.addEpochFile(list)
	w.dismissStaleMetadata()
}

// addEpochFile adds the action that writes the regenerated file.
func (w *dirPlanner) addEpochFile(repairs []*locatedFinding, reasons ...string) {
	a := plan.Action{Kind: plan.RewriteEpochs, Warning: w.epochs.Warning, Caution: describeUndetermined(w.epochs), Effects: w.returnsFromRemote(),
		Edits: []plan.Edit{assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)}}
	w.add(a, repairs, describeEpochs(w.lineage), append(reasons, describeSources(w.epochs), a.Caution)...)
}

// returnsFromRemote states what the new file does to a tiered log whose old one a deletion may have cut. Kafka serves a
// remote record only if it knows its epoch, so the old file was the last thing that hid those records.
func (w *dirPlanner) returnsFromRemote() []plan.Effect {
	if !w.extent.Remote.IsPossible() || len(w.log.Checkpoint) == 0 || len(w.lineage) == 0 {
		return nil
	}
	from := w.lineage[0].StartOffset
	to := w.log.Checkpoint[0].StartOffset
	if to <= from || to == w.extent.Local { // a file that was rebuilt from the local batches begins there
		return nil
	}
	return []plan.Effect{{Kind: plan.RecordsReturn, Dir: assemble.DirName(w.dir), From: from, To: min(to, w.end)}}
}

// repairsEpochsApart reports whether the file gets an action of its own, although an action on the log writes it too.
// That is worthwhile if the other action may have to wait, and does not affect the file's content.
func (w *dirPlanner) repairsEpochsApart(onLog *plan.Action) bool {
	end := w.log.LogEndOffset
	isSame := slices.Equal(w.lineage, w.epochs.Cache()) || slices.Equal(w.lineage, w.epochs.Cache().TruncateFromEnd(end))
	mayWait := (w.MissingFiles || onLog.Confirm) && !w.enablesTruncation(onLog)
	return w.epochs.Changed && isSame && mayWait
}

// enablesTruncation reports whether a new file alone would let the broker start, and cut the log at the damage that an action repairs.
func (w *dirPlanner) enablesTruncation(onLog *plan.Action) bool {
	lacksLogDir := w.t.Partition != nil // nothing shows which segments the start reads
	mayBeRead := func(a anomaly.Anomaly) bool { return lacksLogDir || a.Segment >= 0 && w.startReads(a.Segment) }
	return w.epochs.Old.Malformed != nil && len(onLog.Loses) > 0 && slices.ContainsFunc(w.damage(), mayBeRead)
}

// hasDamagedSegments reports whether a segment has bytes that are no intact batch, other than at the end of the log.
func (w *dirPlanner) hasDamagedSegments() bool {
	return slices.ContainsFunc(w.damage(), func(a anomaly.Anomaly) bool {
		isTail := a.Kind == anomaly.TornTail || a.Kind == anomaly.ZeroTail
		return !replica.IsGap(a) && (!isTail || a.Segment+1 < len(w.log.Segments))
	})
}

// leaveSegments says why the faults of the segments are not repaired along with leader-epoch-checkpoint.
func (w *dirPlanner) leaveSegments() {
	for _, x := range w.findingsByDir[w.dir] {
		if check.NeedsSegmentChange(x.Code) {
			x.refusal = x.Summary + "; only the checkpoint was named, so the segments stay as they are"
		}
	}
}

// writeAbsentEpochs writes a missing leader-epoch-checkpoint that no finding reports, because it may just not have been
// copied. isRepaired is set if the directory has other actions, whose result must be complete.
func (w *dirPlanner) writeAbsentEpochs(isRepaired bool) {
	// An empty file is only a note if the start rebuilds it, but the other actions can change what that start reads.
	notes := lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool {
		return x.Code == finding.EpochFileMissing && x.Severity == finding.Note && !x.answered
	})
	isWritable := w.epochsRefused == nil && !w.edited("leader-epoch-checkpoint")
	if isRepaired && isWritable && len(notes) > 0 {
		w.addEpochFile(notes)
	}
	isAbsent := w.dir.EpochsFile == nil && !w.edited("leader-epoch-checkpoint") && len(w.lineage) > 0
	isReported := slices.ContainsFunc(w.findingsByDir[w.dir], func(x *locatedFinding) bool {
		return x.Code == finding.EpochFileMissing || x.Code == finding.EpochFileLacksRemote
	})
	isWanted := w.copy.State.Served() && (w.MissingFiles || w.All || isRepaired)
	if isAbsent && !isReported && isWanted {
		if w.epochsRefused != nil {
			w.reportAbsentEpochs()
			return
		}
		w.addEpochFile(nil, "leader-epoch-checkpoint is absent")
	}
}

// refuseEpochs says why the findings of a tiered log stay, if no input has the epochs of its remote part.
func (w *dirPlanner) refuseEpochs() {
	const waits = "leader-epoch-checkpoint has to be repaired first"
	refuse(lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool { return check.Planned(x.Finding) }), waits)
	for _, x := range w.findingsIn(w.dir, epochCodes...) {
		x.refusal = w.epochsRefused.Why
		if x.Code == finding.EpochFileMissing && x.Severity == finding.Note {
			w.reportAbsentEpochs()
		}
	}
	if x := w.extensions[w.p]; x != nil && x.Replica(w.copy) != nil {
		x.Replica(w.copy).Obstacle = waits
		w.noteUnextended(w.p, w.copy.Broker.ID, waits)
	}
}

// reportAbsentEpochs lists a file as not repaired that is wanted, although no finding above a note asks for it.
func (w *dirPlanner) reportAbsentEpochs() {
	w.Plan.Left = append(w.Plan.Left, plan.Left{Code: string(finding.EpochFileLacksRemote), Partition: w.p.Name, Root: new(w.t.Index),
		File: w.path("leader-epoch-checkpoint"), Why: w.epochsRefused.Why, Next: w.epochsRefused.Advice})
}

// dismissStaleMetadata drops the finding that the metadata are older than the logs, if only the replaced file had a
// later epoch.
func (w *dirPlanner) dismissStaleMetadata() {
	last := w.p.Metadata.Last()
	if last == nil || last.Uncertain || w.lineage.Latest() > last.LeaderEpoch {
		return
	}
	if !slices.ContainsFunc(w.p.ReadableLive(), func(c *model.Copy) bool { return c != w.copy && c.Log.LatestEpoch() > last.LeaderEpoch }) {
		dismiss(lists.Filter(w.findingsByName[w.p.Name], func(x *locatedFinding) bool { return x.Code == finding.MetadataStale && x.At.TopicID == w.p.TopicID }))
	}
}

func describeEpochs(c epoch.Cache) string {
	return words.Count(len(c), "entry", "entries") + words.Prefixed(": ", formatEpochs(c))
}

var sourceNames = map[epochfile.Source]string{epochfile.Headers: "the batch headers", epochfile.File: "the old file", epochfile.Metadata: "the cluster metadata",
	epochfile.Remote: "the epochs of the remote segments"}

// describeSources names the sources that have given an entry to the new file.
func describeSources(p *epochfile.EpochPlan) string {
	var names []string
	for _, e := range p.Entries {
		if e.Source == epochfile.Sibling {
			names = append(names, "the replica on broker "+e.Broker.Name)
		} else {
			names = append(names, sourceNames[e.Source])
		}
	}
	slices.Sort(names)
	return words.Prefixed("the new file comes from ", words.List(slices.Compact(names)))
}

// describeUndetermined names the offsets whose epoch no source has shown.
func describeUndetermined(p *epochfile.EpochPlan) string {
	var ranges []string
	for _, s := range p.Undetermined {
		ranges = append(ranges, words.Offsets(s.From, s.To))
	}
	if len(ranges) == 0 {
		return ""
	}
	return "the new file may be incomplete: no batch is left at " + words.Few(ranges, 4) + ", so the epochs there are unknown without another replica's checkpoint; kafsck repair plan on all brokers uses those"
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
