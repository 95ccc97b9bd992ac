package check

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
)

// unlessScanned lowers a finding to a note if the next start rebuilds the index. Without a clean shutdown marker, it
// rebuilds those from the recovery point on, and trusts all others.
func unlessScanned(code finding.Code) func(*view, anomaly.Anomaly) verdict {
	return func(v *view, a anomaly.Anomaly) verdict {
		flushed := v.RecoveryPoint
		sealed := !v.last(a.Segment) && flushed != nil && *flushed >= v.Segments[a.Segment+1].BaseOffset
		if v.marker() || sealed {
			return verdict{code, damage}
		}
		return verdict{code, note}
	}
}

// untrimmed judges an index that still ends in zeros. Kafka takes the newest timestamp of a segment that it does not
// recover from the last entry of the .timeindex. If that is zero, retention dates the segment to 1970 (KAFKA-10207,
// KAFKA-20979).
func untrimmed(v *view, a anomaly.Anomaly) verdict {
	datesRecords := a.File != nil && a.File.Kind == logdir.KindTimeIndex && v.Segments[a.Segment].Log.Size > 0
	if datesRecords && v.keepsIndexes(a.Segment) {
		return verdict{finding.IndexNotTrimmed, damage}
	}
	return verdict{finding.IndexNotTrimmed, note}
}

// keepsIndexes reports whether the next start uses the indexes of a segment as they are.
func (v *view) keepsIndexes(segment int) bool {
	if !v.marker() && v.last(segment) {
		return false // this is every killed broker, so a prediction would be wasted
	}
	r := v.reading(segment)
	if r == readUnknown {
		return v.State.Served() && v.marker() && v.Segments[segment].Index != nil
	}
	return r == readNever || r == readBelow
}

// zeroCapacity judges index files of 0 bytes. A clean shutdown leaves them for an empty segment.
func zeroCapacity(v *view, _ anomaly.Anomaly) verdict {
	if v.marker() {
		return verdict{finding.ZeroCapacityIndex, note}
	}
	return verdict{finding.ZeroCapacityIndex, warning}
}

// absent judges a missing index. If a directory has neither indexes nor small files, only its logs were copied, and
// there is nothing to report.
func absent(code finding.Code) func(*view, anomaly.Anomaly) verdict {
	return func(v *view, _ anomaly.Anomaly) verdict {
		if onlyLogs(v.Partition) {
			return verdict{}
		}
		return verdict{code, note}
	}
}

// txnIndexMismatch is only a note if the .txnindex may not have been copied, or no consumer can read the transaction.
func txnIndexMismatch(v *view, a anomaly.Anomaly) verdict {
	// Records were deleted up to a transaction's marker or beyond. A restart then forgot the transaction before its marker
	// came, or the cleaner kept its records but dropped its entry. For the cleaner, the deletion need not have been checkpointed.
	start := v.LogStartOffset
	if v.s.Compacted || v.Sparse {
		start = max(start, v.s.Extent.DeletedBelow())
	}
	isDeleted := 0 <= a.From && a.From < start && a.To-1 <= start
	if isDeleted || (a.File == nil && v.Partition.IsLoose()) {
		return verdict{finding.TxnIndexMismatch, note}
	}
	return verdict{finding.TxnIndexMismatch, damage}
}

func onlyLogs(p *logdir.Partition) bool {
	if p.EpochsFile != nil || p.MetaFile != nil {
		return false
	}
	return !slices.ContainsFunc(p.Segments, func(s *logdir.Segment) bool { return s.Index != nil || s.TimeIndex != nil })
}

// indexRules judge the anomalies of the files beside a .log.
var indexRules = []rule{
	{anomaly.IndexMissing, absent(finding.IndexMissing), "segment has no .index", "segments have no .index"},
	{anomaly.TimeIndexMissing, absent(finding.TimeIndexMissing), "segment has no .timeindex", "segments have no .timeindex"},
	{anomaly.TimeIndexEmpty, is(finding.TimeIndexEmpty, note), "closed segment has a .timeindex without entries", "closed segments have a .timeindex without entries"},
	{anomaly.ZeroCapacityIndex, zeroCapacity, "index file of the empty active segment has 0 bytes", "index files of the empty active segment have 0 bytes"},
	{anomaly.IndexMisaligned, is(finding.IndexMisaligned, warning), "index file size is not a multiple of the entry size", "index file sizes are not multiples of the entry size"},
	{anomaly.IndexNotTrimmed, untrimmed, "index file has its preallocated size", "index files have their preallocated size"},
	{anomaly.IndexFullOfZeros, unlessScanned(finding.IndexFullOfZeros), ".index is full of zeros and holds no entry", ".index files are full of zeros and hold no entry"},
	{anomaly.TimeIndexFullOfZeros, unlessScanned(finding.TimeIndexFullOfZeros), ".timeindex is full of zeros and holds no entry", ".timeindex files are full of zeros and hold no entry"},
	{anomaly.IndexStale, is(finding.IndexStaleEntries, note), "index file keeps entries from before a truncation", "index files keep entries from before a truncation"},
	{anomaly.IndexOutOfOrder, is(finding.IndexOutOfOrder, damage), ".index entry is out of order", ".index entries are out of order"},
	{anomaly.TimeIndexOutOfOrder, is(finding.TimeIndexOutOfOrder, damage), ".timeindex entry is out of order", ".timeindex entries are out of order"},
	{anomaly.IndexPointsNowhere, is(finding.IndexPointsNowhere, damage), ".index entry does not point to a batch", ".index entries do not point to batches"},
	{anomaly.IndexWrongOffset, is(finding.IndexWrongOffset, damage), ".index entry has the wrong offset for its batch", ".index entries have the wrong offsets for their batches"},
	{anomaly.TimeIndexWrong, is(finding.TimeIndexWrong, warning), ".timeindex entry does not match the batches", ".timeindex entries do not match the batches"},
	{anomaly.IndexSpanMissing, is(finding.IndexSpanMissing, warning), "part of a segment has no index entry", "parts of segments have no index entry"},
	{anomaly.TxnIndexMalformed, is(finding.TxnIndexMalformed, damage), ".txnindex entry is invalid", ".txnindex entries are invalid"},
	{anomaly.TxnIndexMismatch, txnIndexMismatch, "aborted transaction differs between .txnindex and .log", "aborted transactions differ between .txnindex and .log"},
	{anomaly.TxnDataWithoutMarker, is(finding.TxnDataWithoutMarker, damage), "aborted transaction has records but no marker", "aborted transactions have records but no markers"},
	{anomaly.TxnIndexBehind, is(finding.TxnIndexBehind, note), ".txnindex lacks the newest aborted transactions", ".txnindex files lack the newest aborted transactions"},
	{anomaly.SnapshotMalformed, is(finding.ProducerSnapshotCorrupt, warning), "producer snapshot cannot be read", "producer snapshots cannot be read"},
	{anomaly.SnapshotContent, is(finding.ProducerSnapshotContent, warning), "producer in a snapshot does not match its batches in the log", "producers in snapshots do not match their batches in the log"},
	{anomaly.NotCompared, is(finding.NotCompared, note), "file was only partly checked against the .log", "files were only partly checked against the .log"},
}
