package batch

// place fills in what does not come from the bytes of a record alone. start and end are
// its positions in the blob.
func (it *recordReader) place(rec *Record, start, end, timestampDelta int64, offsetDelta int32) {
	rec.Offset = it.h.BaseOffset + int64(offsetDelta)
	rec.OffsetDelta = offsetDelta
	rec.Timestamp = it.h.timestampAt(timestampDelta)
	rec.Sequence = -1
	rec.Pos = start
	rec.Len = end - start
	if it.h.BaseSequence >= 0 {
		rec.Sequence = IncrementSequence(it.h.BaseSequence, offsetDelta)
	}
}

// timestampAt returns the timestamp of a record with that delta.
func (h *Header) timestampAt(delta int64) int64 {
	if h.Attributes.TimestampType() == LogAppendTime {
		return h.MaxTimestamp
	}
	return h.BaseTimestamp + delta
}

// quick decodes the next record if it is sound and has no headers, as nearly all are, at
// about twice the speed of next. Otherwise it reports false and leaves the record to next,
// which alone knows what to say about it.
func (it *recordReader) quick(rec *Record) bool {
	b := it.blob[it.pos:]
	length, i := zigzag(b, 0)
	if i <= 0 || length < 0 || int(length) > len(b)-i {
		return false
	}
	end := i + int(length)
	b = b[:end:end]
	timestampDelta, i := zigzagLong(b, i+1) // after the attributes
	offsetDelta, i := zigzag(b, i)
	key, i := quickBytes(b, i)
	value, i := quickBytes(b, i)
	if i < 0 || i != end-1 || b[i] != 0 {
		return false
	}
	it.place(rec, int64(it.pos), int64(it.pos+end), timestampDelta, offsetDelta)
	rec.Key, rec.Value, rec.Headers = key, value, nil
	it.pos += end
	return true
}

// quickBytes reads a length and its bytes at b[i], or null, and returns the position
// after them: -1 if they are not there, or if i is negative.
func quickBytes(b []byte, i int) ([]byte, int) {
	n, i := zigzag(b, i)
	if i < 0 || int(n) > len(b)-i {
		return nil, -1
	}
	if n < 0 {
		return nil, i
	}
	end := i + int(n)
	return b[i:end:end], end
}

// zigzag reads a varint at b[i] and returns the position after it: -1 if it is not there,
// or if i is negative. It is small enough to be inlined.
func zigzag(b []byte, i int) (int32, int) {
	if uint(i) < uint(len(b)) && b[i] < 0x80 {
		return int32(b[i]>>1) ^ -int32(b[i]&1), i + 1
	}
	return zigzagMore(b, i)
}

// zigzagMore is zigzag for more than one byte. (Inlined it would keep zigzag from being
// inlined.)
//
//go:noinline
func zigzagMore(b []byte, i int) (int32, int) {
	n, i := groups(b, i, 5)
	return int32(uint32(n)>>1) ^ -int32(n&1), i
}

// zigzagLong is zigzag for a varlong.
func zigzagLong(b []byte, i int) (int64, int) {
	n, i := groups(b, i, 10)
	return int64(n>>1) ^ -int64(n&1), i
}

// groups reads up to most groups of 7 bits. The 32 lowest bits of five are those that
// wire.Reader.Uvarint keeps.
func groups(b []byte, i, most int) (uint64, int) {
	if i < 0 || i > len(b) {
		return 0, -1
	}
	var n uint64
	for k, c := range b[i:] {
		if k == most {
			break
		}
		n |= uint64(c&0x7f) << (7 * k)
		if c < 0x80 {
			return n, i + k + 1
		}
	}
	return 0, -1
}
