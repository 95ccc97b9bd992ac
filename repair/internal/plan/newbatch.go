package plan

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"path"

	"kafsck/batch"
)

// NewBatch is a batch of one record that no input has: a transaction marker, or the tombstone of a transactional
// id. Its bytes follow from these fields alone, so that separate brokers write the same.
type NewBatch struct {
	Offset      int64 `json:"offset"`
	LeaderEpoch int32 `json:"leaderEpoch"`
	TimeMs      int64 `json:"timeMs"`
	// Exactly one of Marker and Expire is set. Expire is a transactional id.
	Marker *NewMarker `json:"marker,omitempty"`
	Expire string     `json:"expire,omitempty"`
}

// NewMarker ends the open transaction of a producer.
type NewMarker struct {
	Commit           bool  `json:"commit"`
	ProducerID       int64 `json:"producerId"`
	ProducerEpoch    int16 `json:"producerEpoch"`
	CoordinatorEpoch int32 `json:"coordinatorEpoch"`
}

// Append appends the batch to a segment's bytes, in message format 2.
func (n *NewBatch) Append(segment []byte) []byte {
	const transactionalControl, afterCRC = 0x30, 21
	be := binary.BigEndian
	attributes, producer, producerEpoch := uint16(0), int64(-1), int16(-1)
	key, value := be.AppendUint16(nil, 0), []byte(nil) // both kinds of key begin with version 0
	if m := n.Marker; m != nil {
		kind := batch.ControlAbort
		if m.Commit {
			kind = batch.ControlCommit
		}
		attributes, producer, producerEpoch = transactionalControl, m.ProducerID, m.ProducerEpoch
		key, value = be.AppendUint16(key, uint16(kind)), be.AppendUint32(be.AppendUint16(nil, 0), uint32(m.CoordinatorEpoch))
	} else {
		key = append(be.AppendUint16(key, uint16(len(n.Expire))), n.Expire...)
	}
	record := append(binary.AppendVarint([]byte{0, 0, 0}, int64(len(key))), key...) // after attributes and two deltas
	if value == nil {
		record = binary.AppendVarint(record, -1)
	} else {
		record = append(binary.AppendVarint(record, int64(len(value))), value...)
	}
	record = append(record, 0) // no headers

	body := be.AppendUint32(be.AppendUint16(nil, attributes), 0) // and the last offset delta
	body = be.AppendUint64(be.AppendUint64(body, uint64(n.TimeMs)), uint64(n.TimeMs))
	body = be.AppendUint16(be.AppendUint64(body, uint64(producer)), uint16(producerEpoch))
	body = be.AppendUint32(be.AppendUint32(body, math.MaxUint32), 1) // no sequence number, and one record
	body = append(binary.AppendVarint(body, int64(len(record))), record...)

	segment = be.AppendUint32(be.AppendUint64(segment, uint64(n.Offset)), uint32(afterCRC+len(body)-batch.LogOverhead))
	segment = append(be.AppendUint32(segment, uint32(n.LeaderEpoch)), 2)
	return append(be.AppendUint32(segment, crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))), body...)
}

// checkGenerate returns what is wrong with a Generate edit, or "".
func checkGenerate(a *Action, e *Edit) string {
	if a.Kind != Extend || len(e.Batches) == 0 || path.Base(e.File) != fmt.Sprintf("%020d.log", e.Batches[0].Offset) {
		return "only an \"extend\" action can generate a file, and it must be a .log named after its first batch"
	}
	for i, n := range e.Batches {
		switch m := n.Marker; {
		case n.Offset != e.Batches[0].Offset+int64(i) || n.Offset < 0 || n.LeaderEpoch < 0:
			return fmt.Sprintf("batch %d: offset %d in leader epoch %d does not follow the batch before it", i, n.Offset, n.LeaderEpoch)
		case (m == nil) == (n.Expire == "") || len(n.Expire) > math.MaxInt16:
			return fmt.Sprintf("batch %d: it must specify either a marker or the transactional id to be expired", i)
		case m != nil && (m.ProducerID < 0 || m.ProducerEpoch < 0 || m.CoordinatorEpoch < 0):
			return fmt.Sprintf("batch %d: ids and epochs of a marker cannot be negative", i)
		}
	}
	return ""
}
