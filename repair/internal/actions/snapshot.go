package actions

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// badSnapshots names the producer snapshots that are unreadable or contradict the batches.
func (w *dirPlanner) badSnapshots() []string {
	var out []string
	for _, a := range w.log.Anomalies.Kept {
		if (a.Kind == replica.SnapshotMalformed || a.Kind == replica.SnapshotContent) && a.File != nil && !slices.Contains(out, a.File.Name) {
			out = append(out, a.File.Name)
		}
	}
	return out
}

// repairSnapshots rebuilds bad producer snapshots and removes stray ones.
func (w *dirPlanner) repairSnapshots() {
	if w.swapping() {
		return
	}
	list := w.findingsIn(w.dir, finding.ProducerSnapshotCorrupt, finding.ProducerSnapshotContent)
	if len(list) > 0 {
		var edits []plan.Edit
		bad := w.badSnapshots()
		for _, f := range snapshotsOf(w.dir) {
			if slices.Contains(bad, f.Name) && !w.edited(f.Name) && f.BaseOffset <= w.end {
				edits = append(edits, plan.Edit{Op: plan.Rebuild, File: assemble.FilePath(w.dir, f.Name)})
			}
		}
		if len(edits) > 0 {
			w.addAction(w.t, w.dir, plan.Action{Kind: plan.RebuildSnapshot, Does: words.Count(len(edits), "producer snapshot", "producer snapshots") + " rebuilt from the batches: " + listFiles(edits),
				Why: worstSummary(list) + "; the batches contain the producers and their sequence numbers", Undo: "the old files are in lost+found", Edits: edits}, list)
		} else if w.changesLogs() {
			for _, x := range list {
				x.answered = true
			}
		}
	}
	list = w.findingsIn(w.dir, finding.ProducerSnapshotStray, finding.ProducerSnapshotBeyondEnd)
	if len(list) == 0 {
		return
	}
	bases := map[int64]bool{w.end: true}
	for _, seg := range w.log.Segments {
		bases[seg.BaseOffset] = true
	}
	beyond := slices.ContainsFunc(list, func(x *locatedFinding) bool { return x.Code == finding.ProducerSnapshotBeyondEnd })
	stray := slices.ContainsFunc(list, func(x *locatedFinding) bool { return x.Code == finding.ProducerSnapshotStray })
	var edits []plan.Edit
	for _, f := range snapshotsOf(w.dir) {
		if bases[f.BaseOffset] || w.edited(f.Name) || f.BaseOffset > w.end && !beyond || f.BaseOffset < w.end && !stray {
			continue
		}
		edits = append(edits, w.remove(f)...)
	}
	if len(edits) > 0 {
		w.addAction(w.t, w.dir, plan.Action{Kind: plan.RemoveFile, Does: words.Count(len(edits), "producer snapshot", "producer snapshots") + " not at the base offset of any segment: " + listFiles(edits),
			Why: worstSummary(list) + "; Kafka loads only snapshots at a segment's base offset or at the log end", Undo: "the files are in lost+found", Edits: edits}, list)
	}
}

// snapshotsOf returns the producer snapshots of a directory, ascending.
func snapshotsOf(p *logdir.Partition) (out []*logdir.File) {
	for _, seg := range p.Segments {
		out = append(out, current(seg.Snapshot)...)
	}
	return out
}

// setRebuildSources chooses the inputs of each snapshot and transaction index that the actions from index before
// on rebuild. It runs last, since one action may remove what another would start from. An action that reads
// another's output depends on it.
func (w *dirPlanner) setRebuildSources(before int) {
	actions := w.Plan.Actions[before:]
	logs := slices.Sorted(maps.Keys(w.plannedLog()))
	writer := map[string]int{} // index of the action, by file
	for i := range actions {
		for _, e := range actions[i].Edits {
			writer[e.File] = i
		}
	}
	for i := range actions {
		a := &actions[i]
		usable := w.usableSnapshots(a, writer)
		for j := range a.Edits {
			e := &a.Edits[j]
			ext, at := path.Ext(e.File), offsetOf(e.File)
			if e.Op != plan.Rebuild || ext != ".snapshot" && ext != ".txnindex" {
				continue
			}
			if ext == ".txnindex" {
				at++ // its own segment is read, and a snapshot of the same name may serve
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
				*e = plan.Edit{Op: plan.Remove, File: e.File}
				usable = slices.DeleteFunc(usable, func(offset int64) bool { return offset == at })
			}
		}
	}
}

// usableSnapshots returns the ascending offsets of the snapshots that are sound and untouched, or that a
// rebuilds.
func (w *dirPlanner) usableSnapshots(a *plan.Action, writer map[string]int) []int64 {
	var out []int64
	bad := w.badSnapshots()
	for _, f := range snapshotsOf(w.dir) {
		if _, touched := writer[assemble.FilePath(w.dir, f.Name)]; !touched && !slices.Contains(bad, f.Name) {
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

// logsBetween returns those of some sorted .log files that hold offsets of [from, to).
func logsBetween(logs []string, from, to int64) (out []string) {
	for i, name := range logs {
		if offsetOf(name) < to && (i+1 == len(logs) || offsetOf(logs[i+1]) > from) {
			out = append(out, name)
		}
	}
	return out
}

func snapshotName(p *logdir.Partition, offset int64) string {
	return assemble.FilePath(p, fmt.Sprintf("%020d.snapshot", offset))
}

// derivedSnapshots rebuilds the producer snapshots above a change that a load would use, and removes the others.
func (w *dirPlanner) derivedSnapshots(a *plan.Action, results []logedit.Segment, bases map[int64]bool, changed, end int64) {
	for _, f := range snapshotsOf(w.dir) {
		if f.BaseOffset <= changed || slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == assemble.FilePath(w.dir, f.Name) }) {
			continue
		}
		if f.BaseOffset > end || !bases[f.BaseOffset] && f.BaseOffset != end {
			a.Edits = append(a.Edits, w.remove(f)...)
			continue
		}
		if !slices.ContainsFunc(results, func(r logedit.Segment) bool { return !r.Dropped && r.Base < f.BaseOffset }) {
			// The log now begins here. As after retention, the snapshot is the only record of earlier producers.
			if slices.Contains(w.badSnapshots(), f.Name) {
				a.Edits = append(a.Edits, w.remove(f)...)
			}
			continue
		}
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Rebuild, File: assemble.FilePath(w.dir, f.Name)})
	}
}
