package batches

import (
	"context"
	"errors"

	"kafsck/batch"
	"kafsck/internal/base/words"
	"kafsck/tui/internal/record"
)

// legacyWrapper is what the messages inside a wrapper of magic 0 or 1 take from it (see
// batch.LegacyRecords).
type legacyWrapper struct {
	base    int64 // what to add to their offsets as written
	wrapper batch.LegacyHeader
}

// decodeLegacy finds the records of a message of magic 0 or 1: one, or those that a wrapper
// holds.
func (d *batchData) decodeLegacy(ctx context.Context) {
	h := d.frame.Legacy
	d.legacy, d.compressed = &legacyWrapper{wrapper: h}, h.Codec() != batch.None
	if d.raw == nil {
		d.problem, d.overLimit = record.ErrTooLarge.Error(), true
		return
	}
	fail := func(err error) {
		if d.problem == "" {
			d.problem, d.overLimit = err.Error(), errors.Is(err, batch.ErrTooLarge)
		}
	}
	dec := batch.NewDecompressor(batch.DefaultLimit)
	for r, err := range batch.LegacyRecords(d.raw, dec) {
		if err != nil {
			fail(err)
			break
		}
		if ctx.Err() != nil {
			return
		}
		if len(d.records) == 0 {
			d.legacy.base = r.Offset - r.InnerOffset
		}
		d.records = append(d.records, int32(r.Pos))
	}
	d.payload = d.raw
	if !d.compressed {
		return
	}
	_, value, _, err := batch.LegacyFields(d.raw)
	if err == nil && value != nil {
		// The decompressor is ours alone: what it gives stays.
		value, err = dec.DecompressLegacy(h.Magic, h.Codec(), value)
	}
	if err != nil {
		fail(err)
	}
	d.payload = value
}

// legacyRecord is one record of a message of magic 0 or 1, with the offset and the time that
// Kafka gives it. Its key and value are borrowed from payload.
func (d *batchData) legacyRecord(i int) (batch.LegacyRecord, bool) {
	from, to := d.recordRange(i)
	for r, err := range batch.LegacyRecords(d.payload[from:to], nil) {
		if err != nil {
			break
		}
		if !d.compressed {
			return r, true
		}
		w := &d.legacy.wrapper
		r.Pos, r.Offset, r.Codec = from, r.Offset+d.legacy.base, w.Codec()
		if r.Magic == 1 {
			// Whoever wrote the wrapper has the say.
			r.TimestampType = w.TimestampType()
			if r.TimestampType == batch.LogAppendTime {
				r.Timestamp = w.Timestamp
			}
		}
		return r, true
	}
	return batch.LegacyRecord{}, false
}

// inTree is the number of records that have a line of their own in the tree of fields: a
// message that is not compressed is its own only record.
func (d *batchData) inTree() int {
	if d.legacy != nil && !d.compressed {
		return 0
	}
	return len(d.records)
}

// recordsText counts the records.
func (d *batchData) recordsText() string {
	return words.Count(len(d.records), "record", "records")
}
