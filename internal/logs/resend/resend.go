// Package resend decides which batches an idempotent producer can have sent a second time.
//
// A producer that gets no answer sends its batches again, with the same sequence numbers. After an election the new
// leader appends those that it never saw, so two logs can have one batch at different offsets.
package resend

import (
	"slices"

	"kafsck/batch"
	"kafsck/replica"
)

// Numbered reports whether a block is an intact batch with the producer id and the sequence numbers by which a second
// copy of it can be recognized.
func Numbered(b *replica.Block) bool {
	return !b.Legacy && b.Whole() && b.ProducerID >= 0 && b.BaseSequence >= 0 && !b.Control()
}

// Window has the batches after a fork that can be resent ones: the first of each producer, up to as many as it can
// have had without an answer. The values are their base offsets, by producer id.
type Window map[int64][]int64

// Add takes in the batches after the fork, in order, and reports whether b is within the window. It may be called
// once for each record of a batch.
func (w Window) Add(b *replica.Block) bool {
	seen := w[b.ProducerID]
	switch {
	case !Numbered(b):
		return false
	case slices.Contains(seen, b.Base):
		return true
	case len(seen) == batch.MaxInFlight:
		return false
	}
	w[b.ProducerID] = append(seen, b.Base)
	return true
}
