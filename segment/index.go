package segment

import (
	"io"
	"iter"
)

// IndexEntrySize is the size of an entry of a .index, in bytes.
const IndexEntrySize = 8

// OffsetEntry is an entry of a .index: where to begin reading for an offset.
//
//	0          4          8
//	+----------+----------+
//	| relative | position |
//	|  offset  |          |
//	+----------+----------+
//
// Source: org.apache.kafka.storage.internals.log.OffsetIndex.
//
// A lookup takes the last entry at or below the wanted offset, and reads the .log from its position. The entry's offset
// depends on who wrote it. Up to Kafka 1.1 it is the first offset of an append. From 2.0 on it is the last offset of an
// append, which on a follower covers many batches. Since KAFKA-806, and after any log recovery, it is the last offset
// of the batch at that position.
type OffsetEntry struct {
	Number   int64 // 0-based, in the file
	Offset   int64 // base offset of the segment + Relative
	Position int64 // byte in the .log

	Relative, RawPosition int32 // as written; negative only where damaged
}

// Pos is the position of the entry in the .index, in bytes.
func (e *OffsetEntry) Pos() int64 { return e.Number * IndexEntrySize }

// ScanIndex yields the entries of a .index of size bytes, read by r; base is the base offset
// of the segment, which is in the file's name.
//
// It stops before the zeros at the end of a preallocated file, but yields entries of zeros that other entries follow.
// [ShapeOfIndex] counts the zeros at the end. The order and range of the values are not checked.
//
// A non-nil error is a *ReadError and comes last, with a zero entry; the entries before it
// are right.
//
// Source: org.apache.kafka.storage.internals.log.OffsetIndex.parseEntry.
func ScanIndex(r io.ReaderAt, size, base int64) iter.Seq2[OffsetEntry, error] {
	return func(yield func(OffsetEntry, error) bool) {
		err := eachIndexEntry(r, size, IndexEntrySize, func(n int64, b []byte) bool {
			e := OffsetEntry{Number: n}
			if b != nil {
				e.Relative, e.RawPosition = int32(be32(b)), int32(be32(b[4:]))
			}
			e.Offset, e.Position = base+int64(e.Relative), int64(e.RawPosition)
			return yield(e, nil)
		})
		if err != nil {
			yield(OffsetEntry{}, err)
		}
	}
}

// ShapeOfIndex says how the bytes of a .index of size bytes are used. It reads from the end as far as the bytes are
// zero. An error is a *ReadError.
func ShapeOfIndex(r io.ReaderAt, size int64) (IndexShape, error) {
	return shapeOf(r, size, IndexEntrySize)
}
