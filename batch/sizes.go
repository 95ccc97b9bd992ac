package batch

// Sized is a record of which only the key and the sizes are decoded.
type Sized struct {
	Offset, Timestamp int64
	Key               []byte
	// ValueBytes is -1 for null. HeaderBytes counts the names and the values.
	ValueBytes, HeaderBytes int
}

// AppendSizes appends the records in the decompressed payload of the batch. It passes over the headers, which take most
// of the time of RecordsIn. If anything is wrong it reports false, and RecordsIn says what.
func (v *View) AppendSizes(list []Sized, decompressed []byte) (_ []Sized, isSound bool) {
	rest := decompressed
	for range v.RecordCount {
		length, i := zigzag(rest, 0)
		if i <= 0 || length < 0 || int(length) > len(rest)-i {
			return list, false
		}
		b := rest[:i+int(length)]
		rest = rest[len(b):]
		timestampDelta, i := zigzagLong(b, i+1) // after the attributes
		offsetDelta, i := zigzag(b, i)
		key, i := quickBytes(b, i)
		value, i := quickBytes(b, i)
		headerBytes, i := skipHeaders(b, i)
		if i != len(b) {
			return list, false
		}
		r := Sized{v.BaseOffset + int64(offsetDelta), v.timestampAt(timestampDelta), key, len(value), headerBytes}
		if value == nil {
			r.ValueBytes = -1
		}
		list = append(list, r)
	}
	return list, len(rest) == 0 && v.RecordCount >= 0
}

// skipHeaders returns the bytes of the headers at b[i], and the position after them: -1 if they are not sound, or if i is negative.
func skipHeaders(b []byte, i int) (size, next int) {
	count, i := zigzag(b, i)
	if count < 0 || count > MaxHeaders {
		return 0, -1
	}
	for range count {
		var key, value []byte
		key, i = quickBytes(b, i)
		value, i = quickBytes(b, i)
		if key == nil {
			return 0, -1
		}
		size += len(key) + len(value)
	}
	return size, i
}
