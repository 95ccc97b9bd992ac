// This file decodes the records of a frame as they are stored, for the commands that show or count them. Unlike
// [segment.Frame.Records], it reports the flaws of old messages that a broker would ignore.

package segment

import (
	"fmt"
	"iter"

	"kafsck/batch"
)

// Record is a record with the header of its batch.
type Record struct {
	batch.Record
	Frame *Frame
	// Legacy is the same record in message format 0 or 1, and nil in format 2.
	Legacy *batch.LegacyRecord
	// BadCRC means that the CRC of the message in format 0 or 1 is wrong.
	BadCRC bool
}

// StoredRecords yields the records of a batch or message. Each is valid only until the next iteration. An error comes last, and
// says why the remaining records cannot be decoded.
func StoredRecords(f *Frame, d *batch.Decompressor) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		r := &Record{Frame: f}
		switch {
		case f.Raw == nil:
			yield(nil, fmt.Errorf("%w: the batch has %d bytes, but kafsck loads at most %d", batch.ErrTooLarge, f.Len, MaxRaw))
		case f.Kind == Legacy, f.Kind == Embedded && f.Batch.Length == 0:
			for m, err := range batch.LegacyRecords(f.Raw, d) {
				r.Record, r.Legacy, r.BadCRC = m.Record, &m, err == nil && batch.CheckLegacyCRC(m.Raw) != nil
				if !yield(r, err) {
					return
				}
			}
		default:
			for inner, err := range (batch.View{Header: f.Batch.Header, Raw: f.Raw}).Records(d) {
				if r.Record = inner; !yield(r, err) {
					return
				}
			}
		}
	}
}
