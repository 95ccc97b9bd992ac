package keptend

import (
	"context"
	"errors"

	"kafsck/logdir"
)

// Difference is where a log first lacks a kept batch.
type Difference struct {
	// Missing is the oldest batch that it does not have intact, or nil. Those that retention or compaction may have
	// removed do not count.
	Missing *Batch
	// Shared is the last batch before that which it has, or nil. No truncation has reached that one.
	Shared *Batch
}

// Scan compares every batch of a kept end with the node's log, up to the first that is missing.
func Scan(ctx context.Context, k *logdir.PrestartLog) (d Difference, err error) {
	const atOnce = 1 << 14
	l := ownLogOf(k.Dir)
	kept := Segments(k.End.Segments)
	var pending []Batch
	var failed error
	findPending := func() {
		if len(pending) == 0 || d.Missing != nil {
			return
		}
		failed = l.eachFrom(ctx, pending[0].End-1, func(b Batch) bool {
			if b.LastBatch == pending[0].LastBatch {
				d.Shared = &pending[0]
				pending = pending[1:]
			}
			return len(pending) > 0 && b.End < pending[0].End
		})
		if len(pending) > 0 {
			d.Missing = &pending[0]
		}
	}
	for i := range kept {
		err = kept.Each(ctx, Place{Segment: i}, kept.Size(i), func(b Batch) bool {
			if b.End > max(l.start, l.cleanedTo) {
				pending = append(pending, b)
			}
			if len(pending) >= atOnce {
				findPending()
			}
			return d.Missing == nil
		})
		findPending()
		err = errors.Join(err, failed)
		if err != nil || d.Missing != nil {
			break
		}
	}
	return d, err
}

// eachBelow passes the batches from the first one on to use, as long as they end at or below an offset.
func (s Segments) eachBelow(ctx context.Context, offset int64, use func(Batch)) (err error) {
	more := true
	for i := 0; more && err == nil && i < len(s); i++ {
		err = s.Each(ctx, Place{Segment: i}, s.Size(i), func(b Batch) bool {
			more = b.End <= offset
			if more {
				use(b)
			}
			return more
		})
	}
	return err
}

// LastBelow returns the last batch that ends at or below an offset, or nil.
func (s Segments) LastBelow(ctx context.Context, offset int64) (last *Batch, err error) {
	err = s.eachBelow(ctx, offset, func(b Batch) { last = &b })
	return last, err
}

// StartOfTransactions returns the oldest batch of the transactions that are open after a batch, or else that batch.
func (s Segments) StartOfTransactions(ctx context.Context, after *Batch) (*Batch, error) {
	open := map[int64]Batch{}
	err := s.eachBelow(ctx, after.End, func(b Batch) {
		if _, isOpen := open[b.Producer]; b.Marker {
			delete(open, b.Producer)
		} else if b.Transactional && !isOpen {
			open[b.Producer] = b
		}
	})
	first := after
	for _, b := range open {
		if b.End < first.End {
			first = &b
		}
	}
	return first, err
}
