package asked

import (
	"cmp"
	"context"
	"slices"

	"kafsck/format/restorecall"
	"kafsck/incident/logstart"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Apart from an empty segment, a gap in a compacted log is a hole if this replica's cleaner cannot have made it, and the leader has
// batches there. The first condition is not enough, because a follower copies the gaps of its leader.

// fewGaps limits the questions about one log. Each takes one small fetch.
const fewGaps = 4

// findHole sets HoleFrom, and makes the gaps from there on count as missing records.
func (c *comparison) findHole(ctx context.Context) {
	isShared := c.Outcome.HasLeader() && c.Outcome != model.AskedPassed
	if !c.p.Compacted() || !isShared || c.p.Cluster.Probe == nil {
		return
	}
	if c.HoleFrom = c.emptiedSegment(ctx); c.HoleFrom == nil {
		c.HoleFrom = c.holeAboveCleaner(ctx)
	}
	if c.HoleFrom == nil {
		return
	}
	c.own.Log.SetCompactedBelow(max(*c.HoleFrom, 1)) // 0 would say that the topic was never compacted
	logstart.Judge(c.p, c.own)
	c.own.Log.SetDenseFrom(c.own.Extent().DenseFrom())
}

// holeAboveCleaner returns where the first hole begins among the gaps that the cleaner has not reached, or nil.
func (c *comparison) holeAboveCleaner(ctx context.Context) *int64 {
	gaps := c.suspectGaps()
	if len(gaps) == 0 {
		return nil
	}
	chosen := newestAndWidest(gaps)
	q := model.QuestionOnBatches(c.p, chosen)
	q.IsProbe = true
	_, ending := c.p.Cluster.Probe(ctx, q)
	switch {
	case ending.Outcome != restorecall.Found:
		c.HasUnaskedGaps = ending.Outcome != restorecall.Complete
		return nil
	case len(chosen) < len(gaps): // any of the others may be a hole too
		return &gaps[0].From
	}
	return &ending.Offset
}

// suspectGaps returns the gaps above the cleaner's offset, as far as the leader serves them in the same history.
func (c *comparison) suspectGaps() []replica.Span {
	log := c.own.Log
	from := max(log.Partition.Cleaner().Possible, log.LogStartOffset, c.State.Log.Start)
	to := min(c.From, *cmp.Or(c.State.Log.HighWatermark, &c.From))
	if c.own.Activity().IsLocked() {
		if slices.ContainsFunc(log.Partition.Segments, isRenamed) { // the cleaner may go on while the files are read
			return nil
		}
		from = max(from, log.ThinnedBelow)
	}
	from = max(from, unfinishedCleaning(log))
	var between, inside []replica.Span
	if first, found := lists.Find(log.Segments, func(s *logdir.Segment) bool { return s.Log.Size > 0 }); found {
		between = spans.Clip([]replica.Span{{From: log.Segments[0].BaseOffset, To: first.BaseOffset}}, from, to)
	}
	for _, a := range log.Anomalies.Kept {
		gap := spans.Clip([]replica.Span{{From: a.From, To: a.To}}, from, to)
		switch a.Kind {
		case anomaly.SegmentGap:
			between = append(between, gap...)
		case anomaly.Gap:
			inside = append(inside, gap...)
		}
	}
	// A lost or shortened file leaves no gap inside a segment. Beside other signs of cleaning, those were copied from a leader.
	if len(inside) > fewGaps || log.Anomalies.Counts[anomaly.Gap] >= anomaly.MaxKept {
		inside = nil
	}
	return spans.Merge(append(between, spans.Clip(inside, log.ThinnedBelow, to)...))
}

func isRenamed(s *logdir.Segment) bool { return s.Suffix != logdir.NoSuffix }

// unfinishedCleaning returns how far a cleaner had come by the files that it has left, or 0. It writes its offset only when it has
// finished, and never touches the active segment.
func unfinishedCleaning(log *replica.Log) (end int64) {
	for _, s := range lists.Filter(log.Partition.Segments, isRenamed) {
		if next, found := lists.Find(log.Segments, func(next *logdir.Segment) bool { return next.BaseOffset > s.BaseOffset }); found {
			end = max(end, next.BaseOffset)
		}
	}
	return end
}

// newestAndWidest returns the likeliest holes, in ascending order. The gaps that a follower has copied lie in the older part of
// its log, and most of them are narrower than a segment.
func newestAndWidest(gaps []replica.Span) []replica.Span {
	split := max(len(gaps)-fewGaps, 0)
	older := slices.Clone(gaps[:split])
	lists.SortStableBy(older, func(s replica.Span) int64 { return s.From - s.To })
	return spans.Merge(slices.Concat(lists.Head(older, fewGaps), gaps[split:]))
}
