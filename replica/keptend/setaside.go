package keptend

import (
	"context"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

// SetAside returns the segments that a truncation has renamed to .deleted, and that the next start removes. Each result
// is one log, because two truncations can leave the same offsets. Those of retention and the cleaner are left out.
func SetAside(ctx context.Context, p *logdir.Partition) (logs []Segments, err error) {
	l := ownLogOf(p)
	var previous *Batch
	for _, s := range p.Segments {
		isRenamed := s.Log != nil && s.Suffix == logdir.Deleted
		if !isRenamed || s.BaseOffset < l.firstBase() { // retention takes the oldest segments
			continue
		}
		last, err := l.lastIfTruncated(ctx, s)
		switch {
		case err != nil:
			return logs, err
		case last == nil:
			continue
		case previous == nil || previous.End > s.BaseOffset || previous.Epoch > last.Epoch:
			logs = append(logs, nil)
		}
		logs[len(logs)-1] = append(lists.Last(logs), s)
		previous = last
	}
	return logs, nil
}

func (l *ownLog) firstBase() int64 {
	if len(l.Segments) == 0 {
		return 0
	}
	return l.Segments[0].BaseOffset
}

// lastIfTruncated returns the last batch of a renamed segment if the log has truncated it, and otherwise nil.
func (l *ownLog) lastIfTruncated(ctx context.Context, s *logdir.Segment) (*Batch, error) {
	last, _, err := Segments{s}.Last(ctx)
	if last == nil || len(l.Segments) == 0 {
		return last, err
	}
	// The cleaner writes its checkpoint only after it has replaced the segments, so that line does not show its work.
	// But it never changes an epoch, nor reaches the active segment.
	hasSameEpoch := last.Epoch < 0 || l.epochs.EpochFor(last.End-1) == last.Epoch
	if hasSameEpoch && last.End <= lists.Last(l.Segments).BaseOffset {
		return nil, nil
	}
	if found, err := l.find(ctx, last.LastBatch); found != truncated || err != nil {
		return nil, err
	}
	return last, nil
}
