package repair

import (
	"cmp"
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/copywindow"
)

// After a crash, Kafka checks each log from its recovery point on, rebuilds those indexes, and truncates the log at the
// first damaged batch. A recovery point that is too high leaves a torn segment in service. One that is too low costs
// hours, and every record after some old damage.

// flushedWithin is how long a closed segment may stay in the page cache. Kafka flushes it just after the roll, and Linux
// after 30 seconds, but both lag on a busy disk.
func flushedWithin(t clusterstate.Timing) time.Duration { return t.Unflushed().Longest() / 3 }

// rewritesRecoveryPoints reports whether the log gets a line in a new recovery-point-offset-checkpoint.
func (w *dirPlanner) rewritesRecoveryPoints() bool {
	isOfRoot := func(x *locatedFinding) bool { return x.target == w.t && w.wants(x, finding.RecoveryPointFileMalformed) }
	return w.t.Partition == nil && slices.ContainsFunc(w.findingsByDir[nil], isOfRoot)
}

// chooseRecoveryPoint returns the log's line for a recovery-point-offset-checkpoint that is written again.
func (w *dirPlanner) chooseRecoveryPoint() int64 {
	if entry := entryOf(w.t, plan.RecoveryPoints, w.dir); entry >= 0 && entry <= w.log.LogEndOffset {
		return entry
	}
	segments := w.log.Segments
	if len(segments) == 0 {
		return 0
	}
	first := len(segments) - 1
	if w.t.Dir.CleanShutdown || w.facts.isIntact { // apply flushes an intact log
		return segments[first].BaseOffset
	}
	crash := w.lastSignOfLife()
	if crash.IsZero() {
		return segments[w.firstUnflushedWithoutFileTimes()].BaseOffset
	}
	for first > 0 && !flushedBefore(crash, segments[first-1], &w.copy.Disk.Window) {
		first--
	}
	return segments[first].BaseOffset
}

// firstUnflushedWithoutFileTimes returns the index of the first segment that a start has to recover. A follower that catches
// up writes old records within seconds, so their timestamps prove nothing for a segment whose end is torn.
func (w *dirPlanner) firstUnflushedWithoutFileTimes() int {
	first := len(w.log.Segments) - 1
	for first > 0 && !w.flushedByRecordTimes(first-1) {
		first--
	}
	for i := range first {
		if w.hasTornEnd(i) {
			return i
		}
	}
	return first
}

// hasTornEnd also reads the end of the segment, which a quick run may have skipped.
func (w *dirPlanner) hasTornEnd(segment int) bool {
	isSeen := w.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Segment == segment && (a.Kind == anomaly.TornTail || a.Kind == anomaly.ZeroTail)
	})
	if isSeen || w.log.FromBundle() {
		return isSeen
	}
	tail, found, err := replica.ReadTail(w.log.Segments[segment], copywindow.MaxTailBytes)
	return err == nil && found && tail.Torn
}

// isIntact reports whether this run has checked every batch, index and snapshot of the log, and found its closed
// segments without a fault. Notes count too, because most are faults that the next start is expected to mend.
func (w *dirPlanner) isIntact() bool {
	wasChecked := !w.isUnchecked && !w.SomeFindings && w.readInFull()
	if !wasChecked || w.log.Swapped {
		return false
	}
	hasFinding := slices.ContainsFunc(w.findingsByDir[w.dir], func(x *locatedFinding) bool { return x.Severity > finding.Note })
	return !hasFinding && !w.log.Anomalies.Any(func(a anomaly.Anomaly) bool {
		// A start always recovers the active segment, and each one without an .index.
		isRecoveredAnyway := a.Segment >= len(w.log.Segments)-1 || (a.Segment >= 0 && w.log.Segments[a.Segment].Index == nil)
		return !isRecoveredAnyway
	})
}

// flushedBefore reports whether all files of a closed segment were written long before a crash. The .log alone does not
// show that, because the roll writes the indexes.
func flushedBefore(crash time.Time, s *logdir.Segment, window *copywindow.Window) bool {
	var written time.Time
	for _, f := range current(s.Log, s.Index, s.TimeIndex, s.TxnIndex) {
		at := window.Times.Of(f)
		isFromCrashedRun := at.Before(crash.Add(flushedWithin(window.Timing)))
		if isFromCrashedRun && at.After(written) {
			written = at
		}
	}
	return !written.IsZero() && written.Before(crash.Add(-flushedWithin(window.Timing)))
}

// flushedByRecordTimes is flushedBefore for copies without file times. A segment was closed before the last record of
// the next one, and the broker ran until the last record of the log.
func (w *dirPlanner) flushedByRecordTimes(segment int) bool {
	closed := w.log.SegmentTime(segment + 1)
	isBeforeActive := segment+2 == len(w.log.Segments)
	return !isBeforeActive && closed >= 0 && closed < w.log.MaxTimestamp-flushedWithin(w.copy.Disk.Window.Timing).Milliseconds()
}

// lastSignOfLife returns a time at which the broker still ran, or the zero time. A time that is too late would pass
// over unflushed segments, so no single file decides that somebody may have touched since.
func (w *dirPlanner) lastSignOfLife() time.Time {
	times := w.copy.Disk.Window.Times
	dir := w.t.Dir
	watermarks := dir.HighWatermarks // a running broker writes them every few seconds
	if watermarks != nil && watermarks.Malformed == nil && len(watermarks.Entries) > 0 {
		return slices.MinFunc([]time.Time{times.Of(watermarks.File), w.lastAppend(w.t, times)}, time.Time.Compare)
	}
	var ofMetadata time.Time
	for _, d := range dir.Broker.Dirs {
		if d.Metadata != nil {
			ofMetadata = times.Of(d.Metadata.ActiveLog())
		}
	}
	return cmp.Or(ofMetadata, times.Of(w.dir.ActiveLog()))
}

// lastAppend returns when a root's broker last wrote to any log.
func (b *builder) lastAppend(t *assemble.Target, times copywindow.FileTimes) time.Time {
	last, isKnown := b.appended[t]
	if isKnown {
		return last
	}
	for _, d := range t.Dir.Broker.Dirs {
		for _, p := range append(slices.Clip(d.Partitions), d.Metadata) {
			if p != nil && times.Of(p.ActiveLog()).After(last) {
				last = times.Of(p.ActiveLog())
			}
		}
	}
	b.appended[t] = last
	return last
}

// raiseRecoveryPoints shortens the next start. It moves the recovery point of each intact log to its end.
func (b *builder) raiseRecoveryPoints(t *assemble.Target) {
	list := b.findingsOfRoot(t, finding.RecoveryWillScan)
	isEditable := t.Dir.RecoveryPoints != nil && t.Dir.RecoveryPoints.Malformed == nil && !b.writes(t, plan.RecoveryPoints)
	if len(list) == 0 || t.Dir.CleanShutdown || !isEditable {
		return
	}
	a := plan.Action{Kind: plan.FixLine}
	for _, f := range b.dirs[t] {
		dir := f.dir
		key := lineKey{t, plan.RecoveryPoints, dir.Topic, dir.Partition}
		at, _ := t.Dir.RecoveryPoints.Line(dir)
		canRise := dir.State == logdir.Live && f.isIntact && at < f.end
		if canRise && !b.lines[key] && !b.hasAction(t, dir) {
			b.editLine(&a, key, new(f.end))
		}
	}
	if len(a.Edits) > 0 {
		b.addTo(t, nil, a, list, plan.RecoveryPoints+": raises "+words.Quantity(len(a.Edits), "line")+" to the log end",
			"every CRC, index and snapshot of these logs was verified, so scanning their last segments is enough")
	}
}
