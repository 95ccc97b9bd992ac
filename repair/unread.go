package repair

import (
	"path"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/logedit"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// If more than readEntirely bytes at the start of the active segment stay, only the last readAgain of them are read.
const (
	readEntirely = 8 << 20
	readAgain    = 1 << 20
)

// skipIntactStart spares the repair from reading the part of the active segment that stays, and reports whether it did.
// The indexes keep their entries there. The later producer snapshots need every batch, so they are left to the broker,
// which must therefore recover the segment. An entry of a .txnindex needs every batch too, and consumers depend on it,
// so a repair that changes such an entry reads the entire segment.
func (w *dirPlanner) skipIntactStart(edit *logedit.Result, base int64) bool {
	log := w.path(assemble.LogName(base))
	i := slices.IndexFunc(edit.Segments, func(s logedit.Segment) bool { return s.Base == base && len(s.Pieces) > 0 })
	if i < 0 || w.copy.State != replica.Live || !w.rebuilt[base] {
		return false
	}
	start := edit.Segments[i].Pieces[0]
	stays := start == plan.Piece{Root: w.t.Index, File: log, Length: start.Length}
	wrongEntries := w.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.File != nil && a.File.BaseOffset == base && a.Kind != anomaly.IndexNotTrimmed && a.Kind != anomaly.IndexStale
	})
	large := stays && start.Length > readEntirely
	if !large || wrongEntries || w.transactional(base) && w.changesAborts(edit, i) {
		return false
	}
	var edits []plan.Edit
	for _, e := range edit.Action.Edits {
		switch ext := path.Ext(e.File); {
		case e.Op != plan.Rebuild || offsetOf(e.File) < base:
		case ext == ".txnindex" && offsetOf(e.File) == base:
			continue
		case ext == ".txnindex", ext == ".snapshot" && offsetOf(e.File) > base:
			files := slices.Concat(snapshotsOf(w.dir), w.indexFiles(offsetOf(e.File)))
			if !slices.ContainsFunc(files, func(f *logdir.File) bool { return f.Name == path.Base(e.File) }) {
				continue
			}
			e = assemble.Remove(e.File)
		case slices.Contains(e.Logs, log):
			e.KeepBelow = start.Length - readAgain
		}
		edits = append(edits, e)
	}
	edit.Action.Edits = edits
	return true
}

// changesAborts reports whether the active segment, which is edit.Segments[active], may need another .txnindex than it
// has, or a later segment may need one.
func (w *dirPlanner) changesAborts(edit *logedit.Result, active int) bool {
	anomalies := &w.log.Anomalies
	wrongIndex := anomalies.Counts[anomaly.TxnIndexBehind]+anomalies.Counts[anomaly.TxnIndexMismatch] > 0 ||
		anomalies.Any(func(a anomaly.Anomaly) bool { return a.File != nil && a.File.Kind == logdir.KindTxnIndex })
	changesEarlier := edit.Changed >= 0 && edit.Changed < edit.Segments[active].Base
	writesAbort := slices.ContainsFunc(w.batches[w.p], func(b plan.NewBatch) bool { return b.Marker != nil && !b.Marker.Commit })
	changed := wrongIndex || changesEarlier || writesAbort
	if changed || len(w.lacking) > 0 {
		return true
	}
	var pieces []plan.Piece
	for _, s := range edit.Segments[active:] {
		pieces = append(pieces, s.Pieces...)
	}
	return assemble.MayAbort(w.Reader, assemble.PlannedLog{"": w.Ranges(pieces[1:])})
}
