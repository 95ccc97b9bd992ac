// Package stored reads what retention and the log cleaner know of a partition directory: the size and
// the date of each segment, the checkpoints, and the oldest open transaction. It reads the ends of
// files only, unless a broker would rebuild a segment's time index. Package broker judges the result.
package stored

import (
	"context"
	"slices"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/segment"
)

// Log is the log of one partition directory.
type Log struct {
	// In StoredLog, LogEnd is only a lower bound until ReadEnd is called. FirstTimestamp and
	// OpenTransaction are -1 until they are read.
	broker.StoredLog
	// Files holds the files of each segment, in the order of Segments.
	Files []*logdir.Segment
	// Preallocated is the number of unused bytes at the ends of index files.
	Preallocated int64
	// Producer is the id of the producer of the open transaction, and TransactionMs is the time of
	// its last write.
	Producer, TransactionMs int64
	// FromOldBundle is set if the log comes from a bundle that lacks these facts. Segments are then
	// dated by their batches, and first timestamps, transactions and preallocated bytes are
	// unknown.
	FromOldBundle bool

	dir      *logdir.Partition
	endKnown bool
	unread   []logdir.UnreadRange
	// batchTimes is the largest timestamp of each segment's batches, which only a bundle has.
	batchTimes []int64
}

// Read reads the date of each segment. clean says whether the broker starts as after a clean shutdown.
func Read(ctx context.Context, dir *logdir.Partition, clean bool) (*Log, error) {
	return readWithout(ctx, dir, clean, nil)
}

func readWithout(ctx context.Context, dir *logdir.Partition, clean bool, unread []logdir.UnreadRange) (*Log, error) {
	files, err := ownSegments(dir)
	if err != nil {
		return nil, err
	}
	l := &Log{dir: dir, Files: files, unread: unread}
	l.Segments, l.OpenTransaction = make([]broker.StoredSegment, len(files)), -1
	for i, f := range files {
		l.Segments[i] = broker.StoredSegment{Base: f.BaseOffset, Size: max(f.Log.Size, 0), MaxTimestamp: -1, FirstTimestamp: -1, ModifiedMs: f.Log.ModTime.UnixMilli()}
	}
	l.readCheckpoints()
	if dir.Collected != nil {
		return l, l.restore(clean)
	}
	for i := range files {
		if err := l.readDate(ctx, i, l.rebuilt(i, clean)); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// ownSegments returns the segments that a broker would load.
func ownSegments(dir *logdir.Partition) ([]*logdir.Segment, error) {
	if !slices.ContainsFunc(dir.Segments, func(s *logdir.Segment) bool { return s.Suffix == logdir.Swap }) {
		return lists.Without(dir.Segments, func(s *logdir.Segment) bool { return s.Log == nil || s.Suffix != logdir.NoSuffix }), nil
	}
	sources, err := replica.View(dir)
	if err != nil {
		return nil, err
	}
	return sources[0].Segments, nil
}

func (l *Log) readCheckpoints() {
	dir := l.dir
	l.LogStart, _ = dir.LogStartLine().Loaded()
	l.HighWatermark, _ = dir.HighWatermark().Loaded()
	l.CleanedTo = -1
	if offset, found := dir.Cleaner().Loaded(); found {
		l.CleanedTo = offset
	}
	if active := lists.LastOrNil(l.Segments); active != nil {
		l.LogStart, l.LogEnd = max(l.LogStart, l.Segments[0].Base), active.Base+min(active.Size, 1)
	}
}

// rebuilt reports whether the broker dates a segment by its batches and not by its time index, because
// it recovers the segment at its start or is still writing it.
func (l *Log) rebuilt(i int, clean bool) bool {
	recoveryPoint, _ := l.dir.RecoveryPoint().Loaded()
	return l.Files[i].Index == nil || !clean && (i == len(l.Files)-1 || l.End(i) > recoveryPoint)
}

// ReadEnd makes LogEnd exact.
func (l *Log) ReadEnd(ctx context.Context) error {
	if l.endKnown || len(l.Files) == 0 {
		return nil
	}
	t, err := l.readTail(ctx, lists.Last(l.Files), false)
	l.LogEnd, l.endKnown = t.end, err == nil
	return err
}

// ReadFirstTimestamps fills in FirstTimestamp of segment from and all later ones.
func (l *Log) ReadFirstTimestamps(ctx context.Context, from int) error {
	for i := from; i < len(l.Files) && l.dir.Collected == nil; i++ {
		err := walk(ctx, l.Files[i].Log, 0, func(h *header) bool {
			l.Segments[i].FirstTimestamp = h.maxTimestamp
			return false
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// ReadTransactions finds the oldest open transaction that began before the active segment; a later
// one does not keep any segment from being freed. The candidates come from the newest producer
// snapshot. Batch headers after the snapshot are read only while a candidate is still open.
func (l *Log) ReadTransactions(ctx context.Context) error {
	if err := l.ReadEnd(ctx); err != nil || l.dir.Collected != nil || len(l.Files) < 2 {
		return err
	}
	open, from, err := l.openAtSnapshot()
	if err != nil {
		return err
	}
	for i := 0; i < len(l.Files) && len(open) > 0; i++ {
		if l.End(i) <= from {
			continue
		}
		err := walk(ctx, l.Files[i].Log, 0, func(h *header) bool {
			if p := open[h.producer]; p != nil && h.end > from {
				if p.Timestamp = h.maxTimestamp; h.control {
					delete(open, h.producer)
				}
			}
			return len(open) > 0
		})
		if err != nil {
			return err
		}
	}
	for _, p := range open {
		if l.OpenTransaction < 0 || p.CurrentTxnFirstOffset < l.OpenTransaction {
			l.OpenTransaction, l.Producer, l.TransactionMs = p.CurrentTxnFirstOffset, p.ProducerID, p.Timestamp
		}
	}
	return nil
}

// openAtSnapshot returns the producers with an open transaction in the newest snapshot that a broker
// accepts, and the offset of that snapshot.
func (l *Log) openAtSnapshot() (open map[int64]*segment.ProducerEntry, offset int64, err error) {
	active := lists.Last(l.Segments).Base
	for _, s := range slices.Backward(l.dir.Segments) {
		if s.Snapshot == nil || s.Snapshot.Suffix != logdir.NoSuffix || s.BaseOffset > l.LogEnd {
			continue
		}
		f, err := s.Snapshot.Open()
		if err != nil {
			return nil, 0, failed(s.Snapshot, err)
		}
		open = map[int64]*segment.ProducerEntry{}
		snapshot, err := segment.WalkSnapshot(f, s.Snapshot.Size, func(p segment.ProducerEntry) {
			if first := p.CurrentTxnFirstOffset; first >= 0 && first < active {
				open[p.ProducerID] = new(p)
			}
		})
		f.Close()
		if err != nil {
			return nil, 0, failed(s.Snapshot, err)
		}
		if snapshot.Problem == nil {
			return open, s.BaseOffset, nil
		}
	}
	return nil, 0, nil
}

func failed(f *logdir.File, err error) error {
	return logdir.PathError{Path: f.Path, Err: segment.PlainCause(err)}
}

// WithTimeIndexes returns the log as it would be after its missing time indexes were rebuilt. It
// estimates the date of each such segment from its last batches.
func (l *Log) WithTimeIndexes(ctx context.Context) (broker.StoredLog, error) {
	dated := l.StoredLog
	dated.Segments = slices.Clone(l.Segments)
	for i := range dated.Segments {
		switch s := &dated.Segments[i]; {
		case s.MaxTimestamp >= 0:
		case l.dir.Collected == nil:
			t, err := l.readTail(ctx, l.Files[i], false)
			if err != nil {
				return dated, err
			}
			s.MaxTimestamp = t.maxTimestamp
		case len(l.batchTimes) == len(l.Segments):
			s.MaxTimestamp = l.batchTimes[i]
		}
	}
	return dated, nil
}

// LacksTimestamps reports whether the last batches of a segment are known to have no timestamps.
func (l *Log) LacksTimestamps(ctx context.Context, i int) (bool, error) {
	if l.dir.Collected != nil {
		return len(l.batchTimes) == len(l.Segments) && l.batchTimes[i] < 0, nil
	}
	t, err := l.readTail(ctx, l.Files[i], false)
	return t.size > 0 && t.maxTimestamp < 0, err
}
