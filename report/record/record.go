package record

import (
	"bytes"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
)

// Record is a record with the header of its batch.
type Record segment.Record

// Each calls yield for the records of a batch or message until it returns false. The record is
// valid only during the call. The error says why the remaining records cannot be decoded.
func Each(f *segment.Frame, d *batch.Decompressor, yield func(*Record) bool) error {
	for r, err := range segment.StoredRecords(f, d) {
		if err != nil || !yield((*Record)(r)) {
			return err
		}
	}
	return nil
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
