package actions

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"kafsck/finding"
	"kafsck/internal/base/words"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

var indexKinds = map[string]plan.Kind{".index": plan.RebuildIndex, ".timeindex": plan.RebuildTimeIndex, ".txnindex": plan.RebuildTxnIndex}

// rebuildIndexes rebuilds index files from their .log, one action for each kind of file.
func (w *dirPlanner) rebuildIndexes() {
	if w.swapping() || len(w.findingsIn(w.dir, finding.SegmentOffsetOverflow)) > 0 {
		return // splitting a segment rebuilds its indexes
	}
	var list []*locatedFinding
	for _, x := range w.findingsByDir[w.dir] {
		if indexFindings[x.Code].kind != "" && (w.opt.All || x.Severity > finding.Note || w.survivesStart(x)) {
			list = append(list, x)
		}
	}
	slices.SortStableFunc(list, func(a, b *locatedFinding) int { return strings.Compare(string(a.Code), string(b.Code)) })
	files := map[string]int64{} // name: base offset of its segment
	var faults []indexFault
	for _, x := range list {
		for _, a := range w.anomalies(x) {
			seg := w.log.Segments[a.Segment]
			name := indexName(&a, seg)
			files[name], faults = seg.BaseOffset, append(faults, indexFault{x.Code, name})
			// A segment rolls when either index is full (LogSegment.shouldRoll).
			if f := seg.TimeIndex; a.Kind == replica.ZeroCapacityIndex && f != nil && f.Suffix == logdir.NoSuffix && f.Size == 0 {
				files[f.Name], faults = seg.BaseOffset, append(faults, indexFault{x.Code, f.Name})
			}
		}
		if w.log.Anomalies.Counts[indexFindings[x.Code].kind] > 256 { // not all are listed
			for _, seg := range w.log.Segments {
				for _, ext := range []string{".index", ".timeindex"} {
					files[fmt.Sprintf("%020d", seg.BaseOffset)+ext] = seg.BaseOffset
				}
			}
		}
	}
	var orphans []plan.Edit
	for _, ext := range []string{".index", ".timeindex", ".txnindex"} {
		var edits []plan.Edit
		stay := false // some missing files are left for the broker to create
		for _, name := range slices.Sorted(maps.Keys(files)) {
			switch {
			case path.Ext(name) != ext || w.rebuilt[files[name]] || w.edited(name):
			case w.emptySegment(files[name]):
				// Kafka creates the indexes of an empty segment on demand, but cannot fill one of 0 bytes.
				if slices.ContainsFunc(w.indexFiles(files[name]), func(f *logdir.File) bool { return f.Name == name }) {
					orphans = append(orphans, plan.Edit{Op: plan.Remove, File: assemble.FilePath(w.dir, name)})
				} else {
					stay = true
				}
			default:
				edits = append(edits, w.rebuild(name, files[name]))
			}
		}
		if len(edits) == 0 {
			continue
		}
		answers := slices.DeleteFunc(slices.Clone(list), func(x *locatedFinding) bool { return !w.concerns(x, ext) })
		why := w.indexWhy(answers, faults, edits)
		if slices.ContainsFunc(answers, w.survivesStart) {
			why += "; a start would create an empty one and never fill it, so retention and lookups by time would use the modification time of the .log"
		}
		if stay {
			// The finding remains for the empty segments, which need no action.
			answers = slices.DeleteFunc(answers, func(x *locatedFinding) bool {
				if x.Code == finding.IndexMissing || x.Code == finding.TimeIndexMissing {
					x.answered = true
					return true
				}
				return false
			})
			why += " (the broker creates the indexes of empty segments itself)"
		}
		w.addAction(w.t, w.dir, plan.Action{
			Kind:  indexKinds[ext],
			Does:  fmt.Sprintf("%s rebuilt from %s: %s", words.Count(len(edits), ext+" file", ext+" files"), words.Plural(len(edits), "its .log", "their .log files"), listFiles(edits)),
			Why:   why + w.crcClause(len(edits)),
			Undo:  w.undoIndexes(edits),
			Edits: edits,
		}, answers)
	}

	if len(orphans) > 0 {
		zeroCapacity := slices.DeleteFunc(slices.Clone(list), func(x *locatedFinding) bool { return x.Code != finding.ZeroCapacityIndex })
		w.addAction(w.t, w.dir, plan.Action{Kind: plan.RemoveFile, Does: "removes the index files of an empty segment: " + listFiles(orphans), Why: cmp.Or(w.indexWhy(zeroCapacity, faults, orphans), "they refer to batches that the .log does not have") + "; the broker recreates them at its next start (after a clean shutdown, it logs a harmless ERROR about the missing files)",
			Undo: "the files are in lost+found", Edits: orphans}, zeroCapacity)
	}
	if e := w.removeOrphans(); len(e) > 0 {
		list := slices.DeleteFunc(w.findingsIn(w.dir, finding.IndexOrphan), func(x *locatedFinding) bool { return x.Severity >= finding.Loss })
		w.addAction(w.t, w.dir, plan.Action{Kind: plan.RemoveFile, Does: words.Count(len(e), "index file", "index files") + " without a .log: " + listFiles(e), Why: summaryOr(list, "they have no .log") + "; a broker deletes them at its start",
			Undo: "the files are in lost+found", Edits: e}, list)
	}
}

// crcClause says why an index built from the .log can be trusted.
func (w *dirPlanner) crcClause(files int) string {
	if epochfile.IsDamaged(w.log) {
		return "; every batch of the .log has a valid CRC, or is handled by another action"
	}
	return "; every batch of the " + words.Plural(files, ".log", ".log files") + " has a valid CRC"
}

// undoIndexes says where the old files are, if there were any.
func (w *dirPlanner) undoIndexes(edits []plan.Edit) string {
	fresh := fileNames(edits)
	for f := range w.dir.AllFiles() {
		if i, ok := slices.BinarySearch(fresh, assemble.FilePath(w.dir, f.Name)); ok {
			fresh = slices.Delete(fresh, i, i+1)
		}
	}
	switch len(fresh) {
	case len(edits):
		return words.Plural(len(edits), "remove the file, which did not exist before", "remove the files, which did not exist before")
	case 0:
		return words.Plural(len(edits), "the old file is in lost+found", "the old files are in lost+found")
	}
	return "restore the old files from lost+found, and remove the newly created ones"
}

// concerns reports whether a finding is about a kind of index file.
func (w *dirPlanner) concerns(x *locatedFinding, ext string) bool {
	return slices.ContainsFunc(w.anomalies(x), func(a replica.Anomaly) bool { return path.Ext(indexName(&a, w.log.Segments[a.Segment])) == ext })
}

// indexName returns the index file that an anomaly names or finds missing.
func indexName(a *replica.Anomaly, seg *logdir.Segment) string {
	stem := fmt.Sprintf("%020d", seg.BaseOffset)
	switch {
	case a.File != nil && indexKinds[path.Ext(a.File.Name)] != "":
		return a.File.Name
	case a.Kind == replica.TimeIndexMissing || a.Kind == replica.TimeIndexEmpty || a.Kind == replica.TimeIndexFullOfZeros || a.Kind == replica.TimeIndexOutOfOrder || a.Kind == replica.TimeIndexWrong:
		return stem + ".timeindex"
	case a.Kind == replica.TxnIndexMalformed || a.Kind == replica.TxnIndexMismatch || a.Kind == replica.TxnIndexBehind:
		return stem + ".txnindex"
	}
	return stem + ".index"
}

func (w *dirPlanner) emptySegment(base int64) bool {
	return slices.ContainsFunc(w.log.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == base && s.Log.Size == 0 })
}

// removeOrphans returns edits that remove indexes without a .log, unless they indicate lost records.
func (w *dirPlanner) removeOrphans() []plan.Edit {
	if !slices.ContainsFunc(w.findingsIn(w.dir, finding.IndexOrphan), func(x *locatedFinding) bool { return x.Severity < finding.Loss }) {
		return nil
	}
	var out []plan.Edit
	for _, seg := range w.dir.Segments {
		for _, f := range current(seg.Index, seg.TimeIndex, seg.TxnIndex) {
			if seg.Log == nil && !w.edited(f.Name) {
				out = append(out, w.remove(f)...)
			}
		}
	}
	return out
}
