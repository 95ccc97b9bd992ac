package stored

import (
	"context"
	"errors"

	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/segment"
)

// ErrOlderSegments is returned by Read if a bundle has only the newest segments of the directory.
var ErrOlderSegments = errors.New("collect --since left out the oldest segments; collect without it, or run kafsck usage on the broker")

// Collect reads everything that a Log can hold, to be kept in a bundle. unread are the ranges that a quick read has skipped.
func Collect(ctx context.Context, dir *logdir.Partition, unread []logdir.UnreadRange) (*bundle.Stored, error) {
	l, err := readWithout(ctx, dir, dir.LogDir.CleanShutdown, unread)
	if err != nil {
		return nil, err
	}
	if err := errors.Join(l.ReadFirstTimestamps(ctx, 0), l.ReadTransactions(ctx)); err != nil {
		return nil, err
	}
	s := &bundle.Stored{End: l.LogEnd, Preallocated: l.Preallocated}
	for _, seg := range l.Segments {
		s.Segments = append(s.Segments, [3]int64{seg.Size, seg.FirstTimestamp, seg.MaxTimestamp})
	}
	if l.OpenTransaction >= 0 {
		s.OpenTransaction = &[3]int64{l.OpenTransaction, l.Producer, l.TransactionMs}
	}
	return s, nil
}

// restore fills in the Log from a bundle, in place of reading the files.
func (l *Log) restore(clean bool) error {
	facts, err := l.dir.Collected.ReadFacts()
	switch {
	case err != nil:
		return err
	case l.dir.Collected.OlderSegments > 0:
		return ErrOlderSegments
	case facts.Error != "":
		return errors.New(facts.Error)
	}
	if l.endKnown = true; len(facts.Logs) > 0 {
		l.batchTimes = facts.Logs[0].SegmentTimes
	}
	if s := facts.Stored; s != nil && len(s.Segments) == len(l.Segments) {
		for i, x := range s.Segments {
			seg := &l.Segments[i]
			seg.Size, seg.FirstTimestamp, seg.MaxTimestamp = min(max(x[0], 0), seg.Size), x[1], x[2]
		}
		if t := s.OpenTransaction; t != nil {
			l.OpenTransaction, l.Producer, l.TransactionMs = t[0], t[1], t[2]
		}
		l.LogEnd, l.Preallocated = s.End, max(s.Preallocated, 0)
		return nil
	}
	if len(facts.Logs) == 0 || len(l.batchTimes) != len(l.Segments) {
		return bundle.Malformed(errors.New("the segments of a log differ from the listed files"))
	}
	l.FromOldBundle, l.LogEnd = true, facts.Logs[0].End
	for i, ms := range l.batchTimes {
		if index := l.Files[i].TimeIndex; index != nil && index.Size >= segment.TimeEntrySize || l.rebuilt(i, clean) {
			l.Segments[i].MaxTimestamp = ms
		}
	}
	return nil
}
