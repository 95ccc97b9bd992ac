package framing

import (
	"encoding/binary"
	"errors"
	"hash/crc32"

	"kafsck/batch"
)

// Entry is a batch or an old-format message, as known from its first HeadSize bytes.
//
//	0             8        12       16    17
//	+-------------+--------+--------+-----+------------------ … -----+
//	|   offset    | length | epoch  |magic|                          |
//	|             |        | or CRC |     |                          |
//	+-------------+--------+--------+-----+------------------ … -----+
//	                       |<--------------- length ---------------->|
type Entry struct {
	Pos, Size int64
	Offset    int64 // base offset of a batch, offset of a message
	Magic     int8
}

// HeadSize is the number of bytes up to and including the magic.
const HeadSize = batch.LogOverhead + 5

// Reader returns n bytes at pos. The bytes need to stay valid only until the next call.
type Reader func(pos, n int64) ([]byte, error)

var (
	// ErrEnd means that Kafka stops silently: at most HeadSize bytes are left, or the entry runs past the end.
	ErrEnd = errors.New("end of the log")
	// ErrLength means that Kafka throws CorruptRecordException. The entry is returned with it.
	ErrLength = errors.New("the length is smaller than any valid message")
)

// Next reads the entry at pos of a log that ends at end (FileLogInputStream.nextBatch).
func Next(read Reader, pos, end int64) (Entry, error) {
	if pos >= end-HeadSize {
		return Entry{}, ErrEnd
	}
	b, err := read(pos, HeadSize)
	if err != nil {
		return Entry{}, err
	}
	e := Entry{pos, batch.LogOverhead + int64(int32(binary.BigEndian.Uint32(b[8:]))), int64(binary.BigEndian.Uint64(b)), int8(b[16])}
	switch {
	case e.Length() < batch.LegacyMinSize:
		return e, ErrLength
	case e.End() > end:
		return Entry{}, ErrEnd
	}
	return e, nil
}

// Length returns the value of the length field.
func (e Entry) Length() int32 { return int32(e.Size - batch.LogOverhead) }

// End returns the position of the next entry.
func (e Entry) End() int64 { return e.Pos + e.Size }

// Legacy reports whether Kafka reads the entry as a message of format 0 or 1, as it does for a negative magic too.
func (e Entry) Legacy() bool { return e.Magic < 2 }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// CRC returns the stored and the computed checksum, reading at most chunk bytes at a time.
func (e Entry) CRC(read Reader, chunk int64) (stored, computed uint32, err error) {
	table, pos := castagnoli, e.Pos+HeadSize
	if e.Legacy() {
		table, pos = crc32.IEEETable, e.Pos+batch.LogOverhead
	}
	b, err := read(pos, crc32.Size)
	if err != nil {
		return 0, 0, err
	}
	stored = binary.BigEndian.Uint32(b)
	for pos += crc32.Size; pos < e.End() && err == nil; pos += chunk {
		b, err = read(pos, min(chunk, e.End()-pos))
		computed = crc32.Update(computed, table, b)
	}
	return stored, computed, err
}
