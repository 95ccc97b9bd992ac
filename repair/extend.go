package repair

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
)

// crashCodes are the findings that only say that a replica is shorter than another, or than it was.
var crashCodes = []finding.Code{finding.ReplicaAheadOfLeader, finding.AckedRecordsOnlyOn, finding.Divergence, finding.ReplicaFarBehindOwnHW,
	finding.ActiveSegmentRemoved, finding.EpochStartsBeyondEnd, finding.HangingTransaction, finding.UncleanElectionEstimate, finding.ProducerBlocked}

// extendOrRepairLog plans the one action on the directory's .log files.
func (w *dirPlanner) extendOrRepairLog() {
	if w.patchFromLeader() {
		return
	}
	x := w.extensions[w.p]
	if x == nil || x.Replica(w.copy) == nil || !w.extend(x, x.Replica(w.copy)) {
		w.repairLog()
	}
}

// extend gives a replica what the others have, and reports whether there was anything to do.
func (w *dirPlanner) extend(x *tails.Extension, r *tails.Replica) bool {
	if w.isStartProved && w.start > x.End { // all that any replica has was deleted, and the start discards it
		return false
	}
	added := w.batches[w.p]
	// In a log that was cut short, whatever follows the last intact batch is a torn write, however it looks.
	wrongEnd := len(r.Gaps) == 0 && (w.log.LogEndOffset != x.End || r.Torn && x.CutShort())
	if r.Obstacle != "" || len(r.Takes)+len(added) == 0 && !wrongEnd {
		return false
	}
	edit, obstacle := logedit.Extend(w.Planner, w.p, x, r)
	if obstacle == "" && w.swapping() {
		obstacle = tails.Disordered
	}
	if r.Obstacle = obstacle; obstacle != "" {
		w.noteUnextended(w.p, w.copy.Broker.ID, string(obstacle))
		return false
	}
	a := &edit.Action
	before := w.lineage
	w.extended = true
	w.takesMarkers, w.restored, w.lacking = edit.Markers || len(added) > 0, edit.Restored, r.Gaps
	w.addNewBatches(edit, added)
	w.closeSegments(edit)
	w.addDerivedEdits(&edit.Result)
	w.lineage = w.withReadableEpochs(edit.Epochs(before))
	a.Edits = firstEditOfEachFile(slices.Insert(a.Edits, 0, assemble.WriteEpochs(assemble.DirName(w.dir), w.lineage)))
	w.raiseHighWatermark(a, min(x.HighWatermark, x.End))
	a.Effects = append(a.Effects, w.returnsWith(r.Takes)...)
	answer(a, w.repairedByExtension(edit, r)...) // they are effects of the crash, so none is named as the cause
	subject := describeExtension(a.Extended, added)
	if subject == "" {
		a.Kind, a.Extended, subject = plan.CutTail, nil, "removes the bytes after the last intact batch"
	}
	w.add(*a, nil, fmt.Sprintf("%s; the log ends at offset %d", subject, w.end), edit.Evidence...)
	return true
}

// firstEditOfEachFile drops the derived edits of files that the extension has already dealt with.
func firstEditOfEachFile(edits []plan.Edit) []plan.Edit {
	seen := map[string]bool{}
	return slices.DeleteFunc(edits, func(e plan.Edit) bool {
		again := seen[e.File]
		seen[e.File] = true
		return again
	})
}

// addNewBatches puts the markers and tombstones into a segment of their own.
func (w *dirPlanner) addNewBatches(edit *logedit.Extended, added []plan.NewBatch) {
	if len(added) == 0 {
		return
	}
	base, a := edit.End, &edit.Action
	edit.Segments = slices.DeleteFunc(edit.Segments, func(s logedit.Segment) bool { return s.Base == base })
	edit.Segments = append(edit.Segments, logedit.Segment{Base: base, Name: assemble.LogName(base)})
	a.AddEdits(plan.Edit{Op: plan.Generate, File: w.path(assemble.LogName(base)), Batches: added})
	edit.End += int64(len(added))
	edit.Generated, a.Extended.To = true, edit.End
}

// closeSegments adds, for each segment from the first change on, the files that Kafka writes when it closes a segment.
// These are complete indexes and a producer snapshot at the next segment's base offset. A start does not rebuild them
// below its recovery point.
func (w *dirPlanner) closeSegments(edit *logedit.Extended) {
	a := &edit.Action
	kept := lists.Without(edit.Segments, func(s logedit.Segment) bool { return s.Dropped })
	for i, s := range kept {
		last := i == len(kept)-1
		if !last && kept[i+1].Base < edit.Changed {
			continue
		}
		if !s.Changed {
			a.AddEdits(w.rebuiltIndexes(s.Base, w.emptySegment(s.Base) && !(last && edit.Generated))...)
			w.rebuilt[s.Base] = true
		}
		if !last {
			a.AddEdits(plan.Edit{Op: plan.Rebuild, File: snapshotName(w.dir, kept[i+1].Base)})
		}
	}
}

// raiseHighWatermark makes the committed records readable immediately, even if this replica leads alone.
func (w *dirPlanner) raiseHighWatermark(a *plan.Action, committed int64) {
	if f := w.t.Checkpoint(plan.HighWatermarks); f != nil && f.Malformed == nil {
		if at, _ := w.line(plan.HighWatermarks); at < committed {
			w.setLine(a, plan.HighWatermarks, committed)
		}
	}
}

// describeExtension says what an extension adds, or returns "" if it adds nothing.
func describeExtension(x *plan.Extended, added []plan.NewBatch) string {
	var parts words.Phrases
	if len(x.Sources) > 0 {
		parts.Addf("%s (%s) from %s", words.Offsets(x.From, x.To-int64(len(added))), words.Records(x.Records),
			assemble.Brokers(words.Each(x.Sources)))
	}
	if len(added) > 0 {
		parts.Add(words.If(added[0].Marker != nil, words.Quantity(len(added), "transaction marker"),
			words.Count(len(added), "tombstone for a transactional id", "tombstones for transactional ids")))
	}
	return words.Prefixed("adds ", strings.Join(parts, ", and "))
}

// repairedByExtension returns the findings of the directory that an extension repairs. Damage in older segments
// stays for a second plan.
func (w *dirPlanner) repairedByExtension(edit *logedit.Extended, r *tails.Replica) (list []*locatedFinding) {
	for _, x := range w.findingsByDir[w.dir] {
		switch {
		case w.awaitsDecision(x): // the first entry stays
		case slices.Contains(tailCodes, x.Code) || slices.Contains(epochCodes, x.Code):
			list = append(list, x)
		case indexAnomalies[x.Code] != "":
			// rebuildIndexes plans the indexes of the other segments, whether their findings are answered or not.
			x.answered = w.rebuilt[offsetOf(x.At.File)]
		case !slices.Contains(logCodes, x.Code):
		case x.At.From >= 0 && x.At.From < edit.RewrittenFrom:
			x.refusal = "it is in an older segment, which the crash did not affect; apply this plan, then make a new one"
		case len(r.Gaps) == 0 && x.Count <= 1:
			list = append(list, x)
		default:
			x.answered = true
		}
	}
	return list
}

// endCrashed keeps those findings out of Plan.Left that only say that the crash shortened a replica, because the
// extension or Plan.AfterCrash deals with that. They stay if a replica has diverged.
func (b *builder) endCrashed(p *model.Partition) {
	x := b.extensions[p]
	if x == nil {
		return
	}
	delete(b.extensions, p)
	if slices.ContainsFunc(x.Replicas, func(r tails.Replica) bool { return r.Obstacle == tails.Forked }) {
		return
	}
	for _, f := range b.findingsByName[p.Name] {
		f.answered = f.answered || slices.Contains(crashCodes, f.Code)
	}
}

// newTombstones counts the records that the directory's actions generate. Markers are no records.
func (w *dirPlanner) newTombstones() int64 {
	added := w.batches[w.p]
	if len(added) == 0 || added[0].Marker != nil || !w.edited(assemble.LogName(added[0].Offset)) {
		return 0
	}
	return int64(len(added))
}
