package record

import (
	"bytes"
	"fmt"
	"slices"

	"kafsck/batch"
	"kafsck/internal/base/words"
	"kafsck/segment"
)

// Record is a record with the header of its batch.
type Record struct {
	batch.Record
	Frame *segment.Frame
	// Legacy is the same record in message format 0 or 1, and nil in format 2.
	Legacy *batch.LegacyRecord
	// BadCRC means that the CRC of the message in format 0 or 1 is wrong.
	BadCRC bool
}

// ErrTooLarge is the error for a batch whose records are not decoded because it does not fit in memory.
var ErrTooLarge = fmt.Errorf("%w: the browser does not decode batches above %s", batch.ErrTooLarge, words.Bytes(segment.MaxRaw))

// Each calls yield for the records of a batch or message until it returns false. The record is
// valid only during the call. The error says why the remaining records cannot be decoded.
func Each(f *segment.Frame, d *batch.Decompressor, yield func(*Record) bool) error {
	if f.Raw == nil {
		return ErrTooLarge
	}
	r := &Record{Frame: f}
	if isMessage(f) {
		for m, err := range batch.LegacyRecords(f.Raw, d) {
			if err != nil {
				return err
			}
			r.Record, r.Legacy, r.BadCRC = m.Record, &m, batch.CheckLegacyCRC(m.Raw) != nil
			if !yield(r) {
				break
			}
		}
		return nil
	}
	for inner, err := range (batch.View{Header: f.Batch.Header, Raw: f.Raw}).Records(d) {
		if err != nil {
			return err
		}
		if r.Record = inner; !yield(r) {
			break
		}
	}
	return nil
}

func isMessage(f *segment.Frame) bool {
	return f.Kind == segment.Legacy || f.Kind == segment.Embedded && f.Batch.Length == 0
}

// Clone returns a copy that owns its memory. Its frame has the header, but not the bytes.
func (r *Record) Clone() *Record {
	c := r.Outline()
	c.Key, c.Value, c.Headers = bytes.Clone(r.Key), bytes.Clone(r.Value), slices.Clone(r.Headers)
	for i := range c.Headers {
		c.Headers[i].Value = bytes.Clone(c.Headers[i].Value)
	}
	if c.Legacy != nil {
		c.Legacy.Record = c.Record
	}
	return c
}

// Outline is Clone without key, value and headers.
func (r *Record) Outline() *Record {
	c, frame := *r, *r.Frame
	frame.Raw, frame.Batch.Raw = nil, nil
	c.Frame, c.Key, c.Value, c.Headers = &frame, nil, nil, nil
	if r.Legacy != nil {
		legacy := *r.Legacy
		legacy.Record, legacy.Raw = c.Record, nil
		c.Legacy = &legacy
	}
	return &c
}

// Header returns the header of the record's batch. Formats 0 and 1 have no epoch and no producer.
func (r *Record) Header() *batch.Header {
	if r.Legacy != nil {
		return &noHeader
	}
	return &r.Frame.Batch.Header
}

var noHeader = batch.Header{PartitionLeaderEpoch: -1, ProducerID: -1, ProducerEpoch: -1}

// IsControl reports whether Kafka wrote the record itself, as it does transaction markers.
func (r *Record) IsControl() bool { return r.Header().Attributes.Control() }

// InTransaction reports whether a producer wrote the record in a transaction.
func (r *Record) InTransaction() bool { return r.Header().Attributes.Transactional() && !r.IsControl() }

func (r *Record) timestampType() batch.TimestampType {
	if r.Legacy != nil {
		return r.Legacy.TimestampType
	}
	return r.Frame.Batch.Attributes.TimestampType()
}
