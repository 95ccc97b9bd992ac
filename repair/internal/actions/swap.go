package actions

import (
	"fmt"
	"slices"

	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// swapping reports whether an interrupted cleaning or rename is pending. Nothing else is then planned for the
// directory's files, because the log is about to change.
func (w *dirPlanner) swapping() bool { return w.log.Swapped || w.swapPlanned }

// resolveCleaning finishes or undoes an interrupted cleaning (LogLoader.load, passes 1 to 3): any .cleaned file
// means that the set is incomplete, and so does one with fewer records than the originals.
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
		w.undoCleaning(list, append(cleaned, swaps...), deleted)
	case len(swaps) > 0 && w.lacksHashes(swaps[0].BaseOffset): // only they show whether the cleaner's output is complete
	case len(swaps) > 0:
		w.finishCleaning(list, swaps, deleted)
	case len(deleted) > 0:
		edits := w.remove(deleted...)
		w.addAction(w.t, w.dir, plan.Action{Kind: plan.FinishCleaning, Does: words.Count(len(edits), "file", "files") + " to remove, already replaced by the log cleaner: " + listFiles(edits), Why: worstSummary(list) + "; the next start deletes them",
			Undo: "the files are in lost+found", Edits: edits}, list)
	}
}

func segmentKind(k logdir.Kind) bool {
	return k == logdir.KindLog || k == logdir.KindIndex || k == logdir.KindTimeIndex || k == logdir.KindTxnIndex
}

// undoCleaning removes the cleaner's output. The originals must exist, possibly as .deleted.
func (w *dirPlanner) undoCleaning(list []*locatedFinding, output, deleted []*logdir.File) {
	edits := w.remove(output...)
	originals, earlier := w.originals(), 0
	for _, f := range deleted {
		name := f.Name[:len(f.Name)-len(".deleted")]
		if originals[f.BaseOffset] || !slices.ContainsFunc(output, func(o *logdir.File) bool { return o.BaseOffset <= f.BaseOffset }) {
			// Its name is taken, or it lies below this output: an earlier cleaning replaced it.
			edits = append(edits, w.remove(f)...)
			earlier++
			continue
		}
		edits = append(edits, plan.Edit{Op: plan.Rename, File: assemble.FilePath(w.dir, f.Name), To: assemble.FilePath(w.dir, name)})
	}
	a := plan.Action{Kind: plan.UndoCleaning, Does: "removes the cleaner's unfinished output and keeps the originals: " + listFiles(edits),
		Why:  worstSummary(list) + "; the originals hold every record that the output has",
		Undo: "the files are in lost+found", Edits: edits}
	if earlier > 0 {
		a.Does += fmt.Sprintf("; %s left from an earlier compaction and removed too, as the next start would do", words.Count(earlier, "file is", "files are"))
	}
	if w.log.Swapped {
		w.beforeSwap()
		a.Why = worstSummary(list) + "; the cleaner's output is incomplete, and the originals are intact"
	}
	w.addAction(w.t, w.dir, a, list)
	w.swapPlanned = w.log.Swapped
	// The output was checked as if it were the log. Those findings go away with it.
	for _, x := range w.findingsByDir[w.dir] {
		if slices.ContainsFunc(output, func(f *logdir.File) bool { return f.Path == x.At.File }) {
			x.answered = true
		}
		if w.swapPlanned && x.dir == w.dir && (x.Code == finding.SegmentOverlap || x.Code == finding.IndexPointsNowhere) {
			x.answered = true
		}
	}
}

// originals returns the base offsets that have a .log without a suffix.
func (w *dirPlanner) originals() map[int64]bool {
	out := map[int64]bool{}
	for _, seg := range w.dir.Segments {
		if seg.Log != nil && seg.Suffix == logdir.NoSuffix {
			out[seg.BaseOffset] = true
		}
	}
	return out
}

// beforeSwap takes the log end from the originals too, since the log was read as if the swap were complete.
func (w *dirPlanner) beforeSwap() {
	for _, c := range w.p.Copies {
		if c.Log != nil && c.Err == nil && c.Log.Partition == w.dir && c.State == replica.Replaced {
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
		name := f.Name[:len(f.Name)-len(".swap")]
		edits = append(edits, plan.Edit{Op: plan.Rename, File: assemble.FilePath(w.dir, f.Name), To: assemble.FilePath(w.dir, name)})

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
	edits = append(edits, w.remove(deleted...)...)
	w.addAction(w.t, w.dir, plan.Action{Kind: plan.FinishCleaning, Does: fmt.Sprintf("the cleaner's complete output replaces the originals: %s", listFiles(edits)),
		Why:  worstSummary(list) + "; the output is complete, and a start would do the same",
		Undo: "the originals are in lost+found", Edits: edits}, list)
	w.swapPlanned = true
	for _, x := range w.findingsByDir[w.dir] {
		if x.Code == finding.ProducerSnapshotStray && x.At.From < to {
			x.answered = true
		}
	}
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
		name := seg.Log.Name[:len(seg.Log.Name)-len(".deleted")]
		switch {
		case twin != nil && slices.ContainsFunc(w.log.Anomalies.Kept, func(a replica.Anomaly) bool {
			return a.Segment >= 0 && a.Segment < len(w.log.Segments) && w.log.Segments[a.Segment].Log == twin.Log && a.File == nil && a.Kind != replica.IndexMissing && a.Kind != replica.TimeIndexMissing
		}):
			continue // salvage must choose between the two
		case twin != nil:
			edits := w.remove(seg.Log)
			w.addAction(w.t, w.dir, plan.Action{Kind: plan.FinishRename, Does: fmt.Sprintf("removes %s and keeps %s", seg.Log.Name, name), Why: worstSummary([]*locatedFinding{x}) + "; every batch of the remaining file is intact",
				Undo: "the file is in lost+found", Edits: edits}, []*locatedFinding{x})
		case x.Severity >= finding.Loss:
			w.swapPlanned = true
			w.addAction(w.t, w.dir, plan.Action{Kind: plan.FinishRename, Does: fmt.Sprintf("%s is renamed back to %s", seg.Log.Name, name), Why: worstSummary([]*locatedFinding{x}),
				Undo: "rename the file back; its contents are unchanged", Edits: []plan.Edit{{Op: plan.Rename, File: assemble.FilePath(w.dir, seg.Log.Name), To: assemble.FilePath(w.dir, name)}}}, []*locatedFinding{x})
			w.end = max(w.end, w.asideEnd(seg))
		default:
			edits := w.remove(seg.Log)
			edits = append(edits, w.dropIndexes(seg.BaseOffset)...)
			w.addAction(w.t, w.dir, plan.Action{Kind: plan.FinishRename, Does: "removes the files of a deleted segment: " + listFiles(edits), Why: worstSummary([]*locatedFinding{x}), Undo: "the files are in lost+found", Edits: edits}, []*locatedFinding{x})
		}
	}
}

// asideEnd returns the log end of a segment that was set aside.
func (w *dirPlanner) asideEnd(seg *logdir.Segment) int64 {
	for _, c := range w.p.Copies {
		if c.Log != nil && c.Err == nil && slices.ContainsFunc(c.Log.Segments, func(s *logdir.Segment) bool { return s.Log == seg.Log }) {
			return c.Log.LogEndOffset
		}
	}
	return 0
}
