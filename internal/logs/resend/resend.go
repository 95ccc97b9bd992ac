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

// Window holds the base offsets, by producer id, of the batches after a fork that may have been resent. These are the
// first batches of each producer, up to the number that it can have in flight.
type Window map[int64][]int64

// Add records b and reports whether it is within the window. The batches after the fork must be added in order. Add may
// be called once for each record of a batch.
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
