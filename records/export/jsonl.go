package export

import (
	"io"

	"kafsck/records/recordjson"
)

// JSONL writes records as JSON Lines, using kafsck's usual record lines with more fields. The caller writes the lines
// before and after the records.
type JSONL struct {
	// Redact replaces keys, values and header values with their sizes and SHA-256 hashes.
	Redact bool
	// Text adds keys, values and header values as strings, unless they are redacted.
	Text bool

	w   io.Writer
	buf []byte
	// lostText has the fields for lost, which most lines share with the previous one.
	lost     Lost
	lostText []byte
}

// NewJSONL writes to w.
func NewJSONL(w io.Writer) *JSONL { return &JSONL{w: w} }

// maxLineBuffer is the size in bytes of the largest line buffer that is kept for reuse.
const maxLineBuffer = 4 << 20

// Write writes one record on a line.
func (j *JSONL) Write(r *Record) error {
	line := recordjson.Line{
		Partition: r.Partition, TopicID: r.TopicID, Broker: r.Broker, BrokerName: r.BrokerName, File: r.File,
		Offset: r.Offset, LeaderEpoch: r.LeaderEpoch, Timestamp: r.Timestamp, TimestampType: r.TimestampType,
		Key: r.Key, Value: r.Value, Headers: r.Headers,
		ProducerID: r.ProducerID, ProducerEpoch: r.ProducerEpoch, Sequence: r.Sequence,
		Transactional: r.Transactional, Control: r.Control, Position: r.Position,
		Schema: r.Schema, Redact: j.Redact, Text: j.Text,
	}
	b := line.AppendStart(j.buf[:0])
	b = append(append(append(b, `,"transactionState":"`...), r.State...), '"')
	b = recordjson.AppendPlacement(b, r.BelowLogStart, r.NotOnLeader)
	if r.ControlType != "" {
		b = recordjson.AppendString(append(b, `,"controlType":`...), r.ControlType)
	}
	if r.Coordinator >= 0 {
		b = recordjson.AppendNumber(b, "coordinatorEpoch", int64(r.Coordinator))
	}
	b = append(append(append(b, `,"codec":"`...), r.Codec.String()...), '"')
	if r.Magic < 2 {
		b = recordjson.AppendNumber(b, "magic", int64(r.Magic))
	}
	if r.Misread {
		b = recordjson.AppendNumber(b, "writtenOffset", r.WrittenOffset)
		b = recordjson.AppendNumber(b, "writtenLeaderEpoch", int64(r.WrittenEpoch))
	}
	if r.Overlaps {
		b = append(b, `,"overlaps":true`...)
	}
	if l := r.Lost; l != nil {
		if j.lostText == nil || *l != j.lost {
			j.lost = *l
			j.lostText = appendLost(j.lostText[:0], l)
		}
		b = append(b, j.lostText...)
	}
	b = line.AppendEnd(b)
	_, err := j.w.Write(b)
	if j.buf = b; cap(b) > maxLineBuffer {
		j.buf = nil
	}
	return err
}

func appendLost(b []byte, l *Lost) []byte {
	b = recordjson.AppendString(append(b, `,"committed":`...), l.Committed)
	b = recordjson.AppendString(append(b, `,"acknowledged":`...), l.Acknowledged)
	b = recordjson.AppendString(append(b, `,"cause":`...), l.Cause)
	mark := &l.Mark
	b = recordjson.AppendString(append(b, `,"mark":`...), string(mark.Kind))
	if mark.Offset >= 0 {
		b = recordjson.AppendNumber(b, "markOffset", mark.Offset)
	} else {
		b = append(b, `,"markOffset":null`...)
	}
	if mark.By != "" {
		b = recordjson.AppendString(append(b, `,"duplicateBy":`...), mark.By)
	}
	if l.KeyEffect != "" {
		b = recordjson.AppendString(append(b, `,"keyEffect":`...), l.KeyEffect)
	}
	return b
}
