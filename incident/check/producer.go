package check

import (
	"fmt"

	"kafsck/incident/finding"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// inDenseLog applies a rule only to logs that are not compacted, because compaction removes batches and with them their
// sequence numbers.
func inDenseLog(code finding.Code, severity finding.Severity) func(*view, anomaly.Anomaly) verdict {
	return func(v *view, _ anomaly.Anomaly) verdict {
		if v.s.Compacted || v.Sparse || !v.State.Served() {
			return verdict{}
		}
		return verdict{code, severity}
	}
}

// sequenceGap ignores skipped sequence numbers that a gap below the log start explains. A follower leaves such a gap
// when it truncates to an offset inside a batch, and then fetches from its log start.
func sequenceGap(v *view, a anomaly.Anomaly) verdict {
	isHidden := func(gap anomaly.Anomaly) bool { return replica.IsGap(gap) && gap.To <= min(a.From, v.LogStartOffset) }
	if v.Anomalies.Any(isHidden) {
		return verdict{}
	}
	return inDenseLog(finding.SequenceGap, warning)(v, a)
}

// producerRules check that the batches of one producer are consistent with each other.
var producerRules = []rule{
	{anomaly.SequenceGap, sequenceGap, "batch skips producer sequence numbers", "batches skip producer sequence numbers"},
	{anomaly.FirstSequence, inDenseLog(finding.SequenceStart, note), "producer does not begin with sequence 0, so its first records are not in the log", "producers do not begin with sequence 0, so their first records are not in the log"},
	{anomaly.SequenceRepeat, inDenseLog(finding.SequenceRepeat, warning), "batch repeats producer sequence numbers", "batches repeat producer sequence numbers"},
	{anomaly.ProducerEpochBack, is(finding.ProducerEpochRegression, damage), "batch has an older producer epoch than the one before it", "batches have older producer epochs than those before them"},
	{anomaly.CoordinatorEpochBack, is(finding.CoordinatorEpochRegression, note), "transaction marker has an older coordinator epoch than the one before it", "transaction markers have older coordinator epochs than those before them"},
	{anomaly.MarkerInvalid, is(finding.TransactionMarkerInvalid, damage), "control batch of a producer holds no transaction marker", "control batches of producers hold no transaction markers"},
	{anomaly.ProducersNotCompared, is(finding.ProducersNotCompared, note), "", "" /* see summaries */},
}

// cleanerStuck reports damage that stops compaction. The cleaner reads from its position on. At bytes that it cannot
// read, it gives up on the partition until the next start, so its position never passes them
// (LogCleaner.CleanerThread.cleanFilthiestLog, LogCleanerManager.markPartitionUncleanable).
func (v *view) cleanerStuck() []finding.Finding {
	l := v.Log
	n := len(l.Segments)
	if n == 0 || l.State != replica.Live || !v.s.Compacted {
		return nil
	}
	position, from, known := l.Segments[0].BaseOffset, "the log start offset, since cleaner-offset-checkpoint has no entry", false
	cleaner := l.Partition.Cleaner()
	if line, ok := cleaner.Loaded(); ok {
		position, from, known = line, cleaner.File.Path, true
	}
	if !known && !v.s.PolicyKnown {
		return nil
	}
	active := l.Segments[n-1].BaseOffset
	if position > l.LogEndOffset || position < l.Segments[0].BaseOffset {
		return nil // reported as cleaner-position-out-of-range
	}
	first := -1
	anomalies := l.Anomalies.Kept
	for i := range anomalies {
		a := &anomalies[i]
		if a.File != nil || !stopsCleaner(a) {
			continue
		}
		behind := a.To > position
		if a.From < 0 {
			behind = a.Segment == n-1 || l.Segments[a.Segment+1].BaseOffset > position
		}
		if behind && (first < 0 || earlier(a, &anomalies[first])) {
			first = i
		}
	}
	if first < 0 {
		return nil
	}
	a := anomalies[first]
	dirty, segments := int64(0), 0
	for i, s := range l.Segments {
		if i == n-1 || l.Segments[i+1].BaseOffset > position {
			dirty += s.Log.Size
			segments++
		}
	}
	at := v.location(a)
	what := fmt.Sprintf("position %d of %s", a.Position, v.file(a))
	if a.From >= 0 {
		what = span(a.From, a.To)
	}
	wait := fmt.Sprintf("not compacted: %s, up to and including the active segment at offset %d (%s)", words.Quantity(segments, "segment"), active, inBytes(dirty))
	if a.Segment == n-1 {
		wait += "; the cleaner reaches the damage when the active segment is rolled"
	}
	f := raise(finding.CleanerStuckBefore, damage, at, fmt.Sprintf("the log cleaner is at offset %d and cannot get past %s, so %s in %s are never compacted", position, what, inBytes(dirty), words.Quantity(segments, "segment")),
		finding.Evidence{Claim: from, Got: fmt.Sprintf("%d, the first offset that is not compacted", position)},
		v.evidence(a),
		says("%s", wait))
	return only(f)
}

// stopsCleaner reports whether an anomaly makes the cleaner fail. Cleaner.buildOffsetMapForSegment and cleanInto check
// each CRC and decode each record. Zeros after the last batch of a segment stop them too (KAFKA-5431).
func stopsCleaner(a *anomaly.Anomaly) bool {
	switch a.Kind {
	case anomaly.BadChecksum, UnknownMagic, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.RecordInvalid, anomaly.CodecUnknown, anomaly.LZ4HeaderChecksum:
		return true
	}
	return false
}

func earlier(a, b *anomaly.Anomaly) bool {
	return a.Segment < b.Segment || a.Segment == b.Segment && a.Position < b.Position
}
