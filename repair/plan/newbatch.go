package plan

import (
	"encoding/binary"
	"fmt"
	"math"
	"path"

	"kafsck/batch"
)

// NewBatch is a one-record batch that no input has: a transaction marker, or the tombstone of a transactional id. Its
// bytes depend on these fields alone, so that all brokers write identical batches.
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
	be := binary.BigEndian
	h := batchHeader{offset: n.Offset, timeMs: n.TimeMs, leaderEpoch: n.LeaderEpoch, producerID: -1, producerEpoch: -1}
	m := n.Marker
	if m == nil {
		key := be.AppendUint16([]byte{0, 0}, uint16(len(n.Expire))) // the two zeros are the key's version
		return appendBatch(segment, h, record{key: append(key, n.Expire...)})
	}
	kind := batch.ControlAbort
	if m.Commit {
		kind = batch.ControlCommit
	}
	h.attributes, h.producerID, h.producerEpoch = transactionalBatch|controlBatch, m.ProducerID, m.ProducerEpoch
	return appendBatch(segment, h, record{controlKey(kind), be.AppendUint32([]byte{0, 0}, uint32(m.CoordinatorEpoch))})
}

// checkGenerate returns what is wrong with a Generate edit, or "".
func checkGenerate(a *Action, e *Edit) string {
	if a.Kind != Extend && a.Kind != Adopt || len(e.Batches) == 0 || path.Base(e.File) != fmt.Sprintf("%020d.log", e.Batches[0].Offset) {
		return "only an \"extend\" or \"adopt\" action can generate a file, and it must be a .log named after its first batch"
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
