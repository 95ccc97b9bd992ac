package prestart

import (
	"math"
	"time"

	"kafsck/replica/keptend"
)

const (
	// minBytes are kept of each log, because producers choose the timestamps.
	minBytes = 1 << 20
)

// The classes of risk, as a file records them.
const (
	writtenAlone = iota + 1
	aboveWatermark
	recent
	lackedByReplica
)

// wants reports whether a batch belongs to a pass. A nil value stands for none.
type wants func(keptend.Batch) bool

// pass takes one kind of records from all logs.
type pass struct {
	risk int
	// concerns rules out a log without reading it.
	concerns func(*logEnd) bool
	// batches is called once the last batch of the log is known.
	batches func(*logEnd) wants
	// bytes takes the place of batches for a pass that extends each end to about that size.
	bytes int64
	// withCoordinators adds the coordinators' logs for the period of the other logs' batches.
	withCoordinators bool
	// asMuchAsFits lets the default limit apply to clones too.
	asMuchAsFits bool
	// lastMinute applies the limits of a healthy restart.
	lastMinute bool
}

// passes are in the order of risk.
var passes = []pass{
	{risk: writtenAlone, concerns: func(l *logEnd) bool { return l.isTruncated }, withCoordinators: true, batches: (*logEnd).truncated},
	{risk: writtenAlone, concerns: (*logEnd).wasAlone, withCoordinators: true, batches: func(l *logEnd) wants { return l.whileAlone(0) }},
	{risk: writtenAlone, concerns: (*logEnd).wasAlone, withCoordinators: true, batches: func(l *logEnd) wants { return l.whileAlone(l.delay) }},
	{risk: aboveWatermark, concerns: func(l *logEnd) bool { return l.atRisk && l.HighWatermark != nil }, withCoordinators: true, batches: (*logEnd).aboveWatermark},
	{risk: recent, concerns: func(l *logEnd) bool { return l.atRisk || l.isEvidence }, batches: (*logEnd).recent},
	{risk: lackedByReplica, concerns: func(l *logEnd) bool { return l.outOfSyncMs != never }, withCoordinators: true,
		batches: func(l *logEnd) wants { return l.since(l.outOfSyncMs - l.recentMs()) }},
	{risk: lackedByReplica, concerns: func(l *logEnd) bool { return l.atRisk && l.Bytes() < minBytes }, bytes: minBytes},
	{risk: lackedByReplica, concerns: func(l *logEnd) bool { return l.LastMinute }, lastMinute: true, batches: (*logEnd).lastMinute},
	{risk: lackedByReplica, concerns: func(l *logEnd) bool { return !l.isWanted() && l.mayBeShort() }, batches: (*logEnd).lastIfShort},
	{risk: lackedByReplica, concerns: func(l *logEnd) bool { return l.unknown }, asMuchAsFits: true, bytes: unlimited},
}

// recentMs covers what another replica may lack although it is in the ISR: its lag, and its unflushed writes.
func (l *logEnd) recentMs() int64 {
	return 2*l.timing.FollowerLag().UsualMs + l.timing.Unflushed().UsualMs
}

func (l *logEnd) wasAlone() bool { return l.aloneMs != never }

// since wants what was written from a time on. The producers' clocks and the broker's may differ, so either counts.
func (l *logEnd) since(ms int64) wants {
	if ms > max(l.writtenMs, l.newestMs) {
		return nil
	}
	timestamp := max(min(ms, l.newestMs-(l.writtenMs-ms)), 0) // a batch without a time counts as old
	return func(b keptend.Batch) bool { return b.TimeMs >= timestamp }
}

// whileAlone also goes by leader epochs and by the times of the segments, which no producer chooses.
func (l *logEnd) whileAlone(delay time.Duration) wants {
	if l.Last.Epoch > l.lastEpoch {
		return nil // it has followed another leader since
	}
	rolledAfter := math.MaxInt
	for i := len(l.source) - 1; i >= 0 && l.hasFileTimes && l.source[i].Log.ModTime.UnixMilli() > l.aloneMs; i-- {
		rolledAfter = i
	}
	return either(l.since(l.aloneMs-delay.Milliseconds()), func(b keptend.Batch) bool { return b.Epoch >= l.aloneEpoch || b.Segment > rolledAfter })
}

func (l *logEnd) truncated() wants {
	return func(b keptend.Batch) bool { return b.End > l.truncatedFrom }
}

func (l *logEnd) aboveWatermark() wants {
	if l.Last.End <= *l.HighWatermark {
		return nil
	}
	return func(b keptend.Batch) bool { return b.End > *l.HighWatermark }
}

func (l *logEnd) recent() wants { return l.since(l.writtenMs - l.recentMs()) }

// lastMinute wants what the other replicas may not have flushed when this broker stopped cleanly. If they lose power
// then, and one of them leads again, this start truncates the only copy.
func (l *logEnd) lastMinute() wants {
	return either(l.since(l.writtenMs-l.timing.Unflushed().UsualMs), func(b keptend.Batch) bool { return b.LastBatch == l.Last })
}

// lastIfShort wants the last batch of a log that nothing truncates, if the start lowers its high watermark. An only replica
// has no other proof of that loss.
func (l *logEnd) lastIfShort() wants {
	if !l.EndsBelowWatermark() {
		return nil
	}
	return func(b keptend.Batch) bool { return b.LastBatch == l.Last }
}

func either(a, b wants) wants {
	switch {
	case a == nil:
		return b
	case b == nil:
		return a
	}
	return func(x keptend.Batch) bool { return a(x) || b(x) }
}
