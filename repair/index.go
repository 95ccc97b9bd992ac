package repair

import (
	"cmp"
	"path"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// indexAnomalies has the anomaly after each finding about index files. A finding covers all files of a log, so only the
// anomalies say which of them to rebuild.
var indexAnomalies = map[finding.Code]anomaly.Kind{
	finding.IndexMissing:         anomaly.IndexMissing,
	finding.IndexMisaligned:      anomaly.IndexMisaligned,
	finding.IndexNotTrimmed:      anomaly.IndexNotTrimmed,
	finding.IndexFullOfZeros:     anomaly.IndexFullOfZeros,
	finding.ZeroCapacityIndex:    anomaly.ZeroCapacityIndex,
	finding.IndexStaleEntries:    anomaly.IndexStale,
	finding.IndexOutOfOrder:      anomaly.IndexOutOfOrder,
	finding.IndexPointsNowhere:   anomaly.IndexPointsNowhere,
	finding.IndexWrongOffset:     anomaly.IndexWrongOffset,
	finding.IndexSpanMissing:     anomaly.IndexSpanMissing,
	finding.TimeIndexMissing:     anomaly.TimeIndexMissing,
	finding.TimeIndexEmpty:       anomaly.TimeIndexEmpty,
	finding.TimeIndexFullOfZeros: anomaly.TimeIndexFullOfZeros,
	finding.TimeIndexOutOfOrder:  anomaly.TimeIndexOutOfOrder,
	finding.TimeIndexWrong:       anomaly.TimeIndexWrong,
	finding.TxnIndexMalformed:    anomaly.TxnIndexMalformed,
	finding.TxnIndexMismatch:     anomaly.TxnIndexMismatch,
	finding.TxnIndexBehind:       anomaly.TxnIndexBehind,
}

var indexKinds = map[string]plan.Kind{".index": plan.RebuildIndex, ".timeindex": plan.RebuildTimeIndex, ".txnindex": plan.RebuildTxnIndex}

// rebuildIndexes rebuilds index files from their .log, with one action for each kind of file.
func (w *dirPlanner) rebuildIndexes() {
	if w.swapping() || len(w.findingsIn(w.dir, finding.SegmentOffsetOverflow)) > 0 {
		return // splitting a segment rebuilds its indexes
	}
	list := lists.Filter(w.findingsByDir[w.dir], func(x *locatedFinding) bool {
		return indexAnomalies[x.Code] != "" && (w.wants(x, x.Code) || w.survivesStart(x))
	})
	lists.SortStableBy(list, func(a *locatedFinding) finding.Code { return a.Code })
	faulty := w.faultyIndexes(list)
	var useless []plan.Edit
	emptiesSegment := w.emptiesSegment()
	for _, ext := range lists.SortedKeys(indexKinds) {
		repairs := lists.Filter(list, func(x *locatedFinding) bool { return w.concerns(x, ext) })
		var edits []plan.Edit
		lacksFile := emptiesSegment
		for _, name := range faulty {
			switch base := offsetOf(name); {
			case path.Ext(name) != ext || w.rebuilt[base] || w.edited(name):
			case !w.emptySegment(base):
				edits = append(edits, w.rebuild(base, ext))
			case slices.ContainsFunc(w.indexFiles(base), func(f *logdir.File) bool { return f.Name == name }):
				// Kafka creates the indexes of an empty segment when it needs them, but cannot fill one of 0 bytes.
				useless = append(useless, assemble.Remove(w.path(name)))
			default:
				lacksFile = true
			}
		}
		if len(edits) == 0 {
			continue
		}
		stayMissing := lists.Filter(repairs, func(x *locatedFinding) bool {
			return lacksFile && (x.Code == finding.IndexMissing || x.Code == finding.TimeIndexMissing)
		})
		harm := words.When(slices.ContainsFunc(repairs, func(x *locatedFinding) bool { return lacksTimes(x) && w.survivesStart(x) }), "a start would create an empty one and never fill it, so retention and lookups by time would use the modification time of the .log")
		dismiss(stayMissing) // the indexes of empty segments stay missing in the result
		w.addEdits(indexKinds[ext], edits, lists.Filter(repairs, func(x *locatedFinding) bool { return !slices.Contains(stayMissing, x) }), worstSummary(stayMissing), harm)
	}
	isOfUseless := func(x *locatedFinding) bool {
		isOfEmptySegment := func(a anomaly.Anomaly) bool { return a.File != nil && w.log.Segments[a.Segment].Log.Size == 0 }
		anomalies := w.anomalies(x)
		return x.Code == finding.ZeroCapacityIndex || (len(anomalies) > 0 && len(lists.Without(anomalies, isOfEmptySegment)) == 0)
	}
	w.addEdits(plan.RemoveFile, useless, lists.Filter(list, isOfUseless),
		"the broker creates the indexes of an empty segment itself, and may log a harmless ERROR when it does")
	w.removeOrphans()
}

// faultyIndexes returns the sorted names of the index files that some findings are about.
func (w *dirPlanner) faultyIndexes(list []*locatedFinding) (names []string) {
	for _, x := range list {
		for _, a := range w.anomalies(x) {
			seg := w.log.Segments[a.Segment]
			names = append(names, indexName(&a, seg))
			// A segment rolls when either index is full (LogSegment.shouldRoll).
			if f := seg.TimeIndex; a.Kind == anomaly.ZeroCapacityIndex && f != nil && f.Suffix == logdir.NoSuffix && f.Size == 0 {
				names = append(names, f.Name)
			}
		}
		if w.log.Anomalies.Counts[indexAnomalies[x.Code]] > 256 { // the list of anomalies is incomplete, so any segment may be affected
			for _, seg := range w.log.Segments {
				names = append(names, assemble.SegmentFile(seg.BaseOffset, ".index"), assemble.SegmentFile(seg.BaseOffset, ".timeindex"))
			}
		}
	}
	return lists.Distinct(names)
}

// anomalies returns the listed anomalies of segments that an index finding stands for.
func (w *dirPlanner) anomalies(x *locatedFinding) []anomaly.Anomaly {
	return lists.Without(w.log.Anomalies.Kept, func(a anomaly.Anomaly) bool {
		return a.Kind != indexAnomalies[x.Code] || a.Segment < 0 || a.Segment >= len(w.log.Segments)
	})
}

// concerns reports whether a finding is about a kind of index file.
func (w *dirPlanner) concerns(x *locatedFinding, ext string) bool {
	return slices.ContainsFunc(w.anomalies(x), func(a anomaly.Anomaly) bool { return path.Ext(indexName(&a, w.log.Segments[a.Segment])) == ext })
}

// indexName returns the index file that an anomaly names or finds missing.
func indexName(a *anomaly.Anomaly, seg *logdir.Segment) string {
	if a.File != nil && indexKinds[path.Ext(a.File.Name)] != "" {
		return a.File.Name
	}
	switch a.Kind {
	case anomaly.TimeIndexMissing, anomaly.TimeIndexEmpty, anomaly.TimeIndexFullOfZeros, anomaly.TimeIndexOutOfOrder, anomaly.TimeIndexWrong:
		return assemble.SegmentFile(seg.BaseOffset, ".timeindex")
	case anomaly.TxnIndexMalformed, anomaly.TxnIndexMismatch, anomaly.TxnIndexBehind:
		return assemble.SegmentFile(seg.BaseOffset, ".txnindex")
	}
	return assemble.SegmentFile(seg.BaseOffset, ".index")
}

func (w *dirPlanner) emptySegment(base int64) bool {
	return slices.ContainsFunc(w.log.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == base && s.Log.Size == 0 })
}

// emptiesSegment reports whether an earlier action leaves a segment without batches, and so without indexes.
func (w *dirPlanner) emptiesSegment() bool {
	return w.firstWith(w.firstAction, func(e plan.Edit) bool {
		return e.Op == plan.Compose && e.File == w.path(path.Base(e.File)) && len(e.Pieces) == 0
	}) != nil
}

// survivesStart reports whether even a note needs a repair, because it is about a segment that the next start does not
// read. Kafka creates an empty time index in place of a missing one, and never fills it (LogSegment.sanityCheck). Other
// faults count as notes if the recovery points are lost, but the start mends them only above the new one.
func (w *dirPlanner) survivesStart(x *locatedFinding) bool {
	if w.copy.State != replica.Live {
		return false
	}
	if lacksTimes(x) {
		return slices.ContainsFunc(w.anomalies(x), func(a anomaly.Anomaly) bool { return !w.startReads(a.Segment) && w.log.SegmentTime(a.Segment) >= 0 })
	}
	reliesOnScan := x.Code != finding.IndexStaleEntries && !w.t.Dir.CleanShutdown && w.rewritesRecoveryPoints()
	return reliesOnScan && slices.ContainsFunc(w.anomalies(x), func(a anomaly.Anomaly) bool { return !w.startReads(a.Segment) })
}

func lacksTimes(x *locatedFinding) bool {
	return x.Code == finding.TimeIndexMissing || x.Code == finding.TimeIndexEmpty
}

// startReads reports whether the next start rebuilds the indexes of a segment. Kafka does that if the .index is
// missing, and from the recovery point on after an unclean shutdown. Only the log directory shows the second case.
func (w *dirPlanner) startReads(segment int) bool {
	log := w.log
	if log.Segments[segment].Index == nil {
		return true
	}
	if w.t.Partition != nil || w.t.Dir.CleanShutdown {
		return false
	}
	point := cmp.Or(log.RecoveryPoint, &w.facts.recoveryPoint)
	return segment+1 == len(log.Segments) || *point < log.Segments[segment+1].BaseOffset
}

// removeOrphans removes indexes without a .log. If they show that records are lost, they stay as the only evidence.
func (w *dirPlanner) removeOrphans() {
	harmless := lists.Filter(w.findingsIn(w.dir, finding.IndexOrphan), func(x *locatedFinding) bool { return x.Severity < finding.Loss })
	var edits []plan.Edit
	for _, seg := range w.dir.Segments {
		for _, f := range current(seg.Index, seg.TimeIndex, seg.TxnIndex) {
			if len(harmless) > 0 && seg.Log == nil && !w.edited(f.Name) {
				edits = append(edits, w.remove(f)...)
			}
		}
	}
	w.addEdits(plan.RemoveFile, edits, harmless)
}
