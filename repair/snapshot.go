package repair

import (
	"path"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica/anomaly"
)

// badSnapshots names the producer snapshots that are unreadable or contradict the batches.
func (w *dirPlanner) badSnapshots() (out []string) {
	for _, a := range w.log.Anomalies.Kept {
		if (a.Kind == anomaly.SnapshotMalformed || a.Kind == anomaly.SnapshotContent) && a.File != nil {
			out = lists.AppendNew(out, a.File.Name)
		}
	}
	return out
}

// repairSnapshots rebuilds bad producer snapshots and removes stray ones.
func (w *dirPlanner) repairSnapshots() {
	if w.swapping() {
		return
	}
	var edits []plan.Edit
	dir := w.dir
	list, bad := w.findingsIn(dir, finding.ProducerSnapshotCorrupt, finding.ProducerSnapshotContent), w.badSnapshots()
	for _, f := range snapshotsOf(dir) {
		if len(list) > 0 && slices.Contains(bad, f.Name) && !w.edited(f.Name) && f.BaseOffset <= w.end {
			edits = append(edits, plan.Edit{Op: plan.Rebuild, File: w.path(f.Name)})
		}
	}
	if w.addEdits(plan.RebuildSnapshot, edits, list); w.changesLogs() {
		dismiss(list) // the action on the log has rebuilt or removed the other snapshots
	}

	// Kafka loads only snapshots at the base offset of a segment or at the log end.
	edits = nil
	stray, beyond := w.findingsIn(dir, finding.ProducerSnapshotStray), w.findingsIn(dir, finding.ProducerSnapshotBeyondEnd)
	for _, f := range snapshotsOf(dir) {
		reported := f.BaseOffset < w.end && len(stray) > 0 || f.BaseOffset > w.end && len(beyond) > 0
		if reported && !w.edited(f.Name) && !slices.ContainsFunc(w.log.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == f.BaseOffset }) {
			edits = append(edits, w.remove(f)...)
		}
	}
	w.addEdits(plan.RemoveFile, edits, append(stray, beyond...))
}

// snapshotsOf returns the producer snapshots of a directory, ascending.
func snapshotsOf(p *logdir.Partition) (out []*logdir.File) {
	for _, seg := range p.Segments {
		out = append(out, current(seg.Snapshot)...)
	}
	return out
}

// setRebuildSources chooses the files from which each snapshot and transaction index is rebuilt. It covers the actions
// whose index is at least before. It runs last, because one action may remove the file that another would start from.
// An action that reads the output of another is made to depend on it.
func (w *dirPlanner) setRebuildSources(before int) {
	actions := w.Plan.Actions[before:]
	logs := lists.SortedKeys(w.plannedLog())
	writer := map[string]int{} // index of the action, by file
	for i := range actions {
		for _, e := range actions[i].Edits {
			writer[e.File] = i
		}
	}
	for i := range actions {
		a := &actions[i]
		usable := w.usableSnapshots(a, writer)
		for e := range lists.Pointers(a.Edits) {
			ext, at := path.Ext(e.File), offsetOf(e.File)
			if e.Op != plan.Rebuild || ext != ".snapshot" && ext != ".txnindex" {
				continue
			}
			if ext == ".txnindex" {
				at++ // include the index's own segment, and allow a snapshot at its base offset
			}
			from := int64(-1)
			e.Snapshot = ""
			if k, _ := slices.BinarySearch(usable, at); k > 0 {
				from = usable[k-1]
				e.Snapshot = snapshotName(w.dir, from)
			}
			e.Logs = logsBetween(logs, from, at)
			for _, name := range e.Logs {
				if k, ok := writer[name]; ok && k < i && !slices.Contains(a.After, actions[k].ID) {
					a.After, a.Confirm = append(a.After, actions[k].ID), a.Confirm || actions[k].Confirm
				}
			}
			if e.Snapshot == "" && len(e.Logs) == 0 { // nothing is left to build it from
				*e = assemble.Remove(e.File)
				usable = slices.DeleteFunc(usable, func(offset int64) bool { return offset == at })
			}
		}
	}
}

// usableSnapshots returns the offsets of the snapshots that the action a can start from, in ascending order. These are
// the intact ones that no action touches, and those that a itself rebuilds.
func (w *dirPlanner) usableSnapshots(a *plan.Action, writer map[string]int) (out []int64) {
	bad := w.badSnapshots()
	for _, f := range snapshotsOf(w.dir) {
		if _, touched := writer[w.path(f.Name)]; !touched && !slices.Contains(bad, f.Name) {
			out = append(out, f.BaseOffset)
		}
	}
	for _, e := range a.Edits {
		if e.Op == plan.Rebuild && path.Ext(e.File) == ".snapshot" {
			out = append(out, offsetOf(e.File))
		}
	}
	slices.Sort(out)
	return out
}

// logsBetween returns the files in logs that hold offsets in [from, to). logs must be sorted.
func logsBetween(logs []string, from, to int64) []string {
	baseOf := func(name *string) int64 { return offsetOf(*name) }
	first := max(len(lists.Through(logs, from, baseOf))-1, 0)
	return append([]string(nil), lists.Through(logs[first:], to-1, baseOf)...)
}

func snapshotName(p *logdir.Partition, offset int64) string {
	return assemble.FilePath(p, assemble.SegmentFile(offset, ".snapshot"))
}

// deriveSnapshots handles the producer snapshots above a change. It rebuilds those that Kafka would load and removes
// the others. kept has the base offsets of the result's segments, in ascending order.
func (w *dirPlanner) deriveSnapshots(a *plan.Action, kept []int64, changed int64) {
	for _, f := range snapshotsOf(w.dir) {
		name := w.path(f.Name)
		earlier, atSegment := slices.BinarySearch(kept, f.BaseOffset)
		switch {
		case f.BaseOffset <= changed || slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == name }):
		case !atSegment && f.BaseOffset != w.end:
			a.AddEdits(w.remove(f)...)
		case earlier > 0:
			a.AddEdits(plan.Edit{Op: plan.Rebuild, File: name})
		case slices.Contains(w.badSnapshots(), f.Name): // an intact snapshot stays: it is the only record of the producers before the log start
			a.AddEdits(w.remove(f)...)
		}
	}
}
