package replica

import (
	"encoding/binary"
	"errors"
	"iter"
	"sync"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/replica/block"
	"kafsck/segment"
)

// RecordsOf yields the records of a block. Each record is valid only until the next iteration. Keys and values are
// hashed if [Log.RecordsHashed] is true, except in control records. A failed read is a *segment.ReadError.
func (l *Log) RecordsOf(b *block.Block, d *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return l.recordsOf(b, d, l.hashRecords && !b.Control())
}

func (l *Log) recordsOf(b *block.Block, d *batch.Decompressor, hashed bool) iter.Seq2[batch.Record, error] {
	if l.collected != nil {
		return l.storedRecords(b, d, hashed)
	}
	return l.decodedRecords(b, d, hashed)
}

// decodedRecords yields the records from the bytes of a block.
func (l *Log) decodedRecords(b *block.Block, d *batch.Decompressor, hashed bool) iter.Seq2[batch.Record, error] {
	records := l.batchRecords(b, d)
	if b.Legacy {
		records = l.messages(b, d)
	}
	if !hashed {
		return records
	}
	return func(yield func(batch.Record, error) bool) {
		var h hashes
		records(func(r batch.Record, err error) bool {
			h.replace(&r, 0, 0, hashHeaders(r.Headers))
			return yield(r, err)
		})
	}
}

// EachTimestamp calls use for each record of a block. It fails as RecordsOf does, but hashes nothing.
func (l *Log) EachTimestamp(b *block.Block, d *batch.Decompressor, use func(offset, ms int64)) error {
	for r, err := range l.recordsOf(b, d, false) {
		if err != nil {
			return err
		}
		use(r.Offset, r.Timestamp)
	}
	return nil
}

// RedactedRecords yields the records of an internal topic as a bundle stored them, with sensitive fields removed.
func (l *Log) RedactedRecords(b *block.Block) iter.Seq2[batch.Record, error] {
	return l.storedRecords(b, nil, false)
}

// CompareWithBundles makes RecordsOf yield hashes, so that this log can be compared with a replica from a bundle.
// Set byRecord if the replicas will be compared record by record.
func (l *Log) CompareWithBundles(byRecord bool) { l.hashRecords, l.byRecord = true, byRecord }

// RecordsHashed reports whether RecordsOf yields hashes in place of keys and values.
func (l *Log) RecordsHashed() bool { return l.hashRecords }

// Comparable converts a key or value to the form that RecordsOf yields: its hash if [Log.RecordsHashed] is true,
// and otherwise the field itself.
func (l *Log) Comparable(field string) string {
	if !l.hashRecords {
		return field
	}
	return string(hashField(nil, []byte(field), 0))
}

// hashField appends the hash of a field to a buffer. If the argument known is not 0, it is used as the hash.
// Null and empty fields are returned unchanged.
func hashField(to, field []byte, known int64) []byte {
	switch {
	case known != 0:
	case len(field) == 0:
		return field
	default:
		known = bundle.Hash(field)
	}
	return binary.BigEndian.AppendUint64(to, uint64(known))
}

// hashes holds the buffers for one record whose key, value and headers are replaced by their hashes.
type hashes struct {
	key, value, headers [8]byte
	header              [1]batch.RecordHeader
}

func (h *hashes) replace(r *batch.Record, key, value, headers int64) {
	r.Key, r.Value, r.Headers = hashField(h.key[:0], r.Key, key), hashField(h.value[:0], r.Value, value), nil
	if headers != 0 {
		h.header[0].Value = hashField(h.headers[:0], nil, headers)
		r.Headers = h.header[:]
	}
}

func (l *Log) storedRecords(b *block.Block, decompressor *batch.Decompressor, hashed bool) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		d, stored, err := l.findStored(b, bundle.HasRecords)
		if err != nil {
			yield(batch.Record{}, err)
			return
		}
		if stored.flags&bundle.RecordsInRaw != 0 {
			l.recordsInRaw(b, decompressor, hashed, yield)
			return
		}
		rows, err := d.records()
		if err != nil {
			yield(batch.Record{}, l.bundleError(err))
			return
		}
		var h hashes
		for _, row := range rows[stored.firstRecord:][:stored.records] {
			r := batch.Record{Offset: row.Offset, OffsetDelta: int32(row.Offset - b.Base), Timestamp: row.TimestampMs, Key: row.key, Value: row.value, Sequence: -1}
			if hashed {
				h.replace(&r, row.Key.Hash, row.Value.Hash, row.Headers)
			}
			if !yield(r, nil) {
				return
			}
		}
		if stored.flags&bundle.Undecodable != 0 {
			yield(batch.Record{}, batch.ErrRecord)
		}
	}
}

// recordsInRaw decodes a batch of a bundle. One that is too large counts as one whose hashes the bundle lacks.
func (l *Log) recordsInRaw(b *block.Block, d *batch.Decompressor, hashed bool, yield func(batch.Record, error) bool) {
	if d == nil {
		d = batch.NewDecompressor(batch.DefaultLimit)
	}
	l.decodedRecords(b, d, hashed)(func(r batch.Record, err error) bool {
		if errors.Is(err, batch.ErrTooLarge) {
			err = l.lackError(b.Base, b.Next(), bundle.Hashes)
		}
		return yield(r, err)
	})
}

var batchBuffers = sync.Pool{New: func() any { return new([]byte) }}

func (l *Log) batchRecords(b *block.Block, d *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		var r batch.Record
		if err := l.eachInBatch(b, d, &r, func() bool { return yield(r, nil) }); err != nil {
			yield(batch.Record{}, err)
		}
	}
}

func (l *Log) eachInBatch(b *block.Block, d *batch.Decompressor, r *batch.Record, use func() bool) error {
	buf := batchBuffers.Get().(*[]byte)
	defer batchBuffers.Put(buf)
	v, raw, err := l.Batch(b, *buf)
	if cap(raw) <= segment.DefaultBufferSize {
		*buf = raw
	}
	if err != nil {
		return err
	}
	v.BaseOffset = b.Base // use the corrected base offset if the header's is wrong
	return v.Each(d, r, use)
}

// EachRecord is RecordsOf without a copy of each record, as batch.View.Each.
func (l *Log) EachRecord(b *block.Block, d *batch.Decompressor, r *batch.Record, use func() bool) error {
	if l.collected == nil && !l.hashRecords && !b.Legacy {
		return l.eachInBatch(b, d, r, use)
	}
	return EachOf(l.RecordsOf(b, d), r, use)
}

// EachOf is EachRecord for any sequence of records.
func EachOf(records iter.Seq2[batch.Record, error], r *batch.Record, use func() bool) error {
	for next, err := range records {
		if *r = next; err != nil || !use() {
			return err
		}
	}
	return nil
}

// messages yields the records of a message of format 0 or 1. A compressed message may end in the middle of its
// last inner message. Brokers accept that, so it is not an error.
func (l *Log) messages(b *block.Block, d *batch.Decompressor) iter.Seq2[batch.Record, error] {
	return func(yield func(batch.Record, error) bool) {
		raw, err := l.ReadBlock(b, nil)
		if err != nil {
			yield(batch.Record{}, err)
			return
		}
		for r, err := range batch.LegacyRecords(raw, d) {
			if errors.Is(err, batch.ErrTorn) || !yield(r.Record, err) || err != nil {
				return
			}
		}
	}
}
