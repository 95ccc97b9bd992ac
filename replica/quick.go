package replica

import (
	"cmp"
	"context"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/replica/anomaly"
	"kafsck/replica/probe"
	"kafsck/replica/readfile"
	"kafsck/replica/transactions"
	"kafsck/segment"
)

// DefaultProbeBytes is about how many bytes a quick read covers on each side of an offset that it probes.
const DefaultProbeBytes = 2 << 10

// transactionalTail is how much is read at the end of a log that may have open transactions which no
// producer snapshot lists. It is a multiple of the probe size.
const transactionalTail = 1 << 12

// tailFactors are the amounts to read at the end of a log, as multiples of the probe size. A quick read
// tries them in order until it has seen where each open transaction begins.
var tailFactors = [...]int64{0, transactionalTail, 1 << 16}

// Quick configures how much of a log a quick read covers.
type Quick struct {
	// ProbeBytes replaces DefaultProbeBytes unless it is 0. Logs that are smaller than 128 times this size are read
	// in full.
	ProbeBytes int64
	// TailBytes is about how much more to read before the end of the shortest live replica.
	TailBytes int64
	// SkipCompacted allows skipping a large compacted part of the logs, although the replicas differ there.
	// Do not set it after an unclean election. The cleaner may then have removed a key's last surviving record
	// from one replica, and only a comparison of all records shows that.
	SkipCompacted bool
	// IgnoreOpenTransactions saves the search for the start of each open transaction. Log.Txns may then lack some.
	IgnoreOpenTransactions bool
}

// ReadQuick reads the copies of one partition, and skips the ranges in which probes show them to be regular
// and equal. Each Log lists those ranges in Unread. opt.Progress and opt.Frames are not called.
//
// It returns nil if the partition must be read in full instead: because it is small, because a read failed,
// or because a probe or the bytes that were read showed something that a clean log does not have.
func ReadQuick(ctx context.Context, sources []Source, opt Options, q Quick) []*Log {
	probeBytes := max(cmp.Or(q.ProbeBytes, DefaultProbeBytes), 1)
	if slices.ContainsFunc(sources, func(s Source) bool { return s.Partition.Collected != nil || s.Swapped }) {
		return nil
	}
	opt.Progress, opt.Frames = nil, nil
	isSuspicious := func(l *Log) bool { return !l.looksRegular() || !q.IgnoreOpenTransactions && l.hasOldOpenTransaction() }
	for _, factor := range tailFactors {
		logs := planQuick(ctx, sources, opt, probe.Options{ProbeBytes: probeBytes, TailBytes: q.TailBytes + factor*probeBytes, SkipCleaned: q.SkipCompacted})
		if logs == nil {
			return nil
		}
		for _, l := range logs {
			if l.readPlanned(ctx) != nil || len(l.Unread) > 0 && isSuspicious(l) {
				return nil
			}
		}
		if !q.IgnoreOpenTransactions && slices.ContainsFunc(logs, func(l *Log) bool { return l.mayMissTransaction(factor) }) {
			continue
		}
		for _, l := range logs {
			if l.opt.Transactions = opt.Transactions; !opt.Transactions {
				l.Txns = nil
			}
		}
		return logs
	}
	return nil
}

// planQuick returns logs that have not been read yet, with Unread set. It returns nil if nothing can be skipped.
func planQuick(ctx context.Context, sources []Source, opt Options, plan probe.Options) []*Log {
	opt.Transactions = true // needed to decide how much of the tail to read
	logs, described := make([]*Log, len(sources)), make([]*probe.Log, len(sources))
	for i, src := range sources {
		l := newLog(src, opt)
		needsEpochs := l.ownsDirectory() && !l.Partition.NamedFiles
		d := &probe.Log{Segments: l.Segments, Live: l.State == Live, Epochs: epoch.Load(l.Checkpoint), NeedsEpochs: needsEpochs,
			LogStart: l.watchedLog().CheckpointedStart}
		if l.RecoveryPoint != nil {
			d.Flushed = *l.RecoveryPoint
		}
		for _, offset := range []*int64{l.HighWatermark, l.RecoveryPoint} {
			if offset != nil {
				d.Checkpoints = append(d.Checkpoints, *offset)
			}
		}
		if l.State == Live {
			// With the possible bound, a deleted file would leave every log of its disk uncompared.
			plan.CleanedTo = max(plan.CleanedTo, l.Partition.Cleaner().Proved)
		}
		logs[i], described[i] = l, d
	}
	skip := probe.Plan(ctx, described, plan)
	if skip == nil {
		return nil
	}
	var comparedFrom int64
	for _, u := range slices.Concat(skip...) {
		if u.From < plan.CleanedTo {
			comparedFrom = max(comparedFrom, u.To)
		}
	}
	for i, l := range logs {
		l.Unread, l.cleanedTo, l.comparedFrom = skip[i], plan.CleanedTo, comparedFrom
	}
	return logs
}

// routineAnomalies are what an ordinary crash or a hot copy leaves behind, or are unrelated to the skipped
// ranges. They give no reason to distrust the rest of the log.
var routineAnomalies = []anomaly.Kind{anomaly.TornTail, anomaly.ZeroTail, anomaly.IndexNotTrimmed, anomaly.IndexStale, anomaly.ZeroCapacityIndex, anomaly.TxnIndexBehind, anomaly.SnapshotMalformed, anomaly.FutureTimestamp}

// looksRegular reports whether the bytes that were read support the assumption that the skipped ones are intact.
func (l *Log) looksRegular() bool {
	for _, a := range l.Anomalies.Kept {
		leftByCleaner := (a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap) && a.From < l.cleanedTo
		notCreatedYet := (a.Kind == anomaly.IndexMissing || a.Kind == anomaly.TimeIndexMissing) && l.Segments[a.Segment].Log.Size == 0
		leftByCrash := slices.Contains(routineAnomalies, a.Kind) || l.isHalfWritten(a)
		if !leftByCleaner && !notCreatedYet && !leftByCrash {
			return false
		}
	}
	unexplainedCompaction := l.Sparse && l.cleanedTo == 0
	return !unexplainedCompaction && len(l.ShortRuns) == 0
}

// isHalfWritten reports whether an anomaly is the last batch before a crash, with nothing but zeros after it. A power
// cut loses entire pages, so the zeros usually begin inside a batch.
func (l *Log) isHalfWritten(a anomaly.Anomaly) bool {
	damaged := a.Kind == anomaly.BadChecksum || a.Kind == anomaly.JunkBytes
	if !damaged || a.Segment != len(l.Segments)-1 || l.Partition.LogDir.CleanShutdown {
		return false
	}
	end := a.Position + a.Length
	return end == l.Segments[a.Segment].Log.Size || l.Anomalies.Any(func(next anomaly.Anomaly) bool {
		return next.Kind == anomaly.ZeroTail && next.Segment == a.Segment && next.Position == end
	})
}

// mayMissTransaction reports whether a longer tail is needed to know which transactions are open at the end of
// the log. tailFactor is the size of the tail that was read.
func (l *Log) mayMissTransaction(tailFactor int64) bool {
	if len(l.Unread) == 0 {
		return false
	}
	// The start of an open transaction is certain only if the producer's previous marker was read too.
	if slices.ContainsFunc(l.Txns.Open, func(t transactions.Transaction) bool { return t.BeforeMs < 0 }) {
		return true
	}
	snapshot, ok := l.newestSnapshot(l.LogEndOffset)
	if ok && snapshot.offset >= l.ReadToEndFrom() {
		return false // the snapshot lists all transactions that began before the tail
	}
	txnIndex := lists.Last(l.Segments).TxnIndex
	transactional := l.Txns.Any() || snapshot.transactional || txnIndex != nil && txnIndex.Size > 0
	return transactional && (tailFactor < transactionalTail || !l.Txns.Any())
}

// hasOldOpenTransaction reports whether the newest producer snapshot lists a transaction that may be hanging,
// and whose batches may all have been skipped.
func (l *Log) hasOldOpenTransaction() bool {
	s, ok := l.newestSnapshot(l.LogEndOffset)
	if !ok || s.oldestOpen >= min(s.offset, l.ReadToEndFrom()) {
		return false
	}
	// After a crash the newest snapshot is that of the last segment roll, when transactions are usually in
	// progress. Only one that was open for an entire segment is suspicious then.
	if s.offset >= l.ReadToEndFrom() || s.oldestOpen < l.Segments[l.segmentOf(s.offset-1)].BaseOffset {
		return true
	}
	// A leader change can lose a marker.
	return l.Lineage.At(s.oldestOpen) != l.LatestEpoch() && !l.hasMarkersFor(s)
}

// hasMarkersFor reads on from a snapshot until every transaction that it lists has ended, and reports whether they all do.
func (l *Log) hasMarkersFor(s snapshotSummary) bool {
	defer l.Release()
	for b, err := range l.Blocks(s.offset, l.LogEndOffset) {
		if err != nil {
			return false
		}
		if b.Control() {
			delete(s.open, b.ProducerID)
		}
		if len(s.open) == 0 {
			return true
		}
	}
	return false
}

// snapshotSummary is what a producer snapshot says about transactions.
type snapshotSummary struct {
	offset        int64
	oldestOpen    int64          // first offset of the oldest open transaction; offset if none is open
	open          map[int64]bool // the producers of the open transactions
	transactional bool           // some producer has used transactions
}

// newestSnapshot summarizes the newest intact producer snapshot at or below an offset.
func (l *Log) newestSnapshot(offset int64) (summary snapshotSummary, ok bool) {
	for _, f := range slices.Backward(l.watchedLog().Snapshots()) {
		if f.BaseOffset > offset || !l.ownsDirectory() {
			continue
		}
		s := snapshotSummary{offset: f.BaseOffset, oldestOpen: f.BaseOffset, open: map[int64]bool{}}
		err := readfile.With(f, func(r rofs.File) error {
			snap, err := segment.WalkSnapshot(r, f.Size, func(e segment.ProducerEntry) {
				if e.CurrentTxnFirstOffset >= 0 {
					s.oldestOpen = min(s.oldestOpen, e.CurrentTxnFirstOffset)
					s.open[e.ProducerID] = true
				}
				s.transactional = s.transactional || e.CurrentTxnFirstOffset >= 0 || e.CoordinatorEpoch >= 0
			})
			ok = err == nil && snap.Problem == nil
			return err
		})
		if ok && err == nil {
			return s, true
		}
	}
	return snapshotSummary{}, false
}
