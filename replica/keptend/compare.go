package keptend

import (
	"context"
	"errors"
	"math"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

// ownLog is the log of which an end was kept, as it is now.
type ownLog struct {
	Segments
	dir    *logdir.Partition
	epochs epoch.Cache
	// start is the first offset on the disk, and cleanedTo the offset below which the cleaner may have changed batches.
	start, cleanedTo int64
	// deletedBelow is lower than start if the offsets in between are in remote storage, where their epochs are still known.
	deletedBelow int64
}

func ownLogOf(p *logdir.Partition) *ownLog {
	l := &ownLog{Segments: SegmentsOf(p), dir: p, epochs: EpochsOf(p)}
	if len(l.Segments) > 0 {
		l.start = l.Segments[0].BaseOffset
	}
	l.deletedBelow = l.start
	if offset, ok := p.LogStartLine().Loaded(); ok {
		l.start = max(l.start, offset)
		l.deletedBelow = l.start
		if len(l.epochs) > 0 { // retention cuts this file together with the log, unless the log is tiered
			l.deletedBelow = min(l.start, max(offset, l.epochs[0].StartOffset))
		}
	}
	l.cleanedTo = p.Cleaner().Proved // with the possible bound, a deleted file would excuse every truncation
	return l
}

// EpochsOf returns the entries of leader-epoch-checkpoint, or none if that file is not usable.
func EpochsOf(p *logdir.Partition) epoch.Cache {
	if p.Epochs == nil || p.Epochs.Malformed != nil {
		return nil
	}
	return epoch.Load(p.Epochs.Entries)
}

// eachFrom passes the intact batches that end after an offset to use, until that returns false.
func (l *ownLog) eachFrom(ctx context.Context, offset int64, use func(Batch) bool) error {
	if len(l.Segments) == 0 {
		return nil
	}
	at, err := l.seek(ctx, offset)
	for more := true; more && err == nil && at.Segment < len(l.Segments); at = (Place{Segment: at.Segment + 1}) {
		err = l.Each(ctx, at, l.Size(at.Segment), func(b Batch) bool {
			more = b.End <= offset || use(b)
			return more
		})
	}
	return err
}

// seek returns a place shortly before an offset.
func (l *ownLog) seek(ctx context.Context, offset int64) (Place, error) {
	log := logseek.Log{Segments: l.Segments}
	log.At = log.SegmentOf(offset)
	position, err := log.StartFor(ctx, offset)
	if err != nil || position > 0 || offset <= l.Segments[log.At].BaseOffset {
		return Place{log.At, position}, err
	}
	// After a crash the index may be empty.
	search := Search{Wants: func(b Batch) bool { return b.End > offset }, Run: 1, MaxBytes: math.MaxInt64}
	position = l.DataSize(log.At)
	b, err := l.Segments[log.At:log.At+1].Oldest(ctx, Place{Position: position}, search)
	if b != nil {
		position = b.Position
	}
	return Place{log.At, position}, err
}

// presence is what has become of a kept batch.
type presence int

const (
	present presence = iota
	truncated
	removed // by retention or compaction, or else truncated before that
)

func (l *ownLog) find(ctx context.Context, kept bundle.LastBatch) (presence, error) {
	var own *Batch
	err := l.eachFrom(ctx, kept.End-1, func(b Batch) bool {
		own = &b
		return false
	})
	hasOffset := own != nil && own.Base < kept.End
	epochThere := l.epochs.EpochFor(kept.End - 1)
	if hasOffset {
		epochThere = own.Epoch
	}
	switch {
	case hasOffset && own.LastBatch == kept:
		return present, err
	case min(epochThere, kept.Epoch) >= 0 && epochThere != kept.Epoch:
		return truncated, err
	case kept.End <= l.cleanedTo, !hasOffset && kept.End <= l.start:
		return removed, err
	}
	return truncated, err
}

// firstTruncated returns the oldest batch of a kept end that the log is seen to have truncated, or nil.
func (l *ownLog) firstTruncated(ctx context.Context, kept Segments) (*Batch, error) {
	var failed error
	isTruncated := func(b Batch) bool {
		found, err := l.find(ctx, b.LastBatch)
		failed = errors.Join(failed, err)
		return found == truncated && failed == nil
	}
	last := len(kept) - 1
	first, err := kept.Oldest(ctx, Place{last, kept.Size(last)}, Search{Wants: isTruncated, Run: 1, MaxBytes: math.MaxInt64})
	return first, errors.Join(failed, err)
}

// Compare returns what the node's log shows about a kept end, or nil if the node has no such log.
func Compare(ctx context.Context, k *logdir.PrestartLog) *bundle.LogNow {
	if k.End == nil {
		return k.Now
	}
	if below := k.NoEpochsBelow; below != nil {
		epochs := EpochsOf(k.Dir)
		return &bundle.LogNow{HasRemoteEpochs: len(epochs) > 0 && epochs[0].StartOffset < *below}
	}
	isEmpty := len(k.Segments) == 0 && !k.EndsBelowWatermark() && !hasOnlyLast(k.LogEnd)
	if k.Dir.State != logdir.Live || isEmpty {
		return nil
	}
	dir := k.Dir
	now, err := ownLogOf(dir).compare(ctx, k)
	// A running broker may have compacted or deleted segments since they were listed. That looks like a read error, or
	// like a truncation.
	for attempt := 1; attempt < logdir.ListAttempts && (err != nil || !now.SameLast); attempt++ {
		var isReplaced bool
		if dir, isReplaced = logdir.ListAgain(dir); !isReplaced {
			break
		}
		now, err = ownLogOf(dir.WithCurrentOffsets()).compare(ctx, k)
	}
	if err != nil {
		return &bundle.LogNow{Error: segment.PlainCause(err).Error()}
	}
	return now
}

// hasOnlyLast reports whether an end identifies the last batch of its log, although none of its batches were kept.
func hasOnlyLast(l *bundle.LogEnd) bool { return l.IsUnkept() && l.LastBytes > 0 }

func (l *ownLog) compare(ctx context.Context, k *logdir.PrestartLog) (*bundle.LogNow, error) {
	if l.dir.Incomplete {
		return nil, errors.New("its directory could not be listed completely")
	}
	now := &bundle.LogNow{Grown: l.start > k.Last.End, NewerEpoch: HasNewerEpoch(l.dir, k.LogEnd)}
	err := l.eachFrom(ctx, k.Last.End, func(Batch) bool {
		now.Grown = true
		return false
	})
	if err == nil && k.EndsBelowWatermark() {
		err = l.compareAtWatermark(ctx, k.LogEnd, now)
	}
	if err != nil {
		return nil, err
	}
	if len(k.Segments) == 0 && !hasOnlyLast(k.LogEnd) {
		now.Expired = l.start > k.Last.End
		return now, nil
	}
	found, err := l.find(ctx, k.Last)
	if err != nil {
		return nil, err
	}
	switch found {
	case present:
		now.SameLast = true
	case removed:
		now.Expired = true
		_, end := l.epochs.EndOffsetFor(k.Last.Epoch, math.MaxInt64)
		now.SameEpoch = l.epochs.Has(k.Last.Epoch) && end >= k.Last.End
		err = l.eachFrom(ctx, k.Last.End-1, func(b Batch) bool {
			now.EpochUnconfirmed = now.SameEpoch && b.Epoch != k.Last.Epoch
			return false
		})
	case truncated:
		if len(k.Segments) == 0 {
			now.Fork = new(k.Last.End - 1)
			break
		}
		first, err := l.firstTruncated(ctx, k.End.Segments)
		if err != nil {
			return nil, err
		}
		if first == nil {
			return nil, errors.New("the last kept batch is damaged")
		}
		now.Fork = &first.Base
		// Unless the batch before it can be compared too, the truncation may have begun earlier.
		now.Expired = first.Base <= l.deletedBelow && k.Segments[0].Base < l.deletedBelow
	}
	return now, err
}

// HasNewerEpoch reports whether a log has a leader epoch that it did not have when an end was kept.
func HasNewerEpoch(dir *logdir.Partition, kept *bundle.LogEnd) bool {
	return kept.LatestEpoch != nil && EpochsOf(dir).Latest() > max(*kept.LatestEpoch, kept.Last.Epoch)
}
