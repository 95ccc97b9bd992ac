package query

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"kafsck/batch"
	"kafsck/segment"
)

// The kinds of lines of a log that dump prints. See docs/reference/json.md for their fields.
var (
	Batch = newKind("batch", "a record batch of format 2", place("batch"), extent, batchFields,
		[]Field{
			num("position", "position of the first byte", framePosition),
			num("length", "size in the file, in bytes", frameLength),
			alias("epoch", "partitionLeaderEpoch", batchFields),
			alias("leaderEpoch", "partitionLeaderEpoch", batchFields),
			alias("offset", "baseOffset", batchFields),
			alias("sequence", "baseSequence", batchFields),
			alias("time", "maxTimestamp", batchFields),
			alias("timestamp", "maxTimestamp", batchFields),
			alias("timestampMs", "maxTimestampMs", batchFields),
		})

	Record = newKind("record", "a record of a batch of format 2 (--records); it has its batch's fields, too", place("record"), batchFields, recordFields, recordTime,
		[]Field{
			num("leaderEpoch", "taken from the record's batch", batchEpoch),
			alias("epoch", "partitionLeaderEpoch", batchFields),
			alias("time", "timestamp", recordTime),
			num("batchPosition", "position of its batch", framePosition),
			renamed("batchLength + 12", num("batchBytes", "size of its batch, in bytes", frameLength)),
		})

	LegacyRecord = newKind("record (formats 0, 1)", "a record of message format 0 or 1 (--records), inside a compressed wrapper or on its own", place("record"), recordFields, recordTime, oldFields,
		[]Field{
			alias("epoch", "leaderEpoch", oldFields),
			alias("time", "timestamp", recordTime),
			num("batchPosition", "position of its message or wrapper", framePosition),
			renamed("batchLength + 12", num("batchBytes", "size of its message or wrapper, in bytes", frameLength)),
		})

	Message = newKind("frame legacy", "a message of format 0 or 1, which may be a compressed wrapper", place("frame"), stretch("legacy"), legacyFields, legacyTime,
		[]Field{alias("offset", "from", legacyFields), alias("time", "timestamp", legacyTime)})

	Embedded = newKind("frame embedded", "an intact batch that is not part of the log", place("frame"), stretch("embedded"), embeddedFields,
		[]Field{alias("offset", "from", embeddedFields), alias("epoch", "leaderEpoch", embeddedFields)})

	Stretch = newKind("frame", "bytes outside any batch: zeros, a partly written batch or junk", place("frame"), stretch(""))
)

// place returns the fields that every line has.
func place(typ string) []Field {
	return []Field{
		str("type", "the line type: \"batch\", \"record\", \"frame\", …", func(*Line) string { return typ }),
		strMaybe("partition", "such as \"t-0\"", func(l *Line) string { return l.At.Partition }),
		renamed("partition", strMaybe("topic", "the topic's name", func(l *Line) string {
			if i := strings.LastIndexByte(l.At.Partition, '-'); i > 0 {
				return l.At.Partition[:i]
			}
			return l.At.Partition
		})),
		strMaybe("topicId", "", func(l *Line) string { return l.At.TopicID }),
		numMaybe("broker", "the broker id; nil if only a folder name is known", func(l *Line) (int32, bool) { return l.At.Broker, l.At.BrokerKnown }),
		str("file", "the path, as dump shows it", func(l *Line) string { return l.At.File }),
	}
}

func hex32(n uint32) string { return fmt.Sprintf("0x%08x", n) }

// Getters that several fields share.

func framePosition(l *Line) int64   { return l.Frame.Pos }
func frameLength(l *Line) int64     { return l.Frame.Len }
func batchBaseOffset(l *Line) int64 { return l.Frame.Batch.BaseOffset }
func batchNextOffset(l *Line) int64 { return l.Frame.Batch.NextOffset() }
func batchEpoch(l *Line) int32      { return l.Frame.Batch.PartitionLeaderEpoch }
func batchMagic(l *Line) int8       { return l.Frame.Batch.Magic }
func batchCodec(l *Line) string     { return l.Frame.Batch.Attributes.Codec().String() }
func batchCRC(l *Line) string       { return hex32(l.Frame.Batch.CRC) }
func recordKey(l *Line) []byte      { return l.Record.Key }
func recordValue(l *Line) []byte    { return l.Record.Value }
func minusOne(*Line) int64          { return -1 }

var extent = []Field{
	num("from", "base offset", batchBaseOffset),
	num("to", "offset after the last one", batchNextOffset),
}

// batchFields are the fields of a batch header. Records have them too.
var batchFields = slices.Concat(
	[]Field{
		boolean("crcOk", "the stored CRC matches the bytes", func(l *Line) bool { return !errors.Is(l.Frame.Damage, batch.ErrCRC) }),
		damageField,
		num("baseOffset", "", batchBaseOffset),
		num("batchLength", "bytes after this field", func(l *Line) int32 { return l.Frame.Batch.Length }),
		num("partitionLeaderEpoch", "", batchEpoch),
		num("magic", "always 2", batchMagic),
		str("crc", "as stored, \"0x…\"", batchCRC),
		strMaybe("computedCrc", "set only if it differs from the stored CRC", func(l *Line) string {
			if l.Frame.Raw == nil || !errors.Is(l.Frame.Damage, batch.ErrCRC) {
				return ""
			}
			return hex32(l.Frame.Batch.ComputedCRC())
		}),
		num("attributes", "", func(l *Line) int64 { return int64(l.Frame.Batch.Attributes) }),
		str("codec", "none, gzip, snappy, lz4, zstd, invalid(N)", batchCodec),
		str("timestampType", "CreateTime, LogAppendTime", func(l *Line) string { return l.Frame.Batch.Attributes.TimestampType().String() }),
		boolean("transactional", "", func(l *Line) bool { return l.Frame.Batch.Attributes.Transactional() }),
		boolean("control", "", func(l *Line) bool { return l.Frame.Batch.Attributes.Control() }),
		boolean("deleteHorizon", "baseTimestamp is the delete horizon", func(l *Line) bool { return l.Frame.Batch.Attributes.DeleteHorizon() }),
		num("lastOffsetDelta", "", func(l *Line) int32 { return l.Frame.Batch.LastOffsetDelta }),
		num("producerId", "-1 if there is none", func(l *Line) int64 { return l.Frame.Batch.ProducerID }),
		num("producerEpoch", "-1 if there is none", func(l *Line) int16 { return l.Frame.Batch.ProducerEpoch }),
		num("baseSequence", "-1 if there is none", func(l *Line) int32 { return l.Frame.Batch.BaseSequence }),
		num("recordCount", "the record count in the header", func(l *Line) int32 { return l.Frame.Batch.RecordCount }),
	},
	when("baseTimestamp", "", func(l *Line) int64 { return l.Frame.Batch.BaseTimestamp }),
	when("maxTimestamp", "", func(l *Line) int64 { return l.Frame.Batch.MaxTimestamp }),
)

// oldFields are the batch fields that also exist for a record of the old message formats.
var oldFields = []Field{
	num("leaderEpoch", "-1 if there is none", minusOne),
	num("producerId", "-1 if there is none", minusOne),
	num("producerEpoch", "-1 if there is none", minusOne),
	boolean("transactional", "always false", func(*Line) bool { return false }),
	boolean("control", "always false", func(*Line) bool { return false }),
	num("magic", "0 or 1", func(l *Line) int8 { return l.Legacy.Magic }),
	str("codec", "taken from the record's wrapper", func(l *Line) string { return l.Legacy.Codec.String() }),
	str("timestampType", "CreateTime, LogAppendTime, NoTimestampType", func(l *Line) string { return l.Legacy.TimestampType.String() }),
	boolean("crcOk", "its own CRC and that of its wrapper verify", func(l *Line) bool { return !l.BadCRC && !errors.Is(l.Frame.Damage, batch.ErrCRC) }),
	damageField,
}

var damageField = strMaybe("damage", "a description of the damage; nil if there is none", func(l *Line) string {
	if l.Frame.Damage == nil {
		return ""
	}
	return l.Frame.Damage.Error()
})

var recordTime = when("timestamp", "", func(l *Line) int64 { return l.Record.Timestamp })

const transactionState = "transactionState"

// KeyEffect is the name of the field that only lost records of compacted topics have.
const KeyEffect = "keyEffect"

var recordFields = slices.Concat(decodedFields, []Field{
	num("offset", "", func(l *Line) int64 { return l.Record.Offset }),
	sizeOf("keySize", recordKey),
	sizeOf("valueSize", recordValue),
	num("recordBytes", "size of the record before compression, in bytes; JSON does not have it", func(l *Line) int64 { return l.Record.Len }),
	hashOf("keySha256", recordKey),
	hashOf("valueSha256", recordValue),
	{Name: "headers", Type: Number, Doc: "the number of headers; headers[\"name\"] or header(\"name\") is the value of the last header with that name, as text",
		get:   func(l *Line) value { return number(int64(len(l.Record.Headers))) },
		keyed: headerOf},
	num("sequence", "-1 if there is none", func(l *Line) int32 { return l.Record.Sequence }),
	strMaybe("controlType", "ABORT, COMMIT, LEADER_CHANGE, SNAPSHOT_HEADER, …; nil for other records", func(l *Line) string {
		if l.Control == nil {
			return ""
		}
		return l.Control.Type.String()
	}),
	numMaybe("coordinatorEpoch", "set for ABORT and COMMIT markers", func(l *Line) (int64, bool) {
		if l.Control == nil || l.Control.Type != batch.ControlAbort && l.Control.Type != batch.ControlCommit {
			return 0, false
		}
		return int64(l.Control.CoordinatorEpoch), true
	}),
	renamed("(grep, export, or a condition that uses it)", str(transactionState, "none, committed, aborted, open, hanging or unknown; a marker has the outcome that it gives",
		func(l *Line) string { return l.Transaction })),
	renamed("(export --lost with a condition that uses it)", strMaybe(KeyEffect,
		"older-value, no-value or deleted-key: what consumers of a compacted topic get in place of this latest record of its key; nil if they lack nothing",
		func(l *Line) string { return l.KeyEffect })),
	document("metadata", "for __cluster_metadata: metadata.type, metadata.version, metadata.data.…", func(l *Line) json.Marshaler { return l.Metadata }),
	document("decoded", "for internal topics: decoded.…", func(l *Line) json.Marshaler { return l.Decoded }),
	strMaybe("undecoded", "why the field \"metadata\", \"decoded\" or \"controlType\" is missing", func(l *Line) string { return l.Why }),
})

func sizeOf(name string, of func(l *Line) []byte) Field {
	return renamed("(--value-format redacted)", numMaybe(name, "size in bytes", func(l *Line) (int64, bool) {
		b := of(l)
		return int64(len(b)), b != nil
	}))
}

func hashOf(name string, of func(l *Line) []byte) Field {
	return renamed("(--value-format redacted)", strMaybe(name, "SHA-256 in hex", func(l *Line) string {
		b := of(l)
		if b == nil {
			return ""
		}
		sum := sha256.Sum256(b)
		return hex.EncodeToString(sum[:])
	}))
}

// headerOf is the value of the last header of a name, as Kafka's Headers.lastHeader gives it.
func headerOf(l *Line, key string) value {
	for i := range slices.Backward(l.Record.Headers) {
		if h := &l.Record.Headers[i]; h.Key == key {
			return value{s: string(h.Value), ok: h.Value != nil}
		}
	}
	return absent
}

// document returns a field that holds a JSON object. The object is decoded only if the condition uses a path into it.
func document(name, doc string, of func(l *Line) json.Marshaler) Field {
	return Field{Name: name, Type: Open, Maybe: true, Doc: doc,
		open: func(l *Line, _ Type) value { return value{ok: of(l) != nil} },
		inside: func(l *Line) []byte {
			m := of(l)
			if m == nil {
				return nil
			}
			b, err := m.MarshalJSON()
			if err != nil {
				return nil
			}
			return b
		}}
}

// stretch returns the fields of a byte range that is not a batch of format 2. If kind is "", the frame's own kind is
// used.
func stretch(kind string) []Field {
	return []Field{
		str("kind", "legacy, zeros, torn, junk, embedded", func(l *Line) string {
			if kind != "" {
				return kind
			}
			return l.Frame.Kind.String()
		}),
		num("position", "position of the first byte", framePosition),
		num("length", "size in bytes", frameLength),
		damageField,
	}
}

var legacyFields = []Field{
	num("from", "the offset; for a wrapper, that of its last message", func(l *Line) int64 { return l.Frame.Legacy.Offset }),
	num("to", "from + 1", func(l *Line) int64 { return l.Frame.Legacy.Offset + 1 }),
	num("magic", "0 or 1", func(l *Line) int8 { return l.Frame.Legacy.Magic }),
	str("codec", "", func(l *Line) string { return l.Frame.Legacy.Codec().String() }),
	str("crc", "as stored, \"0x…\"", func(l *Line) string { return hex32(l.Frame.Legacy.CRC) }),
	boolean("crcOk", "", func(l *Line) bool { return l.Frame.Damage == nil }),
	strMaybe("timestampType", "format 1 only", func(l *Line) string {
		if l.Frame.Legacy.Magic == 0 {
			return ""
		}
		return l.Frame.Legacy.TimestampType().String()
	}),
}

var legacyTime = when("timestamp", "format 1 only", func(l *Line) int64 { return l.Frame.Legacy.Timestamp })

var embeddedFields = []Field{
	num("from", "", batchBaseOffset),
	num("to", "", batchNextOffset),
	num("leaderEpoch", "", batchEpoch),
	num("magic", "", batchMagic),
	str("codec", "", batchCodec),
	str("crc", "as stored, \"0x…\"", batchCRC),
}

// KindOfFrame returns the kind of line for a frame.
func KindOfFrame(f *segment.Frame) *Kind {
	switch {
	case f.Kind == segment.Batch:
		return Batch
	case f.Kind == segment.Legacy, f.Kind == segment.Embedded && f.Batch.Raw == nil && f.Batch.Length == 0:
		return Message
	case f.Kind == segment.Embedded:
		return Embedded
	}
	return Stretch
}
