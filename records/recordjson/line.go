// Package recordjson writes the fields that the record lines of dump, grep and export have in common. It does that
// without reflection, which would take most of the time of those commands.
package recordjson

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"strconv"
	"time"
	"unicode/utf8"

	"kafsck/batch"
	"kafsck/records/registry"
)

// Line is a record and the way to write it.
type Line struct {
	Partition, TopicID string // "" if unknown
	Broker             int32  // -1 if unknown
	BrokerName         string // stands for an unknown id
	File               string

	Offset        int64
	LeaderEpoch   int32
	Timestamp     int64
	TimestampType batch.TimestampType
	Key, Value    []byte
	Headers       []batch.RecordHeader

	ProducerID             int64
	ProducerEpoch          int16
	Sequence               int32
	Transactional, Control bool
	Position               int64
	Schema                 registry.Record

	// Redact replaces keys, values and header values with their sizes and hashes. Otherwise Text adds them as strings.
	Redact, Text bool
}

// AppendStart appends the line up to the place where the caller may add members.
func (l *Line) AppendStart(b []byte) []byte {
	b = appendStringOrNull(append(b, `{"type":"record","partition":`...), l.Partition)
	b = appendStringOrNull(append(b, `,"topicId":`...), l.TopicID)
	b = AppendBroker(append(b, `,"broker":`...), l.Broker, l.BrokerName)
	b = AppendString(append(b, `,"file":`...), l.File)
	b = AppendNumber(b, "offset", l.Offset)
	b = AppendNumber(b, "leaderEpoch", int64(l.LeaderEpoch))
	b = append(b, `,"timestamp":`...)
	if t := time.UnixMilli(l.Timestamp).UTC(); l.Timestamp < 0 || t.Year() > 9999 {
		b = append(b, "null"...)
	} else {
		b = append(t.AppendFormat(append(b, '"'), "2006-01-02T15:04:05.000Z"), '"')
	}
	b = AppendNumber(b, "timestampMs", l.Timestamp)
	b = AppendString(append(b, `,"timestampType":`...), l.TimestampType.String())
	b = l.appendPayload(b, "key", l.Key, l.Schema.Key)
	b = l.appendPayload(b, "value", l.Value, l.Schema.Value)
	b = append(b, `,"headers":[`...)
	for i := range l.Headers {
		if i > 0 {
			b = append(b, ',')
		}
		b = l.appendHeader(b, &l.Headers[i])
	}
	b = append(b, ']')
	b = AppendNumber(b, "producerId", l.ProducerID)
	b = AppendNumber(b, "producerEpoch", int64(l.ProducerEpoch))
	b = AppendNumber(b, "sequence", int64(l.Sequence))
	b = strconv.AppendBool(append(b, `,"transactional":`...), l.Transactional)
	b = strconv.AppendBool(append(b, `,"control":`...), l.Control)
	return AppendNumber(b, "batchPosition", l.Position)
}

// AppendEnd appends what the schemas have decoded, and ends the line.
func (l *Line) AppendEnd(b []byte) []byte {
	if !l.Redact {
		b = appendDecoded(b, "key", "decodedKey", l.Schema.Key)
		b = appendDecoded(b, "value", "decodedValue", l.Schema.Value)
	}
	return append(b, "}\n"...)
}

// AppendPlacement appends the members that say why no consumer gets a record at its offset.
func AppendPlacement(b []byte, belowLogStart, notOnLeader bool) []byte {
	if belowLogStart {
		b = append(b, `,"belowLogStart":true`...)
	}
	if notOnLeader {
		b = append(b, `,"notOnLeader":true`...)
	}
	return b
}

// AppendBroker appends the id of a broker, or its name if the id is negative.
func AppendBroker(b []byte, id int32, name string) []byte {
	if id < 0 {
		return appendStringOrNull(b, name)
	}
	return strconv.AppendInt(b, int64(id), 10)
}

// HasText reports whether stored bytes get a text field. A string could not represent other bytes exactly.
func HasText(b []byte, schema *registry.Value) bool {
	return b != nil && schema == nil && utf8.Valid(b)
}

// appendHeader distinguishes a null value from an empty one, and preserves the bytes of a key that is not UTF-8.
func (l *Line) appendHeader(b []byte, h *batch.RecordHeader) []byte {
	b = AppendString(append(b, `{"key":`...), h.Key)
	if !utf8.ValidString(h.Key) {
		b = appendBytes(append(b, `,"keyBytes":`...), []byte(h.Key))
	}
	return append(l.appendPayload(b, "value", h.Value, nil), '}')
}

// appendPayload appends the members for a key or a value. A null value is not secret, so it is never redacted.
func (l *Line) appendPayload(b []byte, name string, v []byte, schema *registry.Value) []byte {
	if l.Redact && v != nil {
		sum := sha256.Sum256(v)
		b = strconv.AppendInt(appendName(b, name, "Size"), int64(len(v)), 10)
		return AppendString(appendName(b, name, "Sha256"), hex.EncodeToString(sum[:]))
	}
	b = appendBytes(appendName(b, name, ""), v)
	if l.Text && HasText(v, schema) {
		b = AppendString(appendName(b, name, "Text"), string(v))
	}
	return b
}

func appendDecoded(b []byte, name, decodedName string, v *registry.Value) []byte {
	if v == nil {
		return b
	}
	schema, _ := json.Marshal(v) // Numbers and strings always encode.
	b = append(appendName(b, name, "Schema"), Printable(schema)...)
	if v.Failed() {
		return b
	}
	return append(appendName(b, decodedName, ""), Printable(v.JSON())...)
}

// appendName appends a comma and the name of a member.
func appendName(b []byte, name, suffix string) []byte {
	b = append(append(b, `,"`...), name...)
	return append(append(b, suffix...), `":`...)
}

func appendStringOrNull(b []byte, s string) []byte {
	if s == "" {
		return append(b, "null"...)
	}
	return AppendString(b, s)
}
