package actions

import (
	"fmt"
	"math"
	"path"
	"slices"
	"strings"

	"kafsck/checkpoint"
	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

// derive adds what follows from a change inside the .log files: their index files, the producer
// snapshots above it, the epoch file, and the lines and the marker that would make a broker trust
// what is gone. changed is the first offset at which another record stands than before, -1 none.
func (s *surgery) derive(a *plan.Action, results []result, changed int64) {
	lastBase, firstChanged := int64(0), int64(math.MaxInt64)
	bases := map[int64]bool{}
	for _, r := range results {
		name := assemble.FilePath(s.dir, r.name)
		switch {
		case r.drop:
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: name})
			a.Edits = append(a.Edits, s.dropIndexes(r.base)...)
			s.work.mended[r.base] = true
			firstChanged = min(firstChanged, r.base)
			continue
		case r.changed:
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Compose, File: name, Pieces: r.pieces})
			a.Edits = append(a.Edits, s.rebuiltIndexes(r.base, len(r.pieces) == 0)...)
			s.work.mended[r.base] = true
			firstChanged = min(firstChanged, r.base)
		case changed >= 0 && r.base > changed && s.transactional(r.base) && !s.emptySegment(r.base):
			// A transaction that is aborted here may have begun, or stayed open, in what was changed.
			a.Edits = append(a.Edits, s.rebuild(fmt.Sprintf("%020d.txnindex", r.base), r.base))
		}
		bases[r.base] = true
		lastBase = r.base
	}
	for _, h := range s.holes {
		for _, base := range s.orphansIn(h.from, h.to) {
			if len(h.taken) > 0 && !s.mended[base] { // its offsets are back, in another segment
				a.Edits = append(a.Edits, s.dropIndexes(base)...)
				s.mended[base] = true
			}
		}
	}
	s.sized(results)
	end := s.newEnd(lastBase)
	s.work.end = end
	if changed >= 0 {
		s.derivedSnapshots(a, results, bases, changed, end)
	}
	// The epoch file.
	lineage := s.lineage.TruncateFromEnd(end)
	placed := slices.Clone(s.turned)
	for _, h := range s.holes {
		placed = append(placed, h.taken...)
	}
	for _, b := range placed {
		for i, e := range lineage { // a wrong header had let an epoch begin here
			if e.Epoch > b.Epoch && e.StartOffset >= b.Base && e.StartOffset <= b.Last && b.Epoch >= 0 {
				lineage = insertEpoch(slices.Delete(lineage, i, i+1), e.Epoch, b.Next())
				break
			}
		}
		if from := max(b.Base, s.start); from < min(b.Next(), end) && b.Epoch > lineage.EpochFor(from) {
			lineage = insertEpoch(lineage, b.Epoch, from)
		}
	}
	fits := len(placed) > 0 && s.fileFits(placed)
	if fits {
		lineage = s.epochs.Old.Loaded.TruncateFromEnd(end)
		for _, x := range s.of(s.dir, epochCodes...) {
			x.answered = true // it was the log that was wrong
		}
	}
	s.lineage = lineage
	if s.epochs.Changed && !fits || !slices.Equal(s.epochs.Old.Loaded.TruncateFromEnd(end), lineage.TruncateFromEnd(end)) ||
		slices.ContainsFunc(s.epochs.Old.Written, func(e epoch.Entry) bool { return e.StartOffset > end }) {
		text := string(checkpoint.FormatEpochs(lineage))
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Write, File: assemble.FilePath(s.dir, "leader-epoch-checkpoint"), Text: &text})
	}
	if s.t.Partition != nil {
		a.Why += "; the lines of this partition in its log directory's checkpoints, and the marker .kafka_cleanshutdown, are not in the result: plan on the whole log directory before a broker uses it"
		return
	}
	s.cleanAgain(a, firstChanged)
	s.lower(a, firstChanged, end, lastBase)
}

// insertEpoch puts an entry in its place, instead of a later start of its epoch, if epochs and starts go on growing.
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

// newEnd is the log end behind the repair.
func (s *surgery) newEnd(lastBase int64) int64 {
	end := lastBase
	if s.last != nil {
		end = max(end, s.last.Next())
	}
	for _, h := range s.holes {
		if k := len(h.taken); k > 0 {
			end = max(end, h.taken[k-1].Next())
		}
	}
	return end
}

// segmentFiles are the files of a segment that carry no suffix, by base offset.
func (w *work) segmentFiles(base int64) []*logdir.File {
	var out []*logdir.File
	for _, seg := range w.dir.Segments {
		if seg.BaseOffset != base {
			continue
		}
		for _, f := range []*logdir.File{seg.Index, seg.TimeIndex, seg.TxnIndex, seg.Snapshot} {
			if f != nil && f.Suffix == logdir.NoSuffix {
				out = append(out, f)
			}
		}
	}
	return out
}

func (w *work) dropIndexes(base int64) []plan.Edit {
	var out []plan.Edit
	for _, f := range w.segmentFiles(base) {
		if f.Kind != logdir.KindProducerSnapshot {
			out = append(out, plan.Edit{Op: plan.Remove, File: assemble.FilePath(w.dir, f.Name)})
		}
	}
	return out
}

// rebuiltIndexes rebuilds the indexes beside a .log; the transaction index where there is one, or
// there are transactions. A broker makes those of an empty segment itself, when it needs them.
func (w *work) rebuiltIndexes(base int64, empty bool) []plan.Edit {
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

func (w *work) transactional(base int64) bool {
	if w.log.Txns != nil && w.log.Txns.Aborted > 0 {
		return true
	}
	return slices.ContainsFunc(w.segmentFiles(base), func(f *logdir.File) bool { return f.Kind == logdir.KindTxnIndex })
}

// rebuild is the edit of one index file.
func (w *work) rebuild(name string, base int64) plan.Edit {
	e := plan.Edit{Op: plan.Rebuild, File: assemble.FilePath(w.dir, name), Logs: []string{assemble.FilePath(w.dir, fmt.Sprintf("%020d.log", base))}}
	if path.Ext(name) != ".txnindex" { // what that begins with, ground says
		e.Interval = assemble.IndexInterval
	}
	return e
}

// derivedSnapshots rebuilds the producer snapshots above a change that a load would use, and takes
// the others out.
func (s *surgery) derivedSnapshots(a *plan.Action, results []result, bases map[int64]bool, changed, end int64) {
	for _, seg := range s.dir.Segments {
		f := seg.Snapshot
		if f == nil || f.Suffix != logdir.NoSuffix || f.BaseOffset <= changed || slices.ContainsFunc(a.Edits, func(e plan.Edit) bool { return e.File == assemble.FilePath(s.dir, f.Name) }) {
			continue
		}
		if f.BaseOffset > end || !bases[f.BaseOffset] && f.BaseOffset != end {
			a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: assemble.FilePath(s.dir, f.Name)})
			continue
		}
		if len(logsBetween(s.dir, results, -1, f.BaseOffset)) == 0 {
			// The log begins here now. What the snapshot says of producers is all that is left of them, as
			// where retention took the segments below.
			if slices.Contains(s.badSnapshots(), f.Name) {
				a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: assemble.FilePath(s.dir, f.Name)})
			}
			continue
		}
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Rebuild, File: assemble.FilePath(s.dir, f.Name)})
	}
}

// offsetOf is the offset in a snapshot's name, -1 for none.
func offsetOf(name string) int64 {
	var n int64 = -1
	fmt.Sscanf(strings.TrimLeft(strings.TrimSuffix(path.Base(name), ".snapshot"), "0")+" ", "%d", &n)
	if n < 0 && name != "" {
		return 0
	}
	return n
}

// logsBetween are the .log files of the result that hold offsets of [from, to); from -1: all below to.
func logsBetween(dir *logdir.Partition, results []result, from, to int64) []string {
	var out []string
	for i, r := range results {
		if r.drop || r.base >= to {
			continue
		}
		next := int64(math.MaxInt64)
		for _, o := range results[i+1:] {
			if !o.drop {
				next = o.base
				break
			}
		}
		if next > from {
			out = append(out, assemble.FilePath(dir, r.name))
		}
	}
	return out
}

// lower takes the lines of a partition in the checkpoints of its log directory down to what the log
// holds, and the marker of a clean shutdown away, so that the broker reads what was changed.
func (w *work) lower(a *plan.Action, changed, end, lastBase int64) {
	d := w.t.Dir
	if d.CleanShutdown {
		a.Edits = append(a.Edits, plan.Edit{Op: plan.Remove, File: plan.CleanMarker})
	}
	for _, l := range []struct {
		name string
		file *logdir.CheckpointFile
		most int64 // what the line may be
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
			w.line(a, l.name, &l.most)
		}
	}
}

// line edits the partition's line of a checkpoint.
func (w *work) line(a *plan.Action, name string, offset *int64) {
	if offset != nil {
		v := *offset
		offset = &v
	}
	a.Edits = append(a.Edits, plan.Edit{Op: plan.Line, File: name, Line: &plan.OffsetLine{Topic: w.dir.Topic, Partition: w.dir.Partition, Offset: offset}})
	w.lines[lineKey{w.t, name, w.dir.Topic, w.dir.Partition}] = true
}

// lineKey identifies a line of an offset checkpoint.
type lineKey struct {
	root        *assemble.Target
	file, topic string
	partition   int32
}
