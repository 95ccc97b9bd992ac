package broker

import (
	"encoding/binary"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
	"kafsck/segment/framing"
)

// walked is a batch or message in one of the model's files.
type walked struct {
	framing.Entry
	f *modelFile
}

const (
	epochPos = 12
	attrPos  = 21
	deltaPos = 23
	maxTsPos = 35
	prodPos  = 43
	countPos = 57
)

// next reads the batch at pos of a log that ends at end. ok is false where Kafka stops reading.
func (l *loader) next(f *modelFile, pos, end int64) (w walked, ok bool, err error) {
	if l.steps++; l.steps%1024 == 0 && l.ctx.Err() != nil {
		return walked{}, false, l.ctx.Err()
	}
	e, err := framing.Next(l.readerOf(f), pos, end)
	switch err {
	case framing.ErrEnd:
		return walked{}, false, nil
	case framing.ErrLength:
		return walked{}, false, throwAt(corruptRecord, "CorruptRecordException", f.name, pos, "a batch of length %d", e.Length())
	}
	return walked{e, f}, err == nil, err
}

func (l *loader) readerOf(f *modelFile) framing.Reader {
	return func(pos, n int64) ([]byte, error) { return l.bytes(f, pos, n) }
}

// bytes borrows n bytes until the next call, from a .log or another file.
func (l *loader) bytes(f *modelFile, pos, n int64) ([]byte, error) {
	if pos+n <= f.held {
		return l.reader.bytes(f, pos, n)
	}
	return l.reader.small(f, pos, n) // zero bytes behind the source
}

// head is the header of a batch of magic 2, borrowed until the next read. It may reach into the
// next batch, or beyond the file, where the batch is too small for one
// (FileChannelRecordBatch.loadBatchHeader).
func (l *loader) head(w *walked) ([]byte, error) {
	if w.Pos+batch.HeaderSize > w.f.size {
		return nil, w.throw(unchecked, "KafkaException", "the batch header extends past the end of the file")
	}
	return l.bytes(w.f, w.Pos, batch.HeaderSize)
}

// lastOffset is the offset of the batch's last record.
func (l *loader) lastOffset(w *walked) (int64, error) {
	if w.Legacy() {
		return w.Offset, nil
	}
	b, err := l.head(w)
	if err != nil {
		return 0, err
	}
	return w.Offset + int64(int32(binary.BigEndian.Uint32(b[deltaPos:]))), nil
}

// maxTimestamp is the largest timestamp of the batch, -1 for none and always so in magic 0.
func (l *loader) maxTimestamp(w *walked) (int64, error) {
	switch {
	case w.Magic == 0:
		return -1, nil
	case w.Legacy():
		b, err := l.bytes(w.f, w.Pos+framing.HeadSize+1, 8)
		if err != nil {
			return 0, err
		}
		return int64(binary.BigEndian.Uint64(b)), nil
	}
	b, err := l.head(w)
	if err != nil {
		return 0, err
	}
	return int64(binary.BigEndian.Uint64(b[maxTsPos:])), nil
}

// ensureValid checks size and CRC of a batch or message: all that a recovery checks
// (DefaultRecordBatch.ensureValid, LegacyRecord.ensureValid).
func (l *loader) ensureValid(w *walked) error {
	if !w.Legacy() && w.Size < batch.HeaderSize {
		return w.throw(corruptRecord, "CorruptRecordException", "a batch of %d bytes, which is smaller than the 61-byte header", w.Size)
	}
	// The window must hold the batch from its start, or looking at the header again discards it.
	if _, err := l.bytes(w.f, w.Pos, min(w.Size, readAhead)); err != nil {
		return err
	}
	want, sum, err := w.CRC(l.readerOf(w.f), readAhead/2)
	if err == nil && sum != want {
		return w.throw(corruptRecord, "CorruptRecordException", "the stored CRC is 0x%08x, but the computed CRC is 0x%08x", want, sum)
	}
	return err
}

// whole is the bytes of a batch. It is nil, without an error, for one larger than kafsck holds.
func (l *loader) whole(w *walked) ([]byte, error) {
	if w.Size > segment.MaxRaw {
		return nil, &tooLarge{file: w.f.name, pos: w.Pos, size: w.Size}
	}
	if w.Size <= firstRead {
		b, err := l.bytes(w.f, w.Pos, w.Size)
		return slices.Clone(b), err
	}
	return l.reader.small(w.f, w.Pos, w.Size)
}

// baseOffset is the offset of the first record. Of a compressed message of magic 0 or 1 it is found
// only by decompressing it.
//
// Source: AbstractLegacyRecordBatch.DeepRecordsIterator.
func (l *loader) baseOffset(w *walked) (int64, error) {
	if !w.Legacy() {
		return w.Offset, nil
	}
	b, err := l.bytes(w.f, w.Pos+framing.HeadSize, 1)
	if err != nil {
		return 0, err
	}
	refuse := func(format string, args ...any) error {
		return w.throw(unchecked, "InvalidRecordException", format, args...)
	}
	codec := batch.Codec(b[0] & 0x07)
	switch {
	case codec == batch.None:
		return w.Offset, nil
	case codec > batch.Zstd:
		return 0, w.throw(unchecked, "IllegalArgumentException", "unknown compression %d", codec)
	case w.Magic < 0 || codec == batch.Zstd:
		return 0, refuse("a message with magic %d cannot be compressed with %v", w.Magic, codec)
	}
	raw, err := l.whole(w)
	if err != nil {
		return 0, err
	}
	value, ok := legacyValue(raw[batch.LogOverhead:], w.Magic)
	if !ok {
		return 0, refuse("a compressed message without a value")
	}
	inner, err := l.decompressor().DecompressLegacy(w.Magic, codec, value)
	if err != nil {
		return 0, refuse("a compressed message that cannot be read: %v", err)
	}
	first, last, n := int64(0), int64(0), 0
	for len(inner) >= batch.LogOverhead {
		size := int32(binary.BigEndian.Uint32(inner[8:]))
		if size < batch.LegacyMinSize {
			return 0, refuse("an inner message of length %d", size)
		}
		if int64(len(inner)) < batch.LogOverhead+int64(size) {
			break
		}
		last = int64(binary.BigEndian.Uint64(inner))
		if n == 0 {
			if first = last; inner[framing.HeadSize]&0x07 != 0 {
				return 0, refuse("a compressed message within a compressed one")
			}
		}
		n++
		inner = inner[batch.LogOverhead+int64(size):]
	}
	switch {
	case n == 0:
		return 0, refuse("a compressed message with nothing in it")
	case w.Magic == 0 || w.Offset == 0:
		return first, nil // magic 0: inner offsets are absolute; 0: some librdkafka
	case w.Offset < last:
		return 0, refuse("a compressed message at offset %d with an inner offset %d", w.Offset, last)
	}
	return w.Offset - last + first, nil
}

// legacyValue cuts the value out of a message of magic 0 or 1, without offset and size.
func legacyValue(b []byte, magic int8) ([]byte, bool) {
	at := int64(6)
	if magic > 0 {
		at = 14
	}
	field := func() (v []byte, null, ok bool) {
		if at+4 > int64(len(b)) {
			return nil, false, false
		}
		n := int64(int32(binary.BigEndian.Uint32(b[at:])))
		if at += 4; n < 0 {
			return nil, true, true
		}
		if n > int64(len(b))-at {
			return nil, false, false
		}
		v, at = b[at:at+n], at+n
		return v, false, true
	}
	if _, _, ok := field(); !ok {
		return nil, false
	}
	v, null, ok := field()
	return v, ok && !null
}

// found is where a search ended.
type found struct {
	ok     bool
	offset int64 // base offset of the batch
	pos    int64
}

// search looks from a position on for the batch that holds an offset, or the first one behind it.
//
//	before 4.1   the first batch whose last offset is not below it     searchForOffsetWithSize
//	since 4.1    decided by base offsets where they tell               searchForOffsetFromPosition
//
// The two differ where offsets do not grow.
func (l *loader) search(f *modelFile, target, from int64) (found, error) {
	at := func(w *walked) (found, error) {
		base, err := l.baseOffset(w)
		return found{ok: true, offset: base, pos: w.Pos}, err
	}
	byLast := l.Version.Before(4, 1)
	var before walked
	some := false
	for pos := from; ; {
		w, ok, err := l.next(f, pos, f.size)
		if err != nil {
			return found{}, err
		}
		if !ok {
			break
		}
		if byLast {
			last, err := l.lastOffset(&w)
			if err != nil {
				return found{}, err
			}
			if last >= target {
				return at(&w)
			}
		} else {
			base, err := l.baseOffset(&w)
			if err != nil {
				return found{}, err
			}
			if base == target {
				return at(&w)
			}
			if base > target {
				if some {
					last, err := l.lastOffset(&before)
					if err != nil {
						return found{}, err
					}
					if last >= target {
						return at(&before)
					}
				}
				return at(&w)
			}
		}
		before, some, pos = w, true, w.End()
	}
	if some && !byLast {
		last, err := l.lastOffset(&before)
		if err != nil {
			return found{}, err
		}
		if last >= target {
			return at(&before)
		}
	}
	return found{}, nil
}

// throw returns an exception at the position of the batch.
func (w *walked) throw(k exception, class, format string, args ...any) error {
	return throwAt(k, class, w.f.name, w.Pos, format, args...)
}
