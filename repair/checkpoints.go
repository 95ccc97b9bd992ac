package repair

import (
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
)

// fixCheckpointLines corrects the partition's lines in the checkpoints of its log directory.
func (w *dirPlanner) fixCheckpointLines() {
	if w.t.Partition != nil || w.dir.State != logdir.Live {
		return
	}
	w.fixLogStart()
	w.keepPendingDeletion()
	w.lowerDifferingStart()
	for _, l := range []struct {
		code   finding.Code
		name   string
		offset int64
		why    string
	}{
		{finding.RecoveryPointBeyondEnd, plan.RecoveryPoints, w.end, "a recovery point cannot be above the log end"},
		{finding.CleanerPositionOutOfRange, plan.CleanerOffsets, min(w.start, w.end), "the log cleaner begins again at the log start, which only costs time"},
	} {
		list := w.findingsIn(w.dir, l.code)
		if len(list) == 0 || w.setsLine(l.name) {
			dismiss(list)
			continue
		}
		a := plan.Action{Kind: plan.FixLine}
		w.setLine(&a, l.name, l.offset)
		w.add(a, list, fmt.Sprintf("%s: sets %s to %d", l.name, w.p.Name, l.offset), l.why)
	}
}

// fixLogStart replaces an impossible line of log-start-offset-checkpoint. The line is judged against the repaired log,
// because an extension can reach it.
func (w *dirPlanner) fixLogStart() {
	list := w.findingsIn(w.dir, finding.LogStartBeyondEnd, finding.LogStartNegative, finding.LogStartOutdated)
	line, _ := w.line(plan.LogStarts)
	isReached := w.log.LogEndOffset < line && line <= w.end
	if len(list) == 0 || isReached || w.setsLine(plan.LogStarts) {
		dismiss(list)
		return
	}
	if w.keepsDeletion() {
		w.cutEpochsAtLine(list)
		return
	}
	start := assemble.ChooseLogStart(w.p, w.copy, -1, w.end)
	why := "the log starts at its first segment"
	switch {
	case w.extent.HasRemotePart():
		why = "the log counts as tiered, and this start keeps its remote segments"
	case start.Offset > w.extent.Local:
		why = "other files prove that start"
	}
	if start.Offset < line && line <= w.end && len(start.Effects) == 0 {
		why += ", so consumers get " + words.Offsets(start.Offset, line)
	}
	w.startAt(start.Offset)
	a := plan.Action{Kind: plan.FixLine, Effects: start.Effects}
	if w.extent.Undecided == line && start.Offset < line {
		w.leaveToUser(&a, start.Offset)
		why = "leader-epoch-checkpoint begins earlier"
	}
	w.setLine(&a, plan.LogStarts, start.Offset)
	w.add(a, list, fmt.Sprintf("%s: sets %s to %d", plan.LogStarts, w.p.Name, start.Offset), why, a.Caution)
}

// lowerDifferingStart lets a log begin as early as the other replicas, as far as its segments reach. A client may have deleted
// those records, so the user has to name the kind of action.
func (w *dirPlanner) lowerDifferingStart() {
	list := w.findingsIn(w.dir, finding.LogStartsDiffer)
	isWanted := len(list) > 0 && w.isWanted(plan.FixLine)
	isFree := !w.setsLine(plan.LogStarts) && !w.edited("leader-epoch-checkpoint")
	if !isWanted || !isFree || list[0].Unrepairable {
		return
	}
	name := assemble.DirName(w.dir)
	old := list[0].At.To
	start := max(list[0].At.From, w.extent.Local)
	earlier := w.log.Lineage.Rebuild().TruncateFromEnd(old).TruncateFromStart(start)
	w.lineage = epoch.Load(slices.Concat(earlier, w.lineage))
	w.startAt(start)
	a := plan.Action{Kind: plan.FixLine, Confirm: true, Edits: []plan.Edit{assemble.WriteEpochs(name, w.lineage)},
		Effects: []plan.Effect{{Kind: plan.RecordsReturn, Dir: name, From: start, To: old}}}
	w.setLine(&a, plan.LogStarts, start)
	w.add(a, list, fmt.Sprintf("%s: sets %s to %d, and adds the earlier epochs to leader-epoch-checkpoint", plan.LogStarts, w.p.Name, start))
}

// lineKey identifies a line of an offset checkpoint.
type lineKey struct {
	root        *assemble.Target
	file, topic string
	partition   int32
}

// editLine makes an action set a line, or remove it if offset is nil.
func (b *builder) editLine(a *plan.Action, key lineKey, offset *int64) {
	a.AddEdits(plan.Edit{Op: plan.Line, File: key.file, Line: &plan.OffsetLine{Topic: key.topic, Partition: key.partition, Offset: offset}})
	b.lines[key] = true
}

// setLine makes an action set the partition's line of a checkpoint.
func (w *dirPlanner) setLine(a *plan.Action, name string, offset int64) {
	w.editLine(a, lineKey{w.t, name, w.dir.Topic, w.dir.Partition}, &offset)
}

// setsLine reports whether an action sets the partition's line of a checkpoint already.
func (w *dirPlanner) setsLine(name string) bool {
	return w.lines[lineKey{w.t, name, w.dir.Topic, w.dir.Partition}]
}

// line returns the partition's line of a checkpoint, if there is one that the plan can edit.
func (w *dirPlanner) line(name string) (int64, bool) { return w.t.Checkpoint(name).Line(w.dir) }

// planLogDirs plans for the files of log directories, when all partitions are known.
func (b *builder) planLogDirs() {
	b.readUnselectedLogs()
	for _, t := range b.Roots {
		b.fixTopicIDs(t)
		if t.Partition != nil {
			continue
		}
		b.rewriteCheckpoints(t)
		b.removeStaleLines(t)
		b.raiseRecoveryPoints(t)
		b.writeMetaProperties(t)
		b.moveUnparsableAside(t)
		b.moveDirsAside(t)
		b.cleanRemoteCache(t)
	}
}

// removeStaleLines removes the lines of partitions that have no directory here.
func (b *builder) removeStaleLines(t *assemble.Target) {
	for _, name := range []string{plan.HighWatermarks, plan.RecoveryPoints, plan.LogStarts, plan.CleanerOffsets} {
		file := t.Checkpoint(name)
		if file == nil || file.Malformed != nil || t.Dir.Incomplete {
			continue
		}
		list := lists.Filter(b.findingsOfRoot(t, finding.CheckpointEntryOrphan, finding.CleanerCheckpointForForeignPartition), func(x *locatedFinding) bool {
			return x.Concerns(file.File.Path)
		})
		if len(list) == 0 {
			continue
		}
		a := plan.Action{Kind: plan.FixLine}
		var gone words.Phrases
		for _, e := range file.Entries {
			here := slices.ContainsFunc(t.Dir.Partitions, func(p *logdir.Partition) bool {
				return p.Topic == e.Topic && p.Partition == e.Partition && (p.State == logdir.Live || p.State == logdir.Future)
			})
			if key := (lineKey{t, name, e.Topic, e.Partition}); !here && !b.lines[key] {
				b.editLine(&a, key, nil)
				gone.Addf("%s-%d", e.Topic, e.Partition)
			}
		}
		if len(gone) > 0 {
			b.addTo(t, nil, a, list, name+": removes the lines of "+words.Few(gone, 3))
		}
	}
}
