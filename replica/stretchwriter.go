package replica

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"sync"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/internal/budget"
	"kafsck/replica/block"
	"kafsck/segment"
)

// A stretch whose batch headers are stored ends when it reaches any of these limits.
var (
	stretchBatches = budget.Threshold(4096, 16)
	stretchRecords = budget.Threshold(1<<15, 64)
	stretchPayload = budget.Threshold(2<<20, 2<<10)
)

// stretchWriter divides a log into ranges of offsets, called stretches, and writes each to the bundle at
// the wanted level of detail.
type stretchWriter struct {
	*Collector
	ctx        context.Context
	log        *Log
	wanted     detailSpans
	boundaries map[int64]bool
	d          *batch.Decompressor

	done   []bundle.Stretch
	end    int64 // end offset of everything added so far
	flawed int
	raw    rawWriter

	// These fields hold the stretch that is being built.
	open bundle.Stretch
	*stretchRows
	literal  []byte
	position int64 // position after its last batch
}

// stretchRows are reused from log to log. For thousands of small logs, growing them anew is a fifth of all allocation.
type stretchRows struct {
	batches []bundle.Batch
	records []bundle.Record
}

var spareRows = sync.Pool{New: func() any { return new(stretchRows) }}

// release ends the use of the writer.
func (w *stretchWriter) release() {
	w.raw.wait(w.done)
	spareRows.Put(&stretchRows{w.batches[:0], w.records[:0]})
	w.stretchRows = nil
}

func newStretchWriter(ctx context.Context, c *Collector, l *Log, wanted detailSpans) *stretchWriter {
	w := &stretchWriter{Collector: c, ctx: ctx, log: l, wanted: wanted, d: batch.NewDecompressor(batch.DefaultLimit)}
	w.stretchRows = spareRows.Get().(*stretchRows)
	if len(l.Segments) > 0 {
		w.end = l.Segments[0].BaseOffset
	}
	return w
}

// addWindows adds the entire log, using the checksums in its fingerprint. It reads the log again only for
// the windows that must be stored in detail.
func (w *stretchWriter) addWindows() error {
	l := w.log
	w.boundaries = l.Fingerprint.boundaries(l.Bytes)
	for windows := l.Fingerprint.stretches(l.LogEndOffset); len(windows) > 0; {
		n := 0
		for n < len(windows) && (windows[n].Flawed != 0 && w.flawed < maxFlawed || w.wanted.at(windows[n].From, windows[n].To) > bundle.Summary) {
			n++
		}
		if n == 0 {
			w.extend(windows[0])
		} else if err := w.addBlocks(windows[0].From, windows[n-1].To); err != nil {
			return err
		}
		windows = windows[max(n, 1):]
	}
	return nil
}

func (w *stretchWriter) addBlocks(from, to int64) error {
	for b, err := range w.log.Blocks(from, to) {
		if err == nil {
			err = w.addBlock(&b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// extend adds s to the current stretch, or starts a new stretch if s does not fit.
func (w *stretchWriter) extend(s bundle.Stretch) {
	o := &w.open
	full := len(w.batches) >= stretchBatches || len(w.records) >= stretchRecords || len(w.literal)+w.raw.size() >= stretchPayload
	if o.Count == 0 || o.Detail != s.Detail || full || s.Detail == bundle.Summary && w.boundaries[w.end] {
		w.endStretch()
		*o = bundle.Stretch{From: w.end, MaxTimestampMs: -1, Detail: s.Detail}
	}
	w.end = max(w.end, s.To)
	o.From, o.To, o.MaxTimestampMs = min(o.From, s.From), w.end, max(o.MaxTimestampMs, s.MaxTimestampMs)
	o.Sum, o.Count, o.Flawed = o.Sum+s.Sum, o.Count+s.Count, o.Flawed|s.Flawed
}

// finish writes the current stretch, and returns all stretches written so far.
func (w *stretchWriter) finish() []bundle.Stretch {
	w.endStretch()
	w.raw.wait(w.done)
	return w.done
}

func (w *stretchWriter) endStretch() {
	if len(w.batches) > 0 {
		w.open.Batches = int64(w.Out.AddBulk("batches", bundle.EncodeTable(w.batches), 0))
	}
	if len(w.records) > 0 {
		w.open.Records = int64(w.Out.Add("records", append(bundle.EncodeTable(w.records), w.literal...)))
	}
	w.raw.flush(w.Out, len(w.done))
	if w.open.Count > 0 {
		w.done = append(w.done, w.open)
	}
	w.open, w.batches, w.records, w.literal, w.position = bundle.Stretch{}, w.batches[:0], w.records[:0], w.literal[:0], 0
}

func (w *stretchWriter) addBlock(b *block.Block) error {
	return w.addAtDetail(b, w.wanted.at(b.Base, max(b.Base, b.Last)+1))
}

func (w *stretchWriter) addAtDetail(b *block.Block, detail bundle.Detail) error {
	s := stretchOf(b)
	s.Detail = detail
	if b.Flaws != 0 && w.flawed < maxFlawed {
		s.Detail = max(s.Detail, bundle.Batches)
		w.flawed++
	}
	if w.extend(s); s.Detail == bundle.Summary {
		return nil
	}
	w.batches = append(w.batches, w.log.batchRow(b))
	row := &w.batches[len(w.batches)-1]
	row.Position, w.position = b.Position-w.position, b.Position+b.Length
	hasRaw := s.Detail == bundle.Records && b.Length < bundle.MaxMember-int64(stretchPayload)
	storesFields := b.Control() || w.Redact != nil
	switch {
	case !b.Whole():
	case hasRaw && !storesFields && w.Out.Header.WithRecords:
		// The brokers are down while records are kept, so decoding and hashing them is left to a reader that needs it.
		row.Flags |= bundle.HasRecords | bundle.RecordsInRaw
		w.raw.records += int64(max(b.Records, 1))
	case s.Detail >= bundle.Hashes || b.Control():
		if err := w.addRecords(b, row); err != nil {
			return err
		}
	}
	if hasRaw {
		if err := w.raw.add(w.log, b); err != nil {
			return err
		}
		row.Flags |= bundle.HasRaw
	}
	return w.ctx.Err()
}

// addRecords adds the record hashes of a batch. It adds none if the batch exceeds the limits of a bundle.
func (w *stretchWriter) addRecords(b *block.Block, row *bundle.Batch) error {
	rows, literal := len(w.records), len(w.literal)
	for r, err := range w.log.RecordsOf(b, w.d) {
		if _, failed := errors.AsType[*segment.ReadError](err); failed {
			return err
		}
		var key, value []byte
		switch {
		case err != nil:
		case b.Control():
			key, value = r.Key, r.Value
		case w.Redact != nil:
			key, value = w.Redact(r.Key, r.Value)
		}
		if errors.Is(err, batch.ErrTooLarge) || len(w.records) == bundle.MaxRows/2 || len(w.literal)+len(key)+len(value) > bundle.MaxMember/2 {
			w.records, w.literal = w.records[:rows], w.literal[:literal]
			return nil
		}
		if err != nil {
			row.Flags |= bundle.Undecodable
			break
		}
		w.records = append(w.records, bundle.Record{Offset: r.Offset, TimestampMs: r.Timestamp,
			Key: w.addField(r.Key, key), Value: w.addField(r.Value, value), Headers: hashHeaders(r.Headers)})
	}
	row.RecordRows, row.Flags = int64(len(w.records)-rows), row.Flags|bundle.HasRecords
	return nil
}

func (w *stretchWriter) addField(original, stored []byte) bundle.Field {
	if original == nil {
		return bundle.Field{Length: -1}
	}
	w.literal = append(w.literal, stored...)
	if bytes.Equal(original, stored) {
		return bundle.Field{Length: int64(len(stored))}
	}
	return bundle.Field{Length: int64(len(stored)), Hash: bundle.Hash(original)}
}

func hashHeaders(headers []batch.RecordHeader) int64 {
	if len(headers) == 0 {
		return 0
	}
	var all []byte
	for _, h := range headers {
		all = append(binary.AppendVarint(all, int64(len(h.Key))), h.Key...)
		all = append(binary.AppendVarint(all, int64(len(h.Value))-flag(h.Value == nil, 1)), h.Value...)
	}
	return bundle.Hash(all)
}

// stretchOf returns a stretch that consists of one block.
func stretchOf(b *block.Block) bundle.Stretch {
	s := bundle.Stretch{From: b.Base, To: b.Next(), Sum: int64(digest(b.Base, b.Last, b.Epoch, b.CRC, b.Length)), Count: 1,
		Flawed: flag(b.Flaws != 0, 1), MaxTimestampMs: -1, Detail: bundle.Batches}
	if b.Whole() {
		s.MaxTimestampMs = b.MaxTimestamp
	}
	return s
}
