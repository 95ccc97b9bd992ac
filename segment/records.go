package segment

import (
	"errors"
	"iter"

	"kafsck/batch"
)

// Records yields the records of a batch, or of a message of format 0 or 1. Other frames have none. It does not look at
// Damage. The records are borrowed until the next step, and an error ends the iteration.
func (f *Frame) Records(d *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		switch {
		case f.Kind != Batch && f.Kind != Legacy:
		case f.Raw == nil:
			yield(batch.Record{}, batch.ErrTooLarge)
		case f.Kind == Batch:
			f.Batch.Records(d)(yield)
		default:
			for r, err := range batch.LegacyRecords(f.Raw, d) {
				// A compressed message may end in the middle of its last inner message, which brokers accept.
				if errors.Is(err, batch.ErrTorn) || !yield(r.Record, err) {
					return
				}
			}
		}
	}
}
