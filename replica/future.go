package replica

import (
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"

	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/walk"
)

const (
	// futureSlack is how far a timestamp may be ahead of the local clock, in ms. It allows for wrong clocks and
	// time zones.
	futureSlack = 24 * 3600 * 1000
	// maxFuture limits how many segments are read again to find the batch with a future timestamp.
	maxFuture = 8
)

// reportFutureTimestamps reports segments with a timestamp in the future, which retention would keep for too long:
// Kafka takes a segment's age from its largest timestamp (UnifiedLog.deleteRetentionMsBreachedSegments).
//
// If the entire log appears to be from the future, the local clock is probably wrong, and nothing is reported.
func (l *Log) reportFutureTimestamps(nowMs int64) error {
	if nowMs <= 0 {
		return nil
	}
	limit := nowMs + futureSlack
	ahead := true
	for _, ms := range l.EpochStarted {
		ahead = ahead && (ms < 0 || ms > limit)
	}
	if ahead && !slices.ContainsFunc(l.segmentTimes, func(ms int64) bool { return ms >= 0 && ms <= limit }) {
		return nil
	}
	read := 0
	for i, ms := range l.segmentTimes {
		if ms <= limit {
			continue
		}
		a := anomaly.Anomaly{Kind: anomaly.FutureTimestamp, Segment: i, Position: -1, Length: -1, From: -1, To: -1, Epoch: -1, Got: fmt.Sprint(ms)}
		if read++; read <= maxFuture {
			if err := l.locateTimestamp(i, ms, limit, &a); err != nil {
				return err
			}
		}
		l.Anomalies.Add(a)
	}
	return nil
}

// locateTimestamp completes the anomaly a with the first batch of a segment that has the timestamp ms, and with
// the number of batches whose timestamp exceeds limit.
func (l *Log) locateTimestamp(seg int, ms, limit int64, a *anomaly.Anomaly) error {
	n := 0
	err := l.newWalker().Run(walk.SegmentStart(seg), func(b *block.Block) bool {
		if b.Segment != seg {
			return false
		}
		if b.Whole() && b.MaxTimestamp > limit {
			n++
			if b.MaxTimestamp == ms && a.From < 0 {
				a.Position, a.Length, a.From, a.To, a.Epoch = b.Position, b.Length, b.Base, b.Next(), b.Epoch
			}
		}
		return true
	})
	if a.Detail = "1 batch of this segment has a timestamp in the future"; n != 1 {
		a.Detail = humanize.Comma(int64(n)) + " batches of this segment have timestamps in the future"
	}
	return err
}
