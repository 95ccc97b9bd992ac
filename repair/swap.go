package repair

import (
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// swapping reports whether an interrupted cleaning or rename is pending. Nothing else is then planned for the
// directory's files, because the log is about to change.
func (w *dirPlanner) swapping() bool { return w.log.Swapped || w.swapPlanned }

// resolveCleaning finishes or undoes an interrupted cleaning. As in LogLoader.load, any .cleaned file means that the
// output is incomplete. Unlike Kafka, it also undoes a swap whose output has lost records.
func (w *dirPlanner) resolveCleaning() {
	list := w.findingsIn(w.dir, finding.InterruptedSwap)
	if len(list) == 0 {
		return
	}
	x := list[0]
	var cleaned, swaps, deleted []*logdir.File
	for f := range w.dir.AllFiles() {
		if !segmentKind(f.Kind) {
			continue
		}
		switch f.Suffix {
		case logdir.Cleaned:
			cleaned = append(cleaned, f)
		case logdir.Swap:
			swaps = append(swaps, f)
		case logdir.Deleted:
			deleted = append(deleted, f)
		}
	}
	switch {
	case len(cleaned) > 0 || x.Severity >= finding.Loss:
		w.undoCleaning(list, cleaned, swaps, deleted)
	case len(swaps) > 0 && w.lacksHashes(swaps[0].BaseOffset): // only the hashes show whether the cleaner's output is complete
	case len(swaps) > 0:
		w.finishCleaning(list, swaps, deleted)
	default: // only the replaced files are left
		w.addEdits(plan.FinishCleaning, w.remove(deleted...), list)
	}
}

func segmentKind(k logdir.Kind) bool {
	return k == logdir.KindLog || k == logdir.KindIndex || k == logdir.KindTimeIndex || k == logdir.KindTxnIndex
}

// undoCleaning removes the cleaner's output, and renames the originals back that it has renamed to .deleted. The other
// .deleted files are from earlier cleanings. Their values may have outlived their tombstones, so they must not return.
func (w *dirPlanner) undoCleaning(list []*locatedFinding, cleaned, swaps, deleted []*logdir.File) {
	output := slices.Concat(cleaned, swaps)
	a := plan.Action{Kind: plan.UndoCleaning, Edits: w.remove(output...)}
	var renamed []int64
	if len(cleaned) == 0 { // Kafka renames no original until all of its output has the suffix .swap
		renamed = w.renamedForSwap(&a, swaps, deleted)
	}
	for _, f := range deleted {
		switch {
		case slices.Contains(renamed, f.BaseOffset):
			a.AddEdits(w.dropSuffix(f))
		case !w.isOnlyCopy(f.BaseOffset):
			a.AddEdits(w.remove(f)...)
		}
	}
	if len(renamed) > 0 {
		w.cleanAgain(&a, renamed[0], renamed[0])
	}
	w.add(a, list, "")
	if w.swapPlanned = w.log.Swapped; w.swapPlanned {
		w.beforeSwap()
	}
	// The output was checked as if it were the log, so those findings go away with it.
	dismiss(lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool {
		return slices.ContainsFunc(output, func(f *logdir.File) bool { return f.Path == x.At.File }) ||
			w.swapPlanned && (x.Code == finding.SegmentOverlap || x.Code == finding.IndexPointsNowhere)
	}))
}

// dropSuffix returns the edit that removes .swap or .deleted from the name of a file.
func (w *dirPlanner) dropSuffix(f *logdir.File) plan.Edit {
	name := w.path(f.Name)
	return plan.Edit{Op: plan.Rename, File: name, To: strings.TrimSuffix(name, path.Ext(name))}
}

// renamedForSwap returns the base offsets of the segments that were renamed to .deleted for some .swap files, ascending.
// LocalLog.replaceSegments renames the originals in that order, and their producer snapshots are renamed only after the
// swap. If a segment has no snapshot to show its age, the action says that deleted keys may come back.
func (w *dirPlanner) renamedForSwap(a *plan.Action, swaps, deleted []*logdir.File) (bases []int64) {
	if len(swaps) == 0 {
		return nil
	}
	from := swaps[0].BaseOffset
	to := int64(math.MaxInt64)
	snapshots := map[int64]logdir.Suffix{}
	for f := range w.dir.AllFiles() {
		switch {
		case f.Kind == logdir.KindLog && f.Suffix == logdir.NoSuffix && f.BaseOffset >= from:
			to = min(to, f.BaseOffset)
		case f.Kind == logdir.KindProducerSnapshot:
			if _, isSeen := snapshots[f.BaseOffset]; !isSeen || f.Suffix == logdir.NoSuffix {
				snapshots[f.BaseOffset] = f.Suffix
			}
		}
	}
	var unsure []int64
	for _, f := range deleted {
		base := f.BaseOffset
		suffix, hasSnapshot := snapshots[base]
		isOlder := base > from && hasSnapshot && suffix == logdir.Deleted
		isInRange := base >= from && base < to
		if f.Kind != logdir.KindLog || !isInRange || isOlder {
			continue
		}
		bases = append(bases, base)
		if base > from && !hasSnapshot {
			unsure = append(unsure, base)
		}
	}
	if len(unsure) > 0 {
		a.Confirm = true
		a.Effects = append(a.Effects, plan.Effect{Kind: plan.KeysReturn, Dir: assemble.DirName(w.dir), From: slices.Min(unsure), To: min(to, max(w.end, slices.Max(unsure)+1))})
	}
	slices.Sort(bases)
	return bases
}

// isOnlyCopy reports whether resolveRenames renames a segment back, because no other file has its records.
func (w *dirPlanner) isOnlyCopy(base int64) bool {
	return slices.ContainsFunc(w.findingsIn(w.dir, finding.PartialRename), func(x *locatedFinding) bool {
		return x.At.From == base && x.Severity >= finding.Loss
	})
}

// beforeSwap restores the log end of the original segments, because the log was read as if the swap were complete.
func (w *dirPlanner) beforeSwap() {
	for _, c := range w.p.Copies {
		if c.Readable() && c.Log.Partition == w.dir && c.State == replica.Replaced {
			w.end = max(w.end, c.Log.LogEndOffset)
			w.lineage = w.lineage.TruncateFromEnd(w.end)
		}
	}
}

// finishCleaning renames the .swap files and removes the files that they replace.
func (w *dirPlanner) finishCleaning(list []*locatedFinding, swaps, deleted []*logdir.File) {
	from, to := swaps[0].BaseOffset, int64(0)
	var edits []plan.Edit
	for _, f := range swaps {
		from = min(from, f.BaseOffset)
		edits = append(edits, w.dropSuffix(f))
	}
	live := map[int64]bool{}
	for _, seg := range w.log.Segments {
		live[seg.BaseOffset] = true
		if seg.Log.Suffix == logdir.NoSuffix && seg.BaseOffset > from {
			to = max(to, seg.BaseOffset)
			break
		}
	}
	if to == 0 {
		to = w.log.LogEndOffset
	}
	for f := range w.dir.AllFiles() {
		snapshot := f.Kind == logdir.KindProducerSnapshot
		if f.Suffix == logdir.NoSuffix && (segmentKind(f.Kind) || snapshot) && f.BaseOffset >= from && f.BaseOffset < to && !(snapshot && live[f.BaseOffset]) {
			edits = append(edits, w.remove(f)...)
		}
	}
	w.addEdits(plan.FinishCleaning, append(edits, w.remove(deleted...)...), list)
	w.swapPlanned = true
	dismiss(lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool { return x.Code == finding.ProducerSnapshotStray && x.At.From < to }))
}

// resolveRenames finishes or undoes the renaming of a segment's files.
func (w *dirPlanner) resolveRenames() {
	for _, x := range w.findingsIn(w.dir, finding.PartialRename) {
		var seg, twin *logdir.Segment
		for _, s := range w.dir.Segments {
			switch {
			case s.BaseOffset != x.At.From || s.Log == nil:
			case s.Log.Suffix == logdir.Deleted:
				seg = s
			case s.Log.Suffix == logdir.NoSuffix:
				twin = s
			}
		}
		if seg == nil {
			continue
		}
		finish := func(subject, why string, edits ...plan.Edit) {
			w.add(plan.Action{Kind: plan.FinishRename, Edits: edits}, []*locatedFinding{x}, subject, why)
		}
		switch {
		case twin != nil && w.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
			return a.Segment >= 0 && a.Segment < len(w.log.Segments) && w.log.Segments[a.Segment].Log == twin.Log && a.File == nil && a.Kind != anomaly.IndexMissing && a.Kind != anomaly.TimeIndexMissing
		}):
			continue // salvage must choose between the two files
		case twin != nil:
			finish("removes "+seg.Log.Name+" and keeps "+twin.Log.Name, "every batch of the remaining file is intact", w.remove(seg.Log)...)
		case x.Severity >= finding.Loss:
			back := plan.Action{Edits: []plan.Edit{w.dropSuffix(seg.Log)}}
			if !w.setsLine(plan.CleanerOffsets) {
				w.cleanAgain(&back, seg.BaseOffset, seg.BaseOffset)
			}
			finish(seg.Log.Name+" is renamed back", "", back.Edits...)
			w.swapPlanned, w.end = true, max(w.end, w.asideEnd(seg))
		default:
			finish("removes "+seg.Log.Name+" and its indexes", "", append(w.remove(seg.Log), w.dropIndexes(seg.BaseOffset)...)...)
		}
	}
}

// asideEnd returns the log end of a segment that was set aside.
func (w *dirPlanner) asideEnd(seg *logdir.Segment) int64 {
	for _, c := range w.p.Copies {
		if c.Readable() && slices.ContainsFunc(c.Log.Segments, func(s *logdir.Segment) bool { return s.Log == seg.Log }) {
			return c.Log.LogEndOffset
		}
	}
	return 0
}
