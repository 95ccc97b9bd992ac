package check

import (
	"slices"

	"kafsck/finding"
	"kafsck/logdir"
	"kafsck/replica"
)

// unlessScanned: without a clean shutdown marker the next start rebuilds the indexes
// of the segments from the recovery point on; all others it takes as they are.
func unlessScanned(code finding.Code) func(*view, replica.Anomaly) verdict {
	return func(v *view, a replica.Anomaly) verdict {
		flushed := v.log.RecoveryPoint
		sealed := !v.last(a.Segment) && flushed != nil && *flushed >= v.log.Segments[a.Segment+1].BaseOffset
		if v.marker() || sealed {
			return verdict{code, damage}
		}
		return verdict{code, note}
	}
}

// untrimmed: Kafka takes a sealed segment's newest timestamp from the last entry of its
// .timeindex. If that is zeros, retention dates the segment to 1970 (KAFKA-10207).
func untrimmed(v *view, a replica.Anomaly) verdict {
	if r := v.reading(a.Segment); a.File != nil && a.File.Kind == logdir.KindTimeIndex && !v.last(a.Segment) && v.log.Segments[a.Segment].Log.Size > 0 && (r == readNever || r == readBelow) {
		return verdict{finding.IndexNotTrimmed, damage}
	}
	return verdict{finding.IndexNotTrimmed, note}
}

// zeroCapacity: a clean stop trims the indexes of an empty segment to nothing.
func zeroCapacity(v *view, _ replica.Anomaly) verdict {
	if v.marker() {
		return verdict{finding.ZeroCapacityIndex, note}
	}
	return verdict{finding.ZeroCapacityIndex, warning}
}

// absent: where a directory holds neither index files nor small ones, only the logs
// were copied.
func absent(code finding.Code) func(*view, replica.Anomaly) verdict {
	return func(v *view, _ replica.Anomaly) verdict {
		if onlyLogs(v.log.Partition) {
			return verdict{}
		}
		return verdict{code, note}
	}
}

func onlyLogs(p *logdir.Partition) bool {
	if p.EpochsFile != nil || p.MetaFile != nil {
		return false
	}
	return !slices.ContainsFunc(p.Segments, func(s *logdir.Segment) bool { return s.Index != nil || s.TimeIndex != nil })
}

// indexRules judge the anomalies of the files beside a .log.
var indexRules = []rule{
	{replica.IndexMissing, absent(finding.IndexMissing), plural("segment has no .index", "segments have no .index")},
	{replica.TimeIndexMissing, absent(finding.TimeIndexMissing), plural("segment has no .timeindex", "segments have no .timeindex")},
	{replica.TimeIndexEmpty, is(finding.TimeIndexEmpty, note), plural("closed segment has a .timeindex without entries", "closed segments have a .timeindex without entries")},
	{replica.ZeroCapacityIndex, zeroCapacity, plural("index file of the empty active segment has 0 bytes", "index files of the empty active segment have 0 bytes")},
	{replica.IndexMisaligned, is(finding.IndexMisaligned, warning), plural("index file size is not a multiple of the entry size", "index file sizes are not multiples of the entry size")},
	{replica.IndexNotTrimmed, untrimmed, plural("index file has its preallocated size", "index files have their preallocated size")},
	{replica.IndexFullOfZeros, unlessScanned(finding.IndexFullOfZeros), plural(".index is full of zeros and holds no entry", ".index files are full of zeros and hold no entry")},
	{replica.TimeIndexFullOfZeros, unlessScanned(finding.TimeIndexFullOfZeros), plural(".timeindex is full of zeros and holds no entry", ".timeindex files are full of zeros and hold no entry")},
	{replica.IndexStale, is(finding.IndexStaleEntries, note), plural("index file keeps entries from before a truncation", "index files keep entries from before a truncation")},
	{replica.IndexOutOfOrder, is(finding.IndexOutOfOrder, damage), plural("entry of an .index does not ascend", "entries of an .index do not ascend")},
	{replica.TimeIndexOutOfOrder, is(finding.TimeIndexOutOfOrder, damage), plural("entry of a .timeindex does not ascend", "entries of a .timeindex do not ascend")},
	{replica.IndexPointsNowhere, is(finding.IndexPointsNowhere, damage), plural("entry of an .index points to no batch", "entries of an .index point to no batch")},
	{replica.IndexWrongOffset, is(finding.IndexWrongOffset, damage), plural("entry of an .index has an offset that its batch does not have", "entries of an .index have offsets that their batches do not have")},
	{replica.TimeIndexWrong, is(finding.TimeIndexWrong, warning), plural("entry of a .timeindex contradicts the batches", "entries of a .timeindex contradict the batches")},
	{replica.IndexSpanMissing, is(finding.IndexSpanMissing, warning), plural("part of a segment has no index entry", "parts of segments have no index entry")},
	{replica.TxnIndexMalformed, is(finding.TxnIndexMalformed, damage), plural("entry of a .txnindex cannot be right", "entries of a .txnindex cannot be right")},
	{replica.TxnIndexMismatch, is(finding.TxnIndexMismatch, damage), plural("aborted transaction differs between .txnindex and .log", "aborted transactions differ between .txnindex and .log")},
	{replica.TxnDataWithoutMarker, is(finding.TxnDataWithoutMarker, damage), plural("aborted transaction has records but no marker", "aborted transactions have records but no markers")},
	{replica.TxnIndexBehind, is(finding.TxnIndexBehind, note), plural(".txnindex lacks the newest aborted transactions", ".txnindex files lack the newest aborted transactions")},
	{replica.SnapshotMalformed, is(finding.ProducerSnapshotCorrupt, warning), plural("producer snapshot cannot be read", "producer snapshots cannot be read")},
	{replica.SnapshotContent, is(finding.ProducerSnapshotContent, warning), plural("producer in a snapshot contradicts the batches before it", "producers in snapshots contradict the batches before them")},
	{replica.NotCompared, is(finding.NotCompared, note), plural("file was not compared to its end", "files were not compared to their ends")},
}
