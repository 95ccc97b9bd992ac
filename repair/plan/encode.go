package plan

import (
	"encoding/binary"
	"hash/crc32"
	"math"

	"kafsck/batch"
)

// Attributes of a batch.
const (
	transactionalBatch = 0x10
	controlBatch       = 0x20
)

// batchHeader has the fields in which the batches that kafsck generates differ.
type batchHeader struct {
	offset, timeMs int64
	leaderEpoch    int32
	attributes     uint16
	producerID     int64 // -1 for none
	producerEpoch  int16 // -1 for none
}

// record is a record without headers. A nil key or value is null.
type record struct{ key, value []byte }

// appendBatch appends an uncompressed batch in message format 2.
func appendBatch(segment []byte, h batchHeader, records ...record) []byte {
	const afterCRC = 21
	be := binary.BigEndian
	body := be.AppendUint32(be.AppendUint16(nil, h.attributes), uint32(len(records)-1)) // the last offset delta
	body = be.AppendUint64(be.AppendUint64(body, uint64(h.timeMs)), uint64(h.timeMs))
	body = be.AppendUint16(be.AppendUint64(body, uint64(h.producerID)), uint16(h.producerEpoch))
	body = be.AppendUint32(be.AppendUint32(body, math.MaxUint32), uint32(len(records))) // no sequence number
	for i, r := range records {
		b := binary.AppendVarint([]byte{0, 0}, int64(i)) // the two zeros are the attributes and the timestamp delta
		b = append(appendNullable(appendNullable(b, r.key), r.value), 0)
		body = append(binary.AppendVarint(body, int64(len(b))), b...)
	}
	segment = be.AppendUint32(be.AppendUint64(segment, uint64(h.offset)), uint32(afterCRC+len(body)-batch.LogOverhead))
	segment = append(be.AppendUint32(segment, uint32(h.leaderEpoch)), 2)
	return append(be.AppendUint32(segment, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))), body...)
}

func appendNullable(b, field []byte) []byte {
	if field == nil {
		return binary.AppendVarint(b, -1)
	}
	return append(binary.AppendVarint(b, int64(len(field))), field...)
}

// controlKey is the key of a control record, in version 0.
func controlKey(kind batch.ControlType) []byte {
	return binary.BigEndian.AppendUint16([]byte{0, 0}, uint16(kind))
}
