package assemble

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/base/lists"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
)

// RecoverLogStart determines the log start if log-start-offset-checkpoint is malformed. A value that is too low serves
// deleted records again, and one that is too high deletes valid records, so two sources must agree. One is the first
// entry of the epoch file, which a broker cuts at the log start (LeaderEpochFileCache.truncateFromStart). The other is
// another replica's line, which must not be lower, or the log itself.
func RecoverLogStart(p *incident.Partition, c *incident.Copy) (offset int64, known bool) {
	l := c.Log
	offset, known = firstEpochStart(l)
	if !lostLogStarts(l) || !known || offset <= l.LogStartOffset || offset > l.LogEndOffset {
		return 0, false
	}
	if p.TierOf(c).HasRemotePart() { // a wrong value would delete all remote segments
		return 0, false
	}
	others := lists.Without(p.ReadableLive(), func(o *incident.Copy) bool { return o == c })
	if highestLine(others) >= offset {
		return offset, true
	}
	isContradicted := slices.ContainsFunc(others, func(o *incident.Copy) bool {
		start, known := firstEpochStart(o.Log)
		if o.Log.LogStartSource == "checkpoint" && !lostLogStarts(o.Log) {
			start = o.Log.LogStartOffset
			known = true
		}
		return known && start < offset && offset <= o.Log.LogEndOffset
	})
	return offset, !isContradicted && followsOwnEpoch(l) && !mayHaveBegunLate(p, c)
}

// ReturningOffsets returns the offsets that may have been deleted, and that a log serves again if it starts at start.
func ReturningOffsets(p *incident.Partition, c *incident.Copy, start int64) replica.Span {
	l := c.Log
	if !lostLogStarts(l) || len(l.Lineage) == 0 {
		return replica.Span{}
	}
	own, _ := firstEpochStart(l)
	if l.HasLegacy { // The epoch file has no entries for those messages.
		own = 0
	}
	return replica.Span{From: max(start, l.Lineage[0].From), To: min(max(own, highestLine(p.ReadableLive())), l.LogEndOffset)}
}

func lostLogStarts(l *replica.Log) bool {
	f := l.Partition.LogDir.LogStarts
	return f != nil && f.Malformed != nil
}

func firstEpochStart(l *replica.Log) (offset int64, known bool) {
	if len(l.Checkpoint) == 0 || l.Partition.Epochs.Malformed != nil {
		return 0, false
	}
	return l.Checkpoint[0].StartOffset, true
}

// highestLine returns the highest log start that a checkpoint has for some copies, or 0.
func highestLine(copies []*incident.Copy) (offset int64) {
	for _, c := range copies {
		if c.Log.LogStartSource == "checkpoint" && !lostLogStarts(c.Log) {
			offset = max(offset, c.Log.LogStartOffset)
		}
	}
	return offset
}

// followsOwnEpoch reports whether the first entry of the epoch file begins after an intact batch of the same epoch.
func followsOwnEpoch(l *replica.Log) bool {
	defer l.Release()
	first := l.Checkpoint[0]
	for b, err := range l.Blocks(first.StartOffset-1, first.StartOffset) {
		return err == nil && b.Flaws == 0 && b.Epoch == first.Epoch
	}
	return false
}

// mayHaveBegunLate reports whether the first entry is where Kafka begins a new epoch file after the old one was lost. That
// is the first segment that it recovers, or a follower's next batch. A leader gets a new epoch when it starts. The
// segments below a real log start are soon deleted, so an entry inside the first segment counts on a follower too.
func mayHaveBegunLate(p *incident.Partition, c *incident.Copy) bool {
	l := c.Log
	first := l.Checkpoint[0]
	if slices.ContainsFunc(l.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == first.StartOffset }) {
		return true
	}
	hasLed := slices.ContainsFunc(p.Changes, func(x kraft.Change) bool { return x.LeaderEpoch == first.Epoch && c.Broker.Is(x.Leader) })
	inFirstSegment := len(l.Segments) == 1 || first.StartOffset < l.Segments[1].BaseOffset
	return !hasLed && !inFirstSegment
}
