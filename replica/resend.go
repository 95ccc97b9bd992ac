// This file decides which batches an idempotent producer can have sent a second time.
//
// A producer that gets no answer sends its batches again, with the same sequence numbers. After an election the new
// leader appends those that it never saw, so two logs can have one batch at different offsets.

package replica

import (
	"iter"
	"slices"

	"kafsck/batch"
	"kafsck/replica/block"
)

// IsNumbered reports whether a block is an intact batch with the producer id and the sequence numbers by which a second
// copy of it can be recognized.
func IsNumbered(b *block.Block) bool {
	return !b.Legacy && b.Whole() && b.ProducerID >= 0 && b.BaseSequence >= 0 && !b.Control()
}

// ResendWindow holds the base offsets, by producer id, of the batches after a fork that may have been resent. These are the
// first batches of each producer, up to the number that it can have in flight.
type ResendWindow map[int64][]int64

// Add records b and reports whether it is within the window. The batches after the fork must be added in order. Add may
// be called once for each record of a batch.
func (w ResendWindow) Add(b *block.Block) bool {
	seen := w[b.ProducerID]
	switch {
	case !IsNumbered(b):
		return false
	case slices.Contains(seen, b.Base):
		return true
	case len(seen) == batch.MaxInFlight:
		return false
	}
	w[b.ProducerID] = append(seen, b.Base)
	return true
}

// InFlight returns the batches of [from, to) that may still have been unacknowledged at its end: the last few of each
// idempotent producer. all is false if one of these producers has more batches in the range.
func InFlight(blocks func(from, to int64) iter.Seq2[block.Block, error], from, to int64) (batches []Span, all bool, err error) {
	if from >= to {
		return nil, true, nil
	}
	all = true
	last := map[int64][]Span{}
	for b, err := range blocks(from, to) {
		if err != nil {
			return nil, false, err
		}
		if !IsNumbered(&b) {
			continue
		}
		own := append(last[b.ProducerID], Span{From: b.Base, To: b.Next()})
		if len(own) > batch.MaxInFlight {
			own, all = own[1:], false
		}
		last[b.ProducerID] = own
	}
	for _, own := range last {
		batches = append(batches, own...)
	}
	return batches, all, nil
}
