package keptend

import (
	"context"
	"slices"

	"kafsck/internal/budget"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

var (
	// minTrimBytes is the least that is worth leaving out.
	minTrimBytes = budget.Threshold[int64](64<<10, 1)
	// contextBytes are left before a fork, to show the epoch and the transactions in which it lies.
	contextBytes = budget.Threshold[int64](1<<20, 4<<10)
)

// Trimmed returns the kept ends of a directory without the older batches that its log shares with them, which a quick
// run need not read. Those matter only if MayLackShared holds for that log.
func Trimmed(ctx context.Context, p *logdir.Partition) []*logdir.Partition {
	ends := slices.Clone(p.Prestart)
	if p.Collected != nil || p.State != logdir.Live || p.Incomplete {
		return ends
	}
	for i, end := range ends {
		if end.LogBytes() < minTrimBytes {
			continue
		}
		first, err := ownLogOf(p).firstToRead(ctx, end) // after an error the end is read in full, which reports it
		// A message of the old formats does not show its first offset.
		isUsable := err == nil && first != nil && first.Epoch >= 0
		if isUsable && Segments(end.Segments).Between(Place{}, first.Place) >= minTrimBytes {
			ends[i] = end.PrestartFrom(first.Segment, first.Position, first.Base)
		}
	}
	return ends
}

// firstToRead returns the batch from which on a kept end can tell more than the log, or nil for all of it.
func (l *ownLog) firstToRead(ctx context.Context, end *logdir.Partition) (*Batch, error) {
	kept := Segments(end.Segments)
	if l.cleanedTo > kept[0].BaseOffset {
		return nil, nil
	}
	found, err := l.find(ctx, end.Origin.Last)
	if err != nil {
		return nil, err
	}
	if found == truncated {
		fork, err := l.firstTruncated(ctx, kept)
		if fork == nil || err != nil {
			return nil, err
		}
		return kept.FirstWithin(ctx, fork.After(), fork.Size+contextBytes)
	}
	if i := len(kept) - 1; end.Origin.LastBytes > 0 {
		return kept.First(ctx, Place{i, kept.Size(i) - end.Origin.LastBytes}, kept.Size(i))
	}
	last, _, err := kept.Last(ctx)
	return last, err
}

// MayLackShared reports whether a log has damage or a gap at offsets of a kept end, which may have those records intact.
func MayLackShared(own *replica.Log) bool {
	return own.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.File == nil && slices.ContainsFunc(own.Partition.Prestart, func(end *logdir.Partition) bool {
			return len(end.Segments) > 0 && a.From < end.Origin.Last.End && end.Segments[0].BaseOffset < a.To
		})
	})
}
