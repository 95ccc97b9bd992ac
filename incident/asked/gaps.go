package asked

import (
	"cmp"
	"context"
	"slices"

	"kafsck/diff"
	"kafsck/incident/missed"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// This file finds the reasons to compare a compacted log with all of its leader's. A gap alone is none, because every replica rolls
// and cleans by itself, and a follower copies the gaps of its leader.

// The leader sends gapBytes of each gap, and less if there are so many that they would exceed logBytes.
const (
	gapBytes = 1 << 20
	logBytes = 8 << 20
)

// fewGaps is how many gaps inside the segments can be a sign of damage. More of them were copied from a leader.
const fewGaps = 4

// suspect returns nil if nothing suggests that the replica's keys differ from the leader's.
func (c *comparison) suspect(ctx context.Context) *model.Suspicion {
	if gaps := c.suspectGaps(); len(gaps) > 0 {
		batches, isComplete := c.sample(ctx, gaps, min(gapBytes, logBytes/int64(len(gaps))+1))
		if diff.MayLackKeys(c.own.Content(), gaps, batches) {
			return new(model.Suspicion)
		}
		c.HasUnaskedGaps = !isComplete && lists.Last(gaps).To > c.ownCleaning()
	}
	if c.wasAwayTooLong() {
		return &model.Suspicion{IsOfAbsence: true}
	}
	return nil
}

// wasAwayTooLong reports whether the leader can have written and removed a tombstone without this replica. The metadata show that
// only for an absence that has ended. A log that was fetched again since has missed nothing.
func (c *comparison) wasAwayTooLong() bool {
	if !c.own.WasMovedAside() && missed.MayHaveMissedAny(c.p, c.own) {
		return true
	}
	watermarks := c.own.Log.Partition.LogDir.HighWatermarks
	isBehind := !c.own.Log.Empty() && c.From < c.State.Log.End
	if c.own.Activity().IsLocked() || watermarks == nil || !isBehind {
		return false
	}
	stopped := c.own.Disk.Window.Times.Of(watermarks.File)
	retentionMs, _ := missed.LowestRetention(c.p, c.own)
	return !stopped.IsZero() && c.opt.NowMs-stopped.UnixMilli() > retentionMs
}

// suspectGaps returns those that a lost file or batch can have left, as far as the leader serves them in the same history.
func (c *comparison) suspectGaps() []replica.Span {
	log := c.own.Log
	from := max(log.LogStartOffset, c.State.Log.Start)
	to := min(c.From, *cmp.Or(c.State.Log.HighWatermark, &c.From))
	if slices.ContainsFunc(log.Partition.Segments, isSwapped) { // its records are in none of the segments that were read
		return nil
	}
	var between, inside []replica.Span
	if first, found := lists.Find(log.Segments, func(s *logdir.Segment) bool { return s.Log.Size > 0 }); found {
		between = append(between, replica.Span{From: log.Segments[0].BaseOffset, To: first.BaseOffset})
	}
	anomalies := log.Anomalies.Kept
	if log.Anomalies.Counts[anomaly.SegmentGap] > anomaly.MaxKept && len(log.Unread) == 0 {
		if all, err := log.AnomaliesIn(from, to); err == nil { // the checks report a failed read
			anomalies = all
		}
	}
	for _, a := range anomalies {
		switch gap := (replica.Span{From: a.From, To: a.To}); a.Kind {
		case anomaly.SegmentGap:
			between = append(between, gap)
		case anomaly.Gap:
			inside = append(inside, gap)
		}
	}
	// A lost or shortened file leaves no gap inside a segment.
	inside = spans.Clip(inside, max(c.ownCleaning(), log.ThinnedBelow), to)
	if len(inside) > fewGaps || log.Anomalies.Counts[anomaly.Gap] >= anomaly.MaxKept {
		inside = nil
	}
	return spans.Clip(spans.Merge(append(between, inside...)), from, to)
}

func isSwapped(s *logdir.Segment) bool { return s.Suffix == logdir.Swap }

// ownCleaning returns how far the replica's cleaner can have come. That writes its offset only when it has finished, and never
// touches the active segment.
func (c *comparison) ownCleaning() int64 {
	log := c.own.Log
	end := log.Partition.Cleaner().Possible
	for _, s := range lists.Filter(log.Partition.Segments, (*logdir.Segment).HasSuffix) {
		if next, found := lists.Find(log.Segments, func(next *logdir.Segment) bool { return next.BaseOffset > s.BaseOffset }); found {
			end = max(end, next.BaseOffset)
		}
	}
	return end
}
