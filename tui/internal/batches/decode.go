package batches

import (
	"context"
	"errors"
	"fmt"
	"sort"

	"kafsck/batch"
	"kafsck/internal/logs/logseek"
	"kafsck/segment"
	"kafsck/tui/internal/record"
	"kafsck/tui/internal/ui"
)

// batchData is one frame with its bytes.
type batchData struct {
	decoder record.Decoder
	log     *Log
	frame   logseek.Frame
	// raw is the whole frame; nil where it is no batch or too large: then its bytes are
	// read where they are looked at. start is its first bytes, at most 61.
	raw, start []byte
	file       string
	fileSize   int64

	legacy *legacyWrapper // of a message of magic 0 or 1; nil of a batch

	compressed bool
	// payload are the records, decompressed; nil where they could not be. Of a message that
	// is not compressed it is raw.
	payload      []byte
	records      []int32
	problem      string // why fewer records than the header claims
	overLimit    bool   // the problem is a size limit of kafsck
	computed     uint32
	flip         *batch.Flip
	flipSearched bool // flip was looked for
	note         string
	selected     int // record that was asked for, -1 none
}

// readBatch returns a task that reads and decodes one frame.
func readBatch(l *Log, t logseek.Target, bounds []int64) ui.Task {
	return func(ctx context.Context) any {
		r, err := locate(ctx, l, t, bounds)
		if err != nil {
			return err
		}
		if r.Selected < 0 {
			return fmt.Errorf("%s is empty", r.log.File().Path)
		}
		d, err := readData(ctx, r.log, r.Frames[r.Selected])
		if err != nil {
			return err
		}
		d.note = r.note
		if t.Kind == logseek.Offset {
			d.selected = d.recordOf(t.N)
		}
		return d
	}
}

// readData reads and decodes the bytes of a frame.
func readData(ctx context.Context, l *Log, fr logseek.Frame) (*batchData, error) {
	f, err := logseek.Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	d := &batchData{log: l, frame: fr, fileSize: f.Size, file: l.File().Path, selected: -1}
	if d.start, err = f.Bytes(fr.Pos, min(fr.Len, batch.HeaderSize)); err != nil || !fr.HasHeader() {
		return d, err
	}
	for raw, err := range segment.Walk(f, fr.End(), segment.ScanOptions{From: fr.Pos, BufferSize: int(min(max(fr.Len, 4<<10), segment.MaxRaw))}) {
		if err != nil {
			return nil, f.Wrap(err)
		}
		// Nothing is read after this frame, so its bytes stay valid.
		if raw.Pos == fr.Pos && raw.Len == fr.Len {
			d.raw = raw.Raw
			switch {
			case fr.IsMessage():
				d.decodeLegacy(ctx)
			case fr.Kind == segment.Batch || fr.Kind == segment.Embedded:
				d.decode(ctx, raw)
			}
		}
		break
	}
	return d, nil
}

// decode finds the records of a batch.
func (d *batchData) decode(ctx context.Context, raw *segment.Frame) {
	d.compressed = d.frame.Batch.Attributes.Codec() != batch.None
	if raw.Raw == nil {
		d.problem, d.overLimit = record.ErrTooLarge.Error(), true
		return
	}
	v := batch.View{Header: raw.Batch.Header, Raw: raw.Raw}
	d.computed = v.ComputedCRC()
	if d.computed != v.CRC {
		d.flipSearched = true
		if flip, ok := batch.FindFlip(raw.Raw); ok {
			d.flip = &flip
		}
	}
	dec := batch.NewDecompressor(batch.DefaultLimit)
	for r, err := range v.Records(dec) {
		if err != nil {
			d.problem, d.overLimit = err.Error(), errors.Is(err, batch.ErrTooLarge)
			break
		}
		if ctx.Err() != nil {
			return
		}
		d.records = append(d.records, int32(r.Pos))
	}
	d.payload = v.Payload()
	if d.compressed {
		// The decompressor is ours alone: what it gives stays.
		out, err := dec.Decompress(v.Attributes.Codec(), v.Payload())
		if err != nil && d.problem == "" {
			d.problem, d.overLimit = err.Error(), errors.Is(err, batch.ErrTooLarge)
		}
		d.payload = out
	}
}

// offsets are the first and the last one, both inclusive. The header of a wrapper has the
// last one only.
func (d *batchData) offsets() (first, last int64) {
	first, last = d.frame.Offsets()
	if d.legacy != nil && d.compressed && len(d.records) > 0 {
		if r, ok := d.legacyRecord(0); ok {
			first = r.Offset
		}
		if r, ok := d.legacyRecord(len(d.records) - 1); ok {
			last = r.Offset
		}
	}
	return first, last
}

// recordSpace returns the space that holds the records, and their position in it.
func (d *batchData) recordSpace() (in space, shift int64) {
	switch {
	case d.compressed:
		return inRecords, 0
	case d.legacy != nil:
		return inFrame, 0
	}
	return inFrame, batch.HeaderSize
}

// recordRange is where a record lies in payload.
func (d *batchData) recordRange(i int) (from, to int64) {
	from = int64(d.records[i])
	if i+1 < len(d.records) {
		return from, int64(d.records[i+1])
	}
	// The last one ends by its own length.
	if d.legacy != nil {
		h, err := batch.ParseLegacyHeader(d.payload[from:])
		if err != nil || h.TotalSize() > int64(len(d.payload))-from {
			return from, int64(len(d.payload))
		}
		return from, from + h.TotalSize()
	}
	if rec, ok := d.record(i); ok {
		return from, from + rec.Len
	}
	return from, int64(len(d.payload))
}

// fieldsOf splits a record into fields.
func (d *batchData) fieldsOf(i int) []field {
	from, to := d.recordRange(i)
	in, shift := d.recordSpace()
	if d.legacy != nil {
		return innerFields(d.payload[from:to], from, d.legacy)
	}
	return d.hideSecret(i, recordFields(d.payload, from, to, in, &d.frame.Batch.Header, shift))
}

// record decodes one record. Its key and value are borrowed from payload.
func (d *batchData) record(i int) (batch.Record, bool) {
	if d.legacy != nil {
		r, ok := d.legacyRecord(i)
		return r.Record, ok
	}
	from := int64(d.records[i])
	to := int64(len(d.payload))
	if i+1 < len(d.records) {
		to = int64(d.records[i+1])
	}
	return parseRecord(d.payload[from:to], from, &d.frame.Batch.Header)
}

// recordOf is the record with an offset, or the first one above it; -1 if there is none.
func (d *batchData) recordOf(offset int64) int {
	i := sort.Search(len(d.records), func(i int) bool {
		r, ok := d.record(i)
		return !ok || r.Offset >= offset
	})
	if i < len(d.records) {
		return i
	}
	return -1
}

// at is the record that holds a byte of payload, -1 none.
func (d *batchData) recordAt(pos int64) int {
	i := sort.Search(len(d.records), func(i int) bool { return int64(d.records[i]) > pos }) - 1
	if i >= 0 {
		if _, to := d.recordRange(i); pos >= to {
			return -1
		}
	}
	return i
}

// parseRecord decodes the record that b begins with, as batch.View.Records does: it is
// made into a batch of one record, so that there is one decoder of records.
func parseRecord(b []byte, pos int64, h *batch.Header) (batch.Record, bool) {
	raw := make([]byte, batch.HeaderSize, batch.HeaderSize+len(b))
	n, ok := recordLength(b)
	if !ok {
		return batch.Record{}, false
	}
	v := batch.View{Header: *h, Raw: append(raw, b[:n]...)}
	v.Attributes &^= 7
	v.RecordCount = 1
	for r, err := range v.Records(nil) {
		r.Pos = pos
		return r, err == nil
	}
	return batch.Record{}, false
}
