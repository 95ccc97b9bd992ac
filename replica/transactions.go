package replica

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"kafsck/format/bundle"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
	"kafsck/replica/walk"
	"kafsck/replica/watch"
)

// FirstUnstableOffset returns the first offset of the oldest open transaction, but at least the log start offset
// (UnifiedLog.maybeIncrementFirstUnstableOffset). If no transaction is open it returns the log end offset.
func (l *Log) FirstUnstableOffset() int64 {
	if l.Txns == nil || len(l.Txns.Open) == 0 {
		return l.LogEndOffset
	}
	return max(l.Txns.Open[0].First, l.LogStartOffset)
}

// forgetDeletedTransactions removes those open transactions of which only emptied batches below the log start remain. The
// cleaner empties none that is open, and Kafka never reads a batch below the log start again.
func (l *Log) forgetDeletedTransactions() {
	if l.Txns == nil {
		return
	}
	l.Txns.Open = slices.DeleteFunc(l.Txns.Open, func(t transactions.Transaction) bool {
		isEmptied := t.Batches > 0 && t.Records == 0
		return isEmptied && !t.FromSnapshot && t.Last < l.LogStartOffset
	})
}

// LastStableOffset returns the offset at which a read_committed consumer stops. That is the first unstable offset
// or the high watermark, whichever is lower (UnifiedLog.fetchLastStableOffsetMetadata). A finished transaction
// stays unstable until the high watermark passes its marker (ProducerStateManager.unreplicatedTxns).
//
// cut is true if the high watermark determined the result.
func (l *Log) LastStableOffset() (offset int64, cut bool) {
	offset = l.FirstUnstableOffset()
	if l.HighWatermark == nil {
		return offset, false
	}
	hw := min(max(*l.HighWatermark, l.LogStartOffset), l.LogEndOffset)
	if t := l.Txns; t != nil && t.FirstUnreplicated >= 0 && t.FirstUnreplicated < min(offset, hw) {
		return max(t.FirstUnreplicated, l.LogStartOffset), true
	}
	if hw < offset {
		return hw, true
	}
	return offset, false
}

// Transactions reads the log again and yields every transaction. Finished transactions come first, in the order of
// their markers, followed by the open ones, ordered by first offset. A failed read or ctx's error is yielded last.
func (l *Log) Transactions(ctx context.Context) iter.Seq2[transactions.Transaction, error] {
	return l.TransactionsSince(ctx, 0)
}

// TransactionsSince is like Transactions, but starts reading shortly before offset. It may omit or shorten the
// transactions whose marker is below offset. A finished transaction may lack the fields that come from its producer's
// previous marker.
func (l *Log) TransactionsSince(ctx context.Context, offset int64) iter.Seq2[transactions.Transaction, error] {
	if l.collected != nil {
		return l.collectedTransactions
	}
	if len(l.Unread) > 0 {
		return l.readTransactions(ctx, min(offset, l.LogEndOffset), true)
	}
	return l.readTransactions(ctx, offset, false)
}

// TransactionsAt is like TransactionsSince, but reads nothing before the batch that has the offset. An earlier transaction
// seems to begin with its next batch from there on. The log needs no more than a quick read.
func (l *Log) TransactionsAt(ctx context.Context, offset int64) iter.Seq2[transactions.Transaction, error] {
	if l.collected != nil {
		return l.collectedTransactions
	}
	return func(yield func(transactions.Transaction, error) bool) {
		var start *transactions.Restart
		for b, err := range l.Blocks(offset, offset+1) {
			if err != nil {
				yield(transactions.Transaction{}, err)
				return
			}
			start = &transactions.Restart{Segment: b.Segment, Position: b.Position, Offset: b.Base}
			break
		}
		if start != nil {
			l.walkTransactions(ctx, *start, nil, false, yield)
		}
	}
}

// readTransactions is TransactionsSince for a log on disk. With bySnapshot, a producer snapshot says where to begin,
// because no earlier pass has seen every transaction.
func (l *Log) readTransactions(ctx context.Context, offset int64, bySnapshot bool) iter.Seq2[transactions.Transaction, error] {
	return func(yield func(transactions.Transaction, error) bool) {
		if l.Txns != nil && !l.Txns.Any() {
			return
		}
		start := transactions.Restart{Offset: -1}
		var open *[]transactions.Transaction
		if bySnapshot {
			if s, ok := l.newestSnapshot(offset); ok {
				start.Segment = l.segmentOf(s.oldestOpen)
			}
		} else if l.hasRestarts() {
			if r, ok := transactions.RestartBefore(l.Txns, offset); ok {
				start = r
				open = &l.Txns.Open
			}
		}
		l.walkTransactions(ctx, start, open, l.opt.readsAhead(), yield)
	}
}

// walkTransactions yields the transactions that end after start, and then the open ones. If open is nil, those are the
// ones that the walk has seen.
func (l *Log) walkTransactions(ctx context.Context, start transactions.Restart, open *[]transactions.Transaction, readAhead bool, yield func(transactions.Transaction, error) bool) {
	var sum transactions.Tally
	stopped := false
	watcher := transactions.NewWatcher(l.watchedLog(), &sum, func(t *transactions.Transaction) bool {
		stopped = stopped || !yield(*t, nil)
		return !stopped
	})
	watcher.StartAt(start)
	w := l.newWalker()
	w.Watchers = []watch.Watcher{watcher}
	w.ReadAhead = readAhead
	n := 0
	err := w.Run(walk.Start{Segment: start.Segment, Position: start.Position, Offset: start.Offset, Epoch: -1}, l.checkingUnread(-1, func(*block.Block) bool {
		n++
		return !stopped && (n%1024 != 0 || ctx.Err() == nil)
	}))
	switch {
	case stopped:
		return
	case ctx.Err() != nil:
		err = ctx.Err()
	}
	if err != nil {
		yield(transactions.Transaction{}, err)
		return
	}
	for _, t := range *cmp.Or(open, &sum.Open) {
		if !yield(t, nil) {
			return
		}
	}
}

// hasRestarts reports whether the first pass saw every transaction, and so recorded where a later pass can begin.
func (l *Log) hasRestarts() bool {
	return l.Txns != nil && !l.Txns.Overflow && l.Ascending && len(l.Unread) == 0
}

// TransactionsBefore returns an offset to pass to TransactionsSince. Every transaction below that offset ended before
// the time ms.
func (l *Log) TransactionsBefore(ms int64) (offset int64) {
	for i, s := range l.Segments {
		if newest := l.SegmentTime(i); newest >= ms {
			break
		} else if newest >= 0 {
			offset = s.BaseOffset
		}
	}
	if l.hasRestarts() {
		if r, ok := transactions.RestartOlderThan(l.Txns, ms); ok {
			offset = max(offset, r.Marker+1)
		}
	}
	return offset
}

// TransactionsAcross returns the transactions that would be left open if the log were truncated at the offset cut.
func (l *Log) TransactionsAcross(ctx context.Context, cut int64) (out []transactions.Transaction, err error) {
	if l.collected != nil && cut < l.recentFrom {
		return nil, l.bundleError(l.missing(Span{cut, l.recentFrom}, bundle.Batches, true))
	}
	for t, err := range l.TransactionsSince(ctx, cut) {
		if err != nil {
			return nil, err
		}
		if t.Across(cut) {
			out = append(out, t)
		}
	}
	slices.SortStableFunc(out, func(a, b transactions.Transaction) int { return cmp.Compare(a.First, b.First) })
	return out, nil
}

// HasTransactions reports whether the parts of the log that were read have transactions. For a log on disk, it needs
// Options.Transactions.
func (l *Log) HasTransactions() bool {
	return l.Txns != nil && l.Txns.Any() || l.collected != nil && l.collected.transactional
}

// EndsBelowHighWatermark reports whether the checkpoint has offsets as committed that the log lacks. In a copy of a running
// broker, the checkpoint may simply be the newer file.
func (l *Log) EndsBelowHighWatermark() bool {
	return l.HighWatermark != nil && *l.HighWatermark > l.LogEndOffset
}
