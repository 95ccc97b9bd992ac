package check

import (
	"fmt"
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Offsets compares a log's entries in the checkpoint files with its ends and with each other. If the log was not read,
// it makes only the checks that need no record.
func Offsets(l *replica.Log, s Subject) []finding.Finding {
	if !l.State.Served() {
		return nil
	}
	return slices.Concat(logStart(l, s), shortOfOwnPast(l, s), cleanerPosition(l, s))
}

// logStart reports a log start offset above the log end, for which LogLoader.load deletes all segments. That is right
// if another file confirms the deletion. It also reports one that is negative, or that the other files contradict.
func logStart(l *replica.Log, s Subject) []finding.Finding {
	d := l.Partition.LogDir
	v, ok := d.LogStarts.Line(l.Partition)
	if !ok || len(l.Segments) == 0 {
		return nil
	}
	at := s.At(d.LogStarts.File.Path)
	var f finding.Finding
	switch first := l.Segments[0].BaseOffset - s.RemoteOffsets; {
	case v < 0:
		f = raisef(finding.LogStartNegative, warning, at, "log-start-offset-checkpoint has the negative offset %d", v)
	case v > l.LogEndOffset && l.LogEndOffset > first && !s.Extent.Line.IsProved():
		at.From, at.To = first, l.LogEndOffset
		f = raise(finding.LogStartBeyondEnd, loss, at, fmt.Sprintf("log-start-offset-checkpoint says %d, but the log has only %s, so the next start deletes every record", v, span(first, l.LogEndOffset)),
			mismatch(d.LogStarts.File.Path, fmt.Sprintf("at most %d", l.LogEndOffset), fmt.Sprint(v)))
	// An empty log would begin again at that offset, and its followers would delete the leader's records below it.
	case s.Extent.IsLineWrong() && (v <= l.LogEndOffset || len(l.Checkpoint) > 0):
		at.From = max(first, s.Extent.ProvedDeletion())
		at.To = v
		f = raise(finding.LogStartOutdated, loss, at, fmt.Sprintf("log-start-offset-checkpoint says %d, which no other file confirms, so the next start hides %s", v, span(at.From, v)),
			says("%s", s.Extent.Line.Why))
	case s.Extent.HasUncutEpochs():
		f = raisef(finding.EpochStartWrong, warning, s.At(l.Partition.EpochsFile.Path), "leader-epoch-checkpoint begins below the log start, %d, which another replica confirms", v)
	default:
		return nil
	}
	return only(f)
}

// shortOfOwnPast reports a high watermark or recovery point above the log end. If the log ends in a torn batch or in
// zeros, the finding about that tail reports it instead.
func shortOfOwnPast(l *replica.Log, s Subject) []finding.Finding {
	if newView(l, s).torn || endsInCleanedGap(l) {
		return nil
	}
	hw, end := l.HighWatermark, l.LogEndOffset
	from := max(end, s.Extent.ResumesAt()) // the offsets between were deleted
	var f finding.Finding
	flushed := l.RecoveryPoint
	switch {
	case hw != nil && *hw > from:
		at := s.At(l.HighWatermarkFile.Path)
		at.From, at.To = from, *hw
		code, summary := finding.ReplicaFarBehindOwnHW, fmt.Sprintf("this replica's high watermark is %d, but its log ends at %d, so it has lost %s", *hw, end, span(from, *hw))
		var evidence []finding.Evidence
		if left := leftovers(l); showRemovedSegment(l, left) {
			code = finding.ActiveSegmentRemoved
			summary = fmt.Sprintf("the newest segment is missing: the log ends at %d, but the high watermark is %d, and index or snapshot files for later offsets remain", end, *hw)
			evidence = fileList(left)
		}
		evidence = append([]finding.Evidence{mismatch(l.HighWatermarkFile.Path, fmt.Sprintf("at most the log end, %d", end), fmt.Sprint(*hw))}, evidence...)
		if flushed != nil && *flushed > end {
			evidence = append(evidence, says("the recovery point shows that the log had been flushed up to offset %d", *flushed))
		}
		f = raise(code, loss, at, summary, evidence...)
	case flushed != nil && *flushed > from && len(l.Segments) > 0:
		file := l.Partition.LogDir.RecoveryPoints.File.Path
		at := s.At(file)
		at.From, at.To = from, *flushed
		f = raise(finding.RecoveryPointBeyondEnd, warning, at, fmt.Sprintf("this replica had flushed up to offset %d, but its log ends at %d", *flushed, end),
			mismatch(file, fmt.Sprintf("at most the log end, %d", end), fmt.Sprint(*flushed)))
	default:
		return nil
	}
	return only(f)
}

// endsInCleanedGap reports whether a follower has truncated its log to an offset that its cleaner had emptied. That leaves a
// cleaned segment as the active one, a producer snapshot at the offset, and a cleaner's line that has gone back to the segment
// (LogManager.truncateTo). After the removal of a segment, that line would be higher.
func endsInCleanedGap(l *replica.Log) bool {
	cleaner := l.Partition.Cleaner()
	last := len(l.Segments) - 1
	if last < 0 || (cleaner.IsListed() && !cleaner.Is(l.Segments[last].BaseOffset)) {
		return false
	}
	left := leftovers(l)
	if len(left) != 1 || left[0].Kind != logdir.KindProducerSnapshot {
		return false
	}
	hasGap := l.Anomalies.Any(func(a anomaly.Anomaly) bool { return a.Kind == anomaly.Gap && a.Segment == last })
	isCleaned := hasGap || (l.Sparse && last == 0)
	return isCleaned && l.HighWatermark != nil && *l.HighWatermark == left[0].BaseOffset
}

// showRemovedSegment reports whether the leftovers of a log are those of a segment. A clean shutdown writes a snapshot at
// the log end too, so damage at that end leaves one above the last readable batch.
func showRemovedSegment(l *replica.Log, left []*logdir.File) bool {
	hasIndex := slices.ContainsFunc(left, func(f *logdir.File) bool { return f.Kind != logdir.KindProducerSnapshot })
	last := len(l.Segments) - 1
	endsInDamage := l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		isDamage := a.Kind == anomaly.BadChecksum || a.Kind == anomaly.JunkBytes
		return isDamage && a.Segment == last && a.Position+a.Length == l.Segments[last].Log.Size
	})
	return hasIndex || (len(left) > 0 && !endsInDamage)
}

// leftovers returns the producer snapshots and indexes that remain of segments above the log end.
func leftovers(l *replica.Log) (out []*logdir.File) {
	for _, seg := range l.Partition.Segments {
		if seg.Log != nil || seg.Suffix != logdir.NoSuffix {
			continue
		}
		for _, f := range []*logdir.File{seg.Index, seg.TimeIndex, seg.TxnIndex, seg.Snapshot} {
			if f != nil && (f.BaseOffset > l.LogEndOffset || f.BaseOffset == l.LogEndOffset && f.Kind != logdir.KindProducerSnapshot) {
				out = append(out, f)
			}
		}
	}
	return out
}

// cleanerPosition checks that the first dirty offset is between the first segment and the start of the active one.
func cleanerPosition(l *replica.Log, s Subject) []finding.Finding {
	d := l.Partition.LogDir
	v, ok := d.CleanerOffsets.Line(l.Partition)
	// Kafka keeps the line of a topic that is no longer compacted, and retention then passes it.
	if !ok || len(l.Segments) == 0 || !s.Compacted {
		return nil
	}
	// If the leader epochs begin earlier, the older segments were not copied, or oldestRemoved reports them.
	hadOffset := len(l.Checkpoint) > 0 && l.Checkpoint[0].StartOffset <= v
	isCopiedInPart := hadOffset && !s.OthersBeginEarlier
	// Retention has passed the line, perhaps under an earlier policy. The cleaner moves it up in its next round.
	isExpired := !hadOffset && (s.AlsoDeletes || (v >= 0 && len(l.Checkpoint) > 0))
	first, active := l.Segments[0].BaseOffset, lists.Last(l.Segments).BaseOffset
	where := ""
	switch {
	case v > l.LogEndOffset:
		where = fmt.Sprintf("above the log end, %d", l.LogEndOffset)
	case v < first && (isExpired || isCopiedInPart || l.Partition.OmittedSegments() > 0):
		return nil
	case v < first:
		where = fmt.Sprintf("below the first segment, %d", first)
	case v > max(active, s.Extent.DeletedBelow()): // after a deletion of records, the cleaner moves its line to the log start
		where = fmt.Sprintf("inside the active segment, which begins at %d", active)
	default:
		return nil
	}
	f := raise(finding.CleanerPositionOutOfRange, warning, s.At(d.CleanerOffsets.File.Path), fmt.Sprintf("the log cleaner's checkpoint is at offset %d, %s", v, where),
		mismatch(d.CleanerOffsets.File.Path, fmt.Sprintf("%d to %d", first, active), fmt.Sprint(v)))
	f.Unrepairable = hadOffset && v < first // the broker may have those segments, so no start waits for a plan
	return only(f)
}
