package replica

import (
	"cmp"
	"context"
	"io"
	"math"
	"slices"

	"kafsck/internal/budget"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/indexes"
	"kafsck/replica/producers"
	"kafsck/replica/records"
	"kafsck/replica/transactions"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
)

// fewProducers is the largest producer state that Options.DropProducers keeps.
const fewProducers = 1 << 10

// quickFirstRead is the size of the first read when a few blocks are fetched after a quick pass.
const quickFirstRead = 4 << 10

// newWalker returns a walker for reading the log again, after the first pass.
func (l *Log) newWalker() *walk.Walker {
	wrap := func(seg int, r io.ReaderAt) io.ReaderAt { return rereader{r, l, seg} }
	w := &walk.Walker{Segments: l.Segments, Corrector: l.corrector(), Wrap: wrap, NoFastPath: l.noFastPath}
	if len(l.Unread) > 0 {
		w.FirstRead = quickFirstRead
	}
	return w
}

func (l *Log) corrector() *headers.Corrector {
	return &headers.Corrector{Segments: l.Segments, Checkpoint: l.Checkpoint, HighWatermark: l.HighWatermark, RecoveryPoint: l.RecoveryPoint,
		Dense: l.dense, Doubts: l.doubts, Astray: l.astray, Partition: l.Partition}
}

// watchedLog describes the log to the watchers.
func (l *Log) watchedLog() *watch.Log {
	w := &watch.Log{Partition: l.Partition, Segments: l.Segments, OwnsDirectory: l.ownsDirectory(), Superseded: l.State == Deleted || l.State == Replaced,
		HighWatermark: l.HighWatermark, Anomalies: &l.Anomalies, SkipCheck: l.skip, Quick: len(l.Unread) > 0, TrustPreallocation: l.opt.TrustPreallocation}
	if start, ok := l.checkpointedStart(); ok {
		w.CheckpointedStart = start
	}
	return w
}

func (o *Options) readsAhead() bool { return !o.NoReadAhead && budget.Jobs() > 1 }

// pass walks the log, except for l.Unread, with the checks that opt selects. It replaces the results of
// any earlier pass.
func (l *Log) pass(ctx context.Context, opt Options) error {
	l.resetResults()
	t := newTally(ctx, l, opt)
	w := &walk.Walker{Segments: l.Segments, Corrector: t.corrector, Anomalies: &l.Anomalies, Counter: t, Skip: l.Unread,
		Frames: opt.Frames, ReadAhead: opt.readsAhead(), NoFastPath: l.noFastPath}
	watched := l.watchedLog()
	if opt.Files {
		p := producers.NewWatcher(watched)
		l.Producers, w.Watchers = p.State(), append(w.Watchers, indexes.NewWatcher(watched), p)
		defer func() {
			if opt.DropProducers && p.Count() > fewProducers {
				l.Producers = nil
			}
			p.Close()
		}()
	}
	if opt.Transactions {
		var each func(*transactions.Transaction) bool
		if opt.keepTransactions > 0 {
			l.recent, l.recentFrom, each = nil, 0, l.keepRecent
		}
		l.Txns = new(transactions.Tally)
		w.Watchers = append(w.Watchers, transactions.NewWatcher(watched, l.Txns, each))
	}
	if opt.Records {
		w.Records = records.NewChecker(&l.Anomalies)
		defer w.Records.Abandon()
	}
	err := w.Run(walk.SegmentStart(0), func(*block.Block) bool { return true })
	t.Progress()
	if err := cmp.Or(err, t.err); err != nil {
		return err
	}
	if w.Records != nil {
		w.Records.Finish()
	}
	t.finish()
	return nil
}

func (l *Log) resetResults() {
	l.Ascending, l.Sparse, l.HasLegacy = true, false, false
	l.ThinnedBelow = 0
	l.Batches, l.Records, l.Bytes, l.BytesVerified, l.MaxTimestamp = 0, 0, 0, 0, -1
	l.Lineage, l.Fingerprint, l.Anomalies = nil, Fingerprint{}, anomaly.List{}
	l.EpochStarted = map[int32]int64{}
	l.Corrected = nil
	l.NextProducerID = 0
	l.ShortRuns, l.Skipped, l.stepBack = nil, nil, 0
	l.newest, l.revisited = nil, nil
	l.segmentTimes = slices.Repeat([]int64{-1}, len(l.Segments))
	if l.LogEndOffset = 0; len(l.Segments) > 0 {
		l.LogEndOffset = l.Segments[0].BaseOffset
	}
}

// findAstrayOffsets looks for batches whose base offset is wrong, if the first pass found offsets out
// of order. If there are any, it repeats the pass without trusting those offsets.
func (l *Log) findAstrayOffsets(ctx context.Context) error {
	if (l.Ascending && !l.mayBeAstray) || l.Swapped { // the cleaner's output may overlap the segments that it replaces
		return nil
	}
	found, err := l.corrector().FindAstray(ctx, l.Blocks(math.MinInt64, math.MaxInt64))
	if err != nil || len(found) == 0 {
		return err
	}
	l.astray, l.dense = found, true
	again := l.opt
	again.Progress = nil
	return l.pass(ctx, again)
}
