package actions

import (
	"fmt"
	"math"
	"path"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/base/spans"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// addDerivedEdits adds what a change of the .log files entails: indexes, later producer snapshots, the epoch
// file, and the checkpoint lines and marker that would make a broker trust removed data.
func (w *dirPlanner) addDerivedEdits(edit *logedit.Result) {
	a, results, changed := &edit.Action, edit.Segments, edit.Changed
	lastBase, firstChanged := int64(0), int64(math.MaxInt64)
	bases := map[int64]bool{}
	for _, r := range results {
		name := assemble.FilePath(w.dir, r.Name)
		switch {
		case r.Dropped:
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: name})
			a.Edits = append(a.Edits, w.dropIndexes(r.Base)...)
			w.rebuilt[r.Base] = true
			firstChanged = min(firstChanged, r.Base)
			continue
		case r.Changed:
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Compose, File: name, Pieces: r.Pieces})
			a.Edits = append(a.Edits, w.rebuiltIndexes(r.Base, len(r.Pieces) == 0)...)
			w.rebuilt[r.Base] = true
			firstChanged = min(firstChanged, r.Base)
		case changed >= 0 && r.Base > changed && w.transactional(r.Base) && !w.emptySegment(r.Base):
			// A transaction that is aborted here may have begun, or stayed open, in what was changed.
			a.Edits = append(a.Edits, w.rebuild(fmt.Sprintf("%020d.txnindex", r.Base), r.Base))
		}
		bases[r.Base] = true
		lastBase = r.Base
	}
	for _, base := range logedit.Orphans(w.dir) {
		if spans.Contains(edit.Filled, base, base+1) && !w.rebuilt[base] { // its offsets are back, in another segment
			a.Edits = append(a.Edits, w.dropIndexes(base)...)
			w.rebuilt[base] = true
		}
	}

	w.end = max(edit.End, lastBase)
	if changed >= 0 {
		w.derivedSnapshots(a, results, bases, changed, w.end)
	}
	w.deriveEpochs(edit)
	cleanFrom := max(firstChanged, w.start)
	if i := slices.IndexFunc(results, func(r logedit.Segment) bool { return !r.Dropped }); i >= 0 {
		w.start = max(w.start, results[i].Base)
	}
	if w.t.Partition != nil {
		a.Why += "; the result lacks this partition's checkpoint entries and .kafka_cleanshutdown, so make a plan for the entire log directory before you start a broker on the result"
		return
	}
	// Below its checkpoint the cleaner takes each key to be unique, so an old value from a replica that was
	// cleaned less would outlive its tombstone.
	f := w.t.Dir.CleanerOffsets
	if at, ok := f.Line(w.dir); ok && f.Malformed == nil && at > max(cleanFrom, edit.Reclean) && w.copy.State == replica.Live {
		w.setLine(a, plan.CleanerOffsets, cleanFrom)
	}
	w.lowerCheckpoints(a, firstChanged, w.end, lastBase)
}

// deriveEpochs updates leader-epoch-checkpoint for the edited log.
func (w *dirPlanner) deriveEpochs(edit *logedit.Result) {
	a, placed, end := &edit.Action, edit.Placed, w.end
	lineage := w.lineage.TruncateFromEnd(end)
	for _, b := range placed {
		for i, e := range lineage { // a wrong header had started an epoch here
			if e.Epoch > b.Epoch && e.StartOffset >= b.Base && e.StartOffset <= b.Last && b.Epoch >= 0 {
				lineage = insertEpoch(slices.Delete(lineage, i, i+1), e.Epoch, b.Next())
				break
			}
		}
		if from := max(b.Base, w.start); from < min(b.Next(), end) && b.Epoch > lineage.EpochFor(from) {
			lineage = insertEpoch(lineage, b.Epoch, from)
		}
	}
	fits := len(placed) > 0 && w.epochFileFits(edit.Kept, placed)
	if fits {
		lineage = w.epochs.Old.Loaded.TruncateFromEnd(end)
		for _, x := range w.findingsIn(w.dir, epochCodes...) {
			x.answered = true // it was the log that was wrong
		}
	}
	w.lineage = lineage
	if w.epochs.Changed && !fits || !slices.Equal(w.epochs.Old.Loaded.TruncateFromEnd(end), lineage.TruncateFromEnd(end)) ||
		slices.ContainsFunc(w.epochs.Old.Written, func(e epoch.Entry) bool { return e.StartOffset > end }) {
		a.Edits = append(a.Edits, assemble.WriteEpochs(assemble.DirName(w.dir), lineage))
	}
}

// insertEpoch inserts an entry, replacing that of the same epoch, provided that epochs and offsets still ascend.
func insertEpoch(c epoch.Cache, e int32, start int64) epoch.Cache {
	out := slices.DeleteFunc(slices.Clone(c), func(x epoch.Entry) bool { return x.Epoch == e || x.Epoch < e && x.StartOffset == start })
	at := slices.IndexFunc(out, func(x epoch.Entry) bool { return x.Epoch > e })
	if at < 0 {
		at = len(out)
	}
	if at > 0 && out[at-1].StartOffset >= start || at < len(out) && out[at].StartOffset <= start {
		return c
	}
	return slices.Insert(out, at, epoch.Entry{Epoch: e, StartOffset: start})
}

func (w *dirPlanner) dropIndexes(base int64) []plan.Edit { return w.remove(w.indexFiles(base)...) }

// rebuiltIndexes returns the edits for a segment's indexes, with .txnindex if one exists or is needed. The
// broker creates those of an empty segment itself.
func (w *dirPlanner) rebuiltIndexes(base int64, empty bool) []plan.Edit {
	if empty {
		return w.dropIndexes(base)
	}
	stem := fmt.Sprintf("%020d", base)
	exts := []string{".index", ".timeindex"}
	if w.transactional(base) {
		exts = append(exts, ".txnindex")
	}
	var out []plan.Edit
	for _, ext := range exts {
		out = append(out, w.rebuild(stem+ext, base))
	}
	return out
}

func (w *dirPlanner) transactional(base int64) bool {
	if w.takesMarkers || w.log.Txns != nil && w.log.Txns.Aborted > 0 {
		return true
	}
	return slices.ContainsFunc(w.indexFiles(base), func(f *logdir.File) bool { return f.Kind == logdir.KindTxnIndex })
}

// rebuild returns the edit that rebuilds one index file.
func (w *dirPlanner) rebuild(name string, base int64) plan.Edit {
	e := plan.Edit{Op: plan.Rebuild, File: assemble.FilePath(w.dir, name), Logs: []string{assemble.FilePath(w.dir, fmt.Sprintf("%020d.log", base))}}
	if path.Ext(name) != ".txnindex" { // setRebuildSources completes that one
		e.Interval = assemble.IndexInterval
	}
	return e
}

// lowerCheckpoints lowers the partition's checkpoint lines to what the log holds, and removes the clean shutdown
// marker so that the broker reads the changed part.
func (w *dirPlanner) lowerCheckpoints(a *plan.Action, changed, end, lastBase int64) {
	d := w.t.Dir
	if d.CleanShutdown {
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: plan.CleanMarker})
	}
	for _, l := range []struct {
		name string
		file *logdir.CheckpointFile
		most int64 // the highest valid value
	}{
		{plan.RecoveryPoints, d.RecoveryPoints, max(min(changed, end), 0)},
		{plan.HighWatermarks, d.HighWatermarks, end},
		{plan.LogStarts, d.LogStarts, end},
		{plan.CleanerOffsets, d.CleanerOffsets, lastBase},
	} {
		if l.file == nil || l.file.Malformed != nil || w.dir.State != logdir.Live || l.name == plan.CleanerOffsets && w.lines[lineKey{w.t, l.name, w.dir.Topic, w.dir.Partition}] {
			continue
		}
		if v, ok := l.file.Line(w.dir); ok && v > l.most && (l.name != plan.CleanerOffsets || v > end) {
			w.setLine(a, l.name, l.most)
		}
	}
}

// setLine edits the partition's line of a checkpoint.
func (w *dirPlanner) setLine(a *plan.Action, name string, offset int64) {
	a.Edits = append(a.Edits, plan.Edit{Op: plan.Line, File: name, Line: &plan.OffsetLine{Topic: w.dir.Topic, Partition: w.dir.Partition, Offset: &offset}})
	w.lines[lineKey{w.t, name, w.dir.Topic, w.dir.Partition}] = true
}

// lineKey identifies a line of an offset checkpoint.
type lineKey struct {
	root        *assemble.Target
	file, topic string
	partition   int32
}

// epochFileFits reports whether the existing epoch file is right for every batch of the result from the log
// start on. If so, it is better than one rebuilt from the damaged log.
func (w *dirPlanner) epochFileFits(kept epoch.Lineage, placed []replica.Block) bool {
	f := w.dir.Epochs
	if f == nil || f.Malformed != nil || len(f.Entries) == 0 || !slices.Equal(epoch.Load(f.Entries), f.Entries) {
		return false
	}
	runs := slices.Clone(kept)
	for _, b := range placed {
		runs = append(runs, epoch.Range{Epoch: b.Epoch, From: b.Base, To: b.Next()})
	}
	old := epoch.Cache(f.Entries)
	return !slices.ContainsFunc(runs, func(r epoch.Range) bool {
		return r.To > w.start && (old.EpochFor(max(r.From, w.start)) != r.Epoch || old.EpochFor(r.To-1) != r.Epoch)
	})
}
