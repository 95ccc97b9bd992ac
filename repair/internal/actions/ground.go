package actions

import (
	"maps"
	"path"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
)

// ground says what each producer snapshot and transaction index of the actions from index before on is
// built from, once all actions on the directory are known: one may take out the snapshot, or the segment,
// that another would have begun with. An action that reads what another one writes is done only after it.
func (w *work) ground(before int) {
	actions := w.Plan.Actions[before:]
	var segments []logedit.Segment
	for _, name := range slices.Sorted(maps.Keys(w.promised())) {
		segments = append(segments, logedit.Segment{Base: offsetOf(name), Name: path.Base(name)})
	}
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
			e.Logs = logsBetween(w.dir, segments, from, at)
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

// usableSnapshots are the offsets, ascending, of the snapshots that are right where an action is done:
// sound ones that nothing touches, and those that it builds itself.
func (w *work) usableSnapshots(a *plan.Action, writer map[string]int) []int64 {
	var out []int64
	bad := w.badSnapshots()
	for _, seg := range w.dir.Segments {
		if f := seg.Snapshot; f != nil && f.Suffix == logdir.NoSuffix && !slices.Contains(bad, f.Name) {
			if _, touched := writer[assemble.FilePath(w.dir, f.Name)]; !touched {
				out = append(out, f.BaseOffset)
			}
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
