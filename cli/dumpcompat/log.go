package dumpcompat

import (
	"context"
	"errors"
	"math"
	"strconv"
	"strings"

	"kafsck/batch"
	"kafsck/internal/rofs"
	"kafsck/internal/visible"
	"kafsck/segment"
	"kafsck/segment/framing"
)

// logDump is the state of one .log or .checkpoint.
type logDump struct {
	*dumper
	chain        *batchReader
	decompressor *batch.Decompressor
	gaps         *gapFinder
	pipeline     *pipeline // nil if records are not formatted in parallel
}

// log prints a .log or .checkpoint.
func (d *dumper) log(ctx context.Context) {
	if strings.HasSuffix(d.name, ".log") {
		if base, err := baseOffset(d.name); err == nil {
			d.Line("Log starting offset: ", number(base))
		} else {
			d.reportException("%s", err)
		}
	} else if d.name == "bootstrap.checkpoint" {
		d.Line("KRaft bootstrap snapshot")
	} else if end, epoch, ok := snapshotName(d.name); ok {
		d.Line("Snapshot end offset: ", end, ", epoch: ", epoch)
	} else {
		d.reportException("the name is not that of a snapshot")
	}
	f, size, err := d.open(d.path)
	if err != nil {
		d.reportUnread(err)
		return
	}
	defer f.Close()
	if size > math.MaxInt32 {
		d.reportException("the file has %d bytes, more than the %d of the largest segment", size, math.MaxInt32)
	}
	l := &logDump{dumper: d, chain: newBatchReader(f, size), decompressor: batch.NewDecompressor(batch.DefaultLimit), gaps: &gapFinder{path: d.path, last: -1}}
	if l.chain.end > int64(d.k.MaxBytes) && d.k.MaxBytes != math.MaxInt32 {
		l.chain.end = int64(d.k.MaxBytes)
	}
	l.pipeline = newPipeline(l)
	l.print(ctx, f)
	if d.deep {
		l.gaps.report(&d.nonConsecutive)
	}
}

// snapshotName parses the name of a metadata snapshot as Snapshots.parse does: 20 digits, a dash
// and 10 digits.
func snapshotName(name string) (end, epoch string, ok bool) {
	if len(name) < 31 || name[20] != '-' {
		return "", "", false
	}
	e, err1 := strconv.ParseInt(name[:20], 10, 64)
	p, err2 := strconv.ParseInt(name[21:31], 10, 32)
	return number(e), number(p), err1 == nil && err2 == nil
}

// print prints the batches that Kafka finds, and those after the point where it throws.
func (l *logDump) print(ctx context.Context, f rofs.File) {
	c := l.chain
	var b rawBatch
	for reads := 1; ; reads++ {
		if reads&63 == 0 && l.stopped(ctx) {
			l.pipeline.drain(ctx)
			return
		}
		err := c.next(&b, true)
		if err == nil && l.pipeline.accepts(&b) {
			l.pipeline.add(ctx, &b)
			continue
		}
		l.pipeline.drain(ctx)
		threw, isException := errors.AsType[*exception](err)
		switch {
		case err == nil:
			l.batch(&b)
			continue
		case err == framing.ErrEnd:
			if rest := c.size - c.pos; rest > 0 && l.k.MaxBytes == math.MaxInt32 {
				l.Line("Found ", number(rest), " invalid bytes at the end of ", l.name)
				l.warnOfHiddenBatches(ctx, f)
			}
		case isException:
			l.printAfterException(ctx, f, threw)
		default:
			l.reportUnread(err)
		}
		return
	}
}

// batch prints a batch and, with deep iteration, its records.
func (l *logDump) batch(b *rawBatch) {
	valid, err := l.chain.valid(b)
	if err != nil {
		l.reportUnread(err)
		return
	}
	if b.Legacy() {
		l.legacy(b, valid)
		return
	}
	if len(b.head) < batch.HeaderSize {
		l.reportException("%s", b.short())
		return
	}
	h, _ := batch.ParseHeader(b.head) // the fields are filled in even if the header is invalid
	if err := l.Batch(&h, b.Pos, valid); err != nil {
		l.reportException("batch at position %d: %s", b.Pos, err)
		return
	}
	if l.deep {
		l.records(b.Pos, b.Size, &batch.View{Header: h, Raw: b.raw})
	}
}

// records prints the records of a batch of magic 2 or above.
func (l *logDump) records(pos, total int64, v *batch.View) {
	switch {
	case total < batch.HeaderSize:
		l.reportException("batch at position %d: it is shorter than its header", pos)
		return
	case v.RecordCount == 0:
		l.gaps.emptied(&v.Header)
		return // Kafka does not read the body of an empty batch
	case v.Raw == nil:
		l.tooLarge(pos, total)
		return
	}
	l.gaps.batch(&v.Header)
	for r, err := range v.Records(l.decompressor) {
		if err != nil {
			l.recordsEnd(pos, v.Attributes.Codec(), err)
			return
		}
		l.gaps.record(r.Offset)
		if err := l.Record(&v.Header, &r); err != nil {
			l.reportException("record with offset %d: %s", r.Offset, err)
		}
	}
}

func (l *logDump) tooLarge(pos, total int64) {
	l.reportIncomplete("the batch at position %d has %d bytes, kafsck holds at most %d in memory: its records are not shown", pos, total, segment.MaxRaw)
}

// recordsEnd reports why the remaining records of a batch are missing.
func (l *logDump) recordsEnd(pos int64, codec batch.Codec, err error) {
	switch {
	case errors.Is(err, batch.ErrTorn): // Kafka treats this as the end of the records
	case errors.Is(err, batch.ErrTooLarge):
		l.CutLine()
		l.reportIncomplete("batch at position %d: %s; a limit of kafsck, the rest of its records is not shown", pos, err)
	case errors.Is(err, batch.ErrCodec) && (codec == batch.Zstd || codec == batch.LZ4):
		l.CutLine()
		l.reportIncomplete("batch at position %d: %s; kafka-dump-log ends here with an exception, or prints what its library makes of the bytes", pos, err)
	default:
		l.reportException("batch at position %d: %s", pos, err)
	}
}

// legacy prints a message of magic 0 or 1 and what is in it.
func (l *logDump) legacy(b *rawBatch, valid bool) {
	if b.Magic < 0 {
		l.LegacyCut(b.Offset)
		l.reportException("message at position %d: magic %d", b.Pos, b.Magic)
		return
	}
	h, _ := batch.ParseLegacyHeader(b.head) // the fields are filled in even if the header is invalid
	if err := l.Legacy(&h, b.Pos, valid); err != nil {
		l.reportException("message at position %d: %s", b.Pos, err)
		return
	}
	if !l.deep {
		return
	}
	if b.raw == nil {
		l.tooLarge(b.Pos, b.Size)
		return
	}
	l.gaps.message()
	for r, err := range batch.LegacyRecords(b.raw, l.decompressor) {
		if err != nil {
			l.recordsEnd(b.Pos, h.Codec(), err)
			return
		}
		l.gaps.record(r.Offset)
		if err := l.LegacyRecord(h.TimestampType(), &r); err != nil {
			l.reportException("record with offset %d: %s", r.Offset, err)
		}
	}
}

// printAfterException prints any batches after the point where Kafka throws. The zeros at the end of a
// preallocated log do not make the dump incomplete.
func (l *logDump) printAfterException(ctx context.Context, f rofs.File, threw *exception) {
	zeros, found := true, 0
	bits := l.a.Bits
	l.reportException("%s", threw)
	next := int64(-1)
	if l.gaps.any {
		next = l.gaps.last + 1
	}
	for frame, err := range segment.Scan(f, l.chain.size, segment.ScanOptions{From: threw.pos, NextOffset: next}) {
		if err != nil {
			l.reportUnread(err)
			return
		}
		if l.stopped(ctx) {
			return
		}
		zeros = zeros && frame.Kind == segment.Zeros
		if frame.Kind == segment.Batch || frame.Kind == segment.Legacy {
			found++
			l.frame(&frame)
		}
	}
	switch {
	case zeros:
		l.a.Bits = bits
		l.warnOfFile("zeros from position %d to the end: a preallocated log that was not closed; no batch is left out", threw.pos)
	case found == 0:
		l.warnOfFile("no batch after position %d", threw.pos)
	default:
		l.warnOfFile("%d batches and messages after position %d are printed, too", found, threw.pos)
	}
}

// frame prints a batch that kafsck found after the point where Kafka stops reading.
func (l *logDump) frame(f *segment.Frame) {
	b := rawBatch{Entry: framing.Entry{Pos: f.Pos, Size: f.Len, Magic: 2}, raw: f.Raw}
	if f.Kind == segment.Legacy {
		b.Magic, b.Offset = f.Legacy.Magic, f.Legacy.Offset
	}
	if f.Raw != nil {
		b.head = f.Raw[:min(batch.HeaderSize, len(f.Raw))]
		l.batch(&b)
		return
	}
	valid := !errors.Is(f.Damage, batch.ErrCRC)
	if f.Kind == segment.Batch {
		l.Batch(&f.Batch.Header, f.Pos, valid)
	} else {
		l.Legacy(&f.Legacy, f.Pos, valid)
	}
	if l.deep {
		l.tooLarge(f.Pos, f.Len)
	}
}

// warnOfHiddenBatches warns if there are batches in what Kafka calls invalid bytes. It does not
// print them: kafka-dump-log ends normally here, so standard output has to stay identical to that
// tool's.
func (l *logDump) warnOfHiddenBatches(ctx context.Context, f rofs.File) {
	n := 0
	var first int64
	for frame, err := range segment.Scan(f, l.chain.size, segment.ScanOptions{From: l.chain.pos, NextOffset: -1}) {
		if err != nil {
			l.reportUnread(err)
			return
		}
		if l.stopped(ctx) {
			return
		}
		if frame.Kind == segment.Batch || frame.Kind == segment.Legacy {
			if n++; n == 1 {
				first = frame.Pos
			}
		}
	}
	if n > 0 {
		l.warnOfFile("among these bytes are %d batches that kafka-dump-log does not find, the first at position %d: kafsck dump %s", n, first, visible.Word(l.path))
	}
}
