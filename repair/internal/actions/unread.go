package actions

import (
	"path"
	"slices"

	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/logedit"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// If more than readEntirely bytes at the start of the active segment stay, only the last readAgain of them are read.
const (
	readEntirely = 8 << 20
	readAgain    = 1 << 20
)

// skipIntactStart spares the repair from reading the part of the active segment that stays, and reports whether it did.
// The indexes keep their entries there. The later producer snapshots need every batch, so they are left to the broker,
// which must therefore recover the segment. A .txnindex needs every batch too, but without it the result looks damaged.
func (w *dirPlanner) skipIntactStart(edit *logedit.Result, base int64) bool {
	log := assemble.FilePath(w.dir, assemble.LogName(base))
	i := slices.IndexFunc(edit.Segments, func(s logedit.Segment) bool { return s.Base == base && len(s.Pieces) > 0 })
	if i < 0 || w.copy.State != replica.Live || !w.rebuilt[base] {
		return false
	}
	start := edit.Segments[i].Pieces[0]
	stays := start == plan.Piece{Root: w.t.Index, File: log, Length: start.Length}
	wrongEntries := slices.ContainsFunc(w.log.Anomalies.Kept, func(a replica.Anomaly) bool {
		return a.File != nil && a.File.BaseOffset == base && a.Kind != replica.IndexNotTrimmed && a.Kind != replica.IndexStale
	})
	if large := stays && start.Length > readEntirely; !large || wrongEntries || w.transactional(base) {
		return false
	}
	var edits []plan.Edit
	for _, e := range edit.Action.Edits {
		switch {
		case e.Op != plan.Rebuild:
		case slices.Contains(e.Logs, log):
			e.KeepBelow = start.Length - readAgain
		case path.Ext(e.File) == ".snapshot" && offsetOf(e.File) > base:
			if e.Op = plan.Remove; !slices.ContainsFunc(snapshotsOf(w.dir), func(f *logdir.File) bool { return f.Name == path.Base(e.File) }) {
				continue
			}
		}
		edits = append(edits, e)
	}
	edit.Action.Edits = edits
	return true
}
