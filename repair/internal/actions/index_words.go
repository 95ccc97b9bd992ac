package actions

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/finding"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// indexFindings has the anomaly and the wording for each index finding: # is the count, * the extension. A
// finding covers all files of a log, an action only its own.
var indexFindings = map[finding.Code]struct {
	kind      replica.AnomalyKind
	one, many string
}{
	finding.IndexMissing:         {replica.IndexMissing, "1 segment has no *", "# segments have no *"},
	finding.TimeIndexMissing:     {replica.TimeIndexMissing, "1 segment has no *", "# segments have no *"},
	finding.TimeIndexEmpty:       {replica.TimeIndexEmpty, "1 * of a closed segment has no entry", "# * files of closed segments have no entry"},
	finding.IndexMisaligned:      {replica.IndexMisaligned, "the size of 1 * is not a multiple of the entry size", "the sizes of # * files are not multiples of the entry size"},
	finding.IndexNotTrimmed:      {replica.IndexNotTrimmed, "1 * has its preallocated size", "# * files have their preallocated size"},
	finding.IndexFullOfZeros:     {replica.IndexFullOfZeros, "1 * is full of zeros and holds no entry", "# * files are full of zeros and hold no entry"},
	finding.TimeIndexFullOfZeros: {replica.TimeIndexFullOfZeros, "1 * is full of zeros and holds no entry", "# * files are full of zeros and hold no entry"},
	finding.ZeroCapacityIndex:    {replica.ZeroCapacityIndex, "1 * has 0 bytes, and no room for an entry", "# * files have 0 bytes, and no room for an entry"},
	finding.IndexStaleEntries:    {replica.IndexStale, "1 * keeps entries from before a truncation", "# * files keep entries from before a truncation"},
	finding.IndexOutOfOrder:      {replica.IndexOutOfOrder, "entries of 1 * are out of order", "entries of # * files are out of order"},
	finding.TimeIndexOutOfOrder:  {replica.TimeIndexOutOfOrder, "entries of 1 * are out of order", "entries of # * files are out of order"},
	finding.IndexPointsNowhere:   {replica.IndexPointsNowhere, "entries of 1 * do not point to batches", "entries of # * files do not point to batches"},
	finding.IndexWrongOffset:     {replica.IndexWrongOffset, "entries of 1 * have the wrong offsets for their batches", "entries of # * files have the wrong offsets for their batches"},
	finding.TimeIndexWrong:       {replica.TimeIndexWrong, "entries of 1 * do not match the batches", "entries of # * files do not match the batches"},
	finding.IndexSpanMissing:     {replica.IndexSpanMissing, "1 * has no entry for a part of its segment", "# * files have no entries for parts of their segments"},
	finding.TxnIndexMalformed:    {replica.TxnIndexMalformed, "entries of 1 * are invalid", "entries of # * files are invalid"},
	finding.TxnIndexMismatch:     {replica.TxnIndexMismatch, "1 * does not match the aborted transactions in its .log", "# * files do not match the aborted transactions in their .log files"},
	finding.TxnIndexBehind:       {replica.TxnIndexBehind, "1 * lacks the newest aborted transactions", "# * files lack the newest aborted transactions"},
}

// indexFault is what is wrong with one file.
type indexFault struct {
	code finding.Code
	file string
}

// indexWhy describes the findings that an action repairs, worst first, counting only the action's files. It uses
// the finding's summary if not all anomalies are listed.
func (w *dirPlanner) indexWhy(answers []*locatedFinding, faults []indexFault, edits []plan.Edit) string {
	sort := path.Ext(edits[0].File)
	if slices.ContainsFunc(edits, func(e plan.Edit) bool { return path.Ext(e.File) != sort }) {
		sort = "index"
	}
	answers = slices.Clone(answers)
	slices.SortStableFunc(answers, func(a, b *locatedFinding) int { return int(b.Severity) - int(a.Severity) })
	var clauses []string
	for _, x := range answers {
		files := map[string]bool{}
		for _, f := range faults {
			if f.code == x.Code && slices.ContainsFunc(edits, func(e plan.Edit) bool { return path.Base(e.File) == f.file }) {
				files[f.file] = true
			}
		}
		s, n, noun := indexFindings[x.Code].one, len(files), sort
		switch {
		case n > 1:
			s = indexFindings[x.Code].many
		case sort == "index":
			noun = "index file"
		}
		if s = strings.NewReplacer("#", fmt.Sprint(n), "*", noun).Replace(s); n == 0 || s == "" || w.log.Anomalies.Counts[indexFindings[x.Code].kind] > len(w.anomalies(x)) {
			s = x.Summary
		}
		if !slices.Contains(clauses, s) {
			clauses = append(clauses, s)
		}
	}
	return strings.Join(clauses, "; ")
}

// anomalies returns the listed anomalies of segments that an index finding stands for.
func (w *dirPlanner) anomalies(x *locatedFinding) []replica.Anomaly {
	return slices.DeleteFunc(slices.Clone(w.log.Anomalies.Kept), func(a replica.Anomaly) bool {
		return a.Kind != indexFindings[x.Code].kind || a.Segment < 0 || a.Segment >= len(w.log.Segments)
	})
}

// survivesStart reports whether a note concerns a missing or empty time index of a segment that the next start
// does not read. Kafka creates an empty one and never fills it (LogSegment.sanityCheck).
func (w *dirPlanner) survivesStart(x *locatedFinding) bool {
	if x.Code != finding.TimeIndexMissing && x.Code != finding.TimeIndexEmpty || w.copy.State != replica.Live {
		return false
	}
	return slices.ContainsFunc(w.anomalies(x), func(a replica.Anomaly) bool {
		return !w.startReads(a.Segment) && w.log.SegmentTime(a.Segment) >= 0
	})
}

// startReads reports whether the next start rebuilds a segment's indexes: it has no .index, or reaches the
// recovery point after an unclean shutdown. Without the log directory only the first is known.
func (w *dirPlanner) startReads(segment int) bool {
	if w.log.Segments[segment].Index == nil {
		return true
	}
	if w.t.Partition != nil || w.t.Dir.CleanShutdown {
		return false
	}
	return segment+1 == len(w.log.Segments) || w.log.RecoveryPoint == nil || *w.log.RecoveryPoint < w.log.Segments[segment+1].BaseOffset
}
