package cleaning

import (
	"time"

	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// A key can be deleted after one copy, and its tombstone can expire before the next:
//
//	before | k=1 | a=1 |
//	after  |     | a=1 |     | b=1 |
//	                      ^ k=null was here
//
// That leaves a gap above the end of the earlier copy. It also takes longer than delete.retention.ms, because the cleaner first
// sees a tombstone once all in-sync replicas have it. The marker of an aborted transaction expires in the same way.

func (x Pair) isHolderEarlier() bool {
	return x.Before != nil || x.Holder.IsEarlier || x.Holder.State == replica.Prestart
}

// withoutUnseenTombstones leaves out the values that such a tombstone can have deleted.
func (x Pair) withoutUnseenTombstones(gone []diff.Gone) (rest []diff.Gone, err error) {
	tombstone, err := x.lastPlaceOfTombstone()
	if err != nil {
		return nil, err
	}
	retentionMs, isAssumed := missed.LowestRetention(x.Partition, x.Log)
	isSettingUnknown := isAssumed && x.Partition.Metadata.Topic == nil
	mayHaveExpired := isSettingUnknown || x.mostTimeBetween() > retentionMs
	var thinned []replica.Span
	if isAssumed && !mayHaveExpired && tombstone >= 0 {
		if thinned, err = missed.CleanedFromBatches(x.Log, replica.Span{From: gone[0].From, To: min(tombstone, lists.Last(gone).To)}); err != nil {
			return nil, err
		}
	}
	for _, g := range gone {
		switch {
		case !isLatest(g) || g.HasOlderValue || !sharesHistoryAt(x.Log, x.Holder, g.To-1):
			rest = append(rest, g)
		case g.To > tombstone || (!mayHaveExpired && !isAssumed):
			g.Unsure = false
			rest = append(rest, g)
		case !mayHaveExpired:
			// The brokers' own default may be shorter than Kafka's. Only the cleaner takes a record out of its batch, and so proves that.
			for _, s := range spans.Without([]replica.Span{{From: g.From, To: g.To}}, thinned) {
				rest = append(rest, diff.Gone{From: s.From, To: s.To, Reason: diff.Latest, Unsure: true})
			}
		}
	}
	return rest, nil
}

// lastPlaceOfTombstone returns an offset at which the cleaner may have removed a tombstone that the holder has not seen. No value
// above it can have had one. It is -1 if there is no such offset.
func (x Pair) lastPlaceOfTombstone() (offset int64, err error) {
	end := x.Holder.Log.SharedEnd(x.Log.Log)
	hasGap, err := x.hasCleanedGapFrom(end)
	if hasGap || err != nil {
		return end, err
	}
	// A copy of a running broker can lack a segment that the cleaner was merging, and a follower can have fetched a gap.
	own := x.Holder.Log
	mayHaveFetchedGap := missed.MayHaveFetchedGap(x.holders(), x.Holder)
	offset = -1
	for _, a := range lists.Filter(own.Anomalies.Kept, replica.IsGap) {
		if mayHaveFetchedGap || (x.mayHaveRun() && a.Kind == anomaly.SegmentGap) {
			offset = max(offset, min(a.From, x.cleanedBelow()))
		}
	}
	return offset, nil
}

// mayHaveRun reports whether the holder may have been copied from a running broker.
func (x Pair) mayHaveRun() bool {
	return x.Holder.State == replica.Live && !x.Holder.Log.Partition.LogDir.CleanShutdown
}

// hasCleanedGapFrom reports whether the log lacks an offset from one on that some cleaner may have passed. A lost file leaves its
// gap between segments, so one within a segment needs no line of a cleaner.
func (x Pair) hasCleanedGapFrom(next int64) (bool, error) {
	l := x.Log.Log
	cleaned := x.cleanedBelow()
	isWithinSegment := func(a anomaly.Anomaly) bool { return a.Kind == anomaly.Gap && a.To > next }
	if l.ThinnedBelow > next || l.Anomalies.Any(isWithinSegment) {
		return true, nil
	}
	to := min(cleaned, l.LogEndOffset)
	if next >= to {
		return false, nil
	}
	for b, err := range diff.Outline(x.Log.Content(), next, to) {
		if err != nil && !bundle.IsMissing(err) {
			return false, err
		}
		isUnread := err != nil || b.Summary || !b.Whole()
		if isUnread || b.Base > next {
			return true, nil
		}
		next = max(next, b.Next())
	}
	return next < to, nil
}

// cleanedBelow returns the offset below which the cleaner of any replica may have worked. A follower copies the gaps of its leader.
func (x Pair) cleanedBelow() (offset int64) {
	p := x.Partition
	if p.AbsentReplicas().Any() {
		return logdir.Unbounded
	}
	for _, c := range p.ReadableLive() {
		offset = max(offset, c.Log.CleanedBelow().Possible)
	}
	return offset
}

// mostTimeBetween returns how long the log may have lived on since the holder last had all committed records, in ms. It goes by the
// brokers' clocks, because producers choose their timestamps.
func (x Pair) mostTimeBetween() int64 {
	copiedMs := x.Holder.Disk.End().EarliestMs
	writtenMs := max(lists.Last(x.Holder.Log.Segments).Log.ModTime.UnixMilli(), 0)
	switch {
	case x.Holder.State == replica.Prestart: // its file stores the time that the segment had on the broker
		copiedMs = writtenMs
	case x.mayHaveRun() && writtenMs > copiedMs-time.Hour.Milliseconds(): // this log may have been copied first
		copiedMs = min(copiedMs, writtenMs)
	}
	inSyncMs := missed.InSyncUntilMs(x.Partition, x.Holder, copiedMs) - model.ClockMargin.Milliseconds()
	return max(x.Log.Disk.End().LatestMs, x.Log.Disk.Window.ToMs) - max(inSyncMs, 0)
}
