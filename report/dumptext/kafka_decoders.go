package dumptext

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/format/javatext"
	"kafsck/format/kraft"
	"kafsck/internal/wire"
)

// KafkaParser selects how keys and values are printed: either with one decoder class for each, or
// with kafka-dump-log's decoder for an internal topic.
type KafkaParser struct {
	Key, Value KafkaDecoder
	Topic      internaltopic.Topic // 0 for a user topic
	Metadata   bool                // --cluster-metadata-decoder
	// StatusNames prints transactionStatus as a name, as Kafka does since 4.4.
	StatusNames bool
}

// KafkaDecoder is a class that implements org.apache.kafka.tools.api.Decoder.
type KafkaDecoder string

// The decoders in Kafka's own jars, all of org.apache.kafka.tools.api.
const (
	StringDecoder  KafkaDecoder = "StringDecoder"
	IntegerDecoder KafkaDecoder = "IntegerDecoder"
	LongDecoder    KafkaDecoder = "LongDecoder"
	// DefaultDecoder returns the raw bytes. Kafka then prints the array's identity, such as
	// [B@1b2c3d4, which changes from run to run. kafsck prints the bytes in base64 instead.
	DefaultDecoder KafkaDecoder = "DefaultDecoder"
)

// KafkaDecoders lists the supported decoder classes.
var KafkaDecoders = []KafkaDecoder{StringDecoder, IntegerDecoder, LongDecoder, DefaultDecoder}

func (d KafkaDecoder) append(b, raw []byte) []byte {
	switch d {
	case IntegerDecoder:
		return strconv.AppendInt(b, int64(int32(binary.BigEndian.Uint32(raw))), 10)
	case LongDecoder:
		return strconv.AppendInt(b, int64(binary.BigEndian.Uint64(raw)), 10)
	case DefaultDecoder:
		return base64.StdEncoding.AppendEncode(b, raw)
	}
	return javatext.AppendUTF8(b, raw)
}

// checkLength returns an error if raw is too short for the decoder. Like Kafka, it ignores extra
// bytes.
func (d KafkaDecoder) checkLength(what string, raw []byte) error {
	need := 0
	switch d {
	case IntegerDecoder:
		need = 4
	case LongDecoder:
		need = 8
	}
	if raw == nil || len(raw) >= need {
		return nil
	}
	return fmt.Errorf("%s needs %d bytes, the %s has %d", d, need, what, len(raw))
}

var errMissingKey = errors.New("the record has no key, which this topic requires")

// append appends " key: … payload: …" in Kafka's format. On an error it appends nothing.
func (p *KafkaParser) append(b []byte, prefix string, r *batch.Record) ([]byte, error) {
	switch {
	case p.Metadata:
		b = append(append(b, prefix...), "payload: "...)
		return appendMetadata(b, r), nil
	case p.Topic == internaltopic.RemoteLogMetadata:
		b = append(append(b, prefix...), "payload: "...)
		return appendRemote(b, r), nil
	case p.Topic != 0 && r.Key == nil:
		return b, errMissingKey
	case p.Topic != 0:
		return p.appendCoordinator(append(append(b, prefix...), "key: "...), r), nil
	}
	if err := p.Key.checkLength("key", r.Key); err != nil {
		return b, err
	}
	if err := p.Value.checkLength("value", r.Value); err != nil {
		return b, err
	}
	if r.Key != nil {
		b = append(append(b, prefix...), "key: "...)
		b = p.Key.append(b, r.Key)
		prefix = " "
	}
	if r.Value != nil {
		b = append(append(b, prefix...), "payload: "...)
		b = p.Value.append(b, r.Value)
	}
	return b, nil
}

// appendCoordinator appends a record of __consumer_offsets, __transaction_state or
// __share_group_state, as Kafka's CoordinatorRecordMessageParser prints it.
func (p *KafkaParser) appendCoordinator(b []byte, r *batch.Record) []byte {
	rec := p.Topic.DecodeAsKafka(r.Key, r.Value)
	switch {
	case errors.Is(rec.Err, internaltopic.ErrUnknownType):
		b = field(b, "Unknown record type ", int64(rec.Type))
		return append(field(b, " at offset ", r.Offset), ", skipping."...)
	case rec.Err != nil:
		b = field(b, "Error at offset ", r.Offset)
		return append(append(b, ", skipping. "...), coordinatorError(&rec)...)
	}
	b = append(rec.AppendKeyJSON(b), " payload: "...)
	if rec.Tombstone {
		return append(b, "<DELETE>"...)
	}
	if t, ok := rec.Transaction(); ok && p.StatusNames {
		return append(b, withStatusName(rec.AppendValueJSON(nil), t.Status)...)
	}
	return rec.AppendValueJSON(b)
}

// withStatusName replaces a transaction's numeric status with its name. All fields before the
// status are numbers, so the first match cannot lie inside a string from the record.
func withStatusName(value []byte, status internaltopic.TransactionStatus) []byte {
	const field = `"transactionStatus":`
	number := strconv.Itoa(int(status))
	name := number
	if internaltopic.TransactionEmpty <= status && status <= internaltopic.TransactionPrepareEpochFence {
		name = status.String()
	}
	return bytes.Replace(value, []byte(field+number), []byte(field+`"`+name+`"`), 1)
}

// coordinatorError returns Kafka's message for a record that CoordinatorRecordSerde cannot read.
func coordinatorError(rec *internaltopic.Record) string {
	part, raw, version := "value", rec.RawValue, rec.Version
	if !rec.KeyDecoded {
		part, raw, version = "key", rec.RawKey, rec.Type
	}
	if len(raw) < 2 {
		return "Could not read version from " + part + "'s buffer."
	}
	return fmt.Sprintf("Could not read record with version %d from %s's buffer due to: %s.", version, part, kafkaMessage(rec.Err))
}

// kafkaMessage returns the message that Kafka's generated readers throw for a decoding error: "null" for a
// buffer underflow, and the field's name for a null. Other errors keep kafsck's wording.
func kafkaMessage(err error) string {
	e, ok := errors.AsType[*wire.Error](err)
	switch {
	case !ok:
		return err.Error()
	case e.Null != "":
		return "non-nullable field " + e.Null + " was serialized as null"
	case e.Short:
		return "null"
	}
	return e.What
}

// appendMetadata appends a metadata record as Kafka's ClusterMetadataLogMessageParser prints it.
func appendMetadata(b []byte, r *batch.Record) []byte {
	m, err := kraft.DecodeRecord(r.Value)
	if err == nil {
		if err = m.Exact(); err == nil {
			return m.AppendKafkaJSON(b)
		}
	}
	b = field(b, "Error at ", r.Offset)
	return append(append(b, ", skipping. "...), metadataError(r.Value, m.APIKey, err)...)
}

func metadataError(value []byte, apiKey uint32, err error) string {
	if value == nil {
		return `Cannot invoke "java.nio.ByteBuffer.get()" because "this.buf" is null`
	}
	w := wire.Make(value)
	switch frame := w.Uvarint(); {
	case w.Err() != nil:
		return "Error while reading frame version"
	case frame == 0:
		return "Could not deserialize metadata record with frame version 0. Note that upgrades from the preview release of KRaft in 2.8 to newer versions are not supported."
	case frame != 1:
		return fmt.Sprintf("Could not deserialize metadata record due to unknown frame version %d(only frame version 1 is supported)", int32(frame))
	case errors.Is(err, kraft.ErrUnknownType) && apiKey <= math.MaxInt16:
		return fmt.Sprintf("Unknown metadata id %d", apiKey)
	}
	return fmt.Sprintf("Failed to deserialize record with type %d", apiKey)
}

// appendRemote appends a record of __remote_log_metadata as Kafka's RemoteMetadataLogMessageParser
// prints it.
func appendRemote(b []byte, r *batch.Record) []byte {
	rec := internaltopic.RemoteLogMetadata.Decode(r.Key, r.Value)
	err := rec.Err
	if e, ok := rec.RemoteEvent(); ok {
		if err = checkRemote(&e); err == nil {
			return javatext.AppendUTF8(b, []byte(e.String()))
		}
	}
	b = field(b, "Error at offset ", r.Offset)
	return append(append(b, ", skipping. "...), err.Error()...)
}

// checkRemote returns an error for an event that Kafka's RemoteLogMetadata constructors would
// reject.
func checkRemote(e *internaltopic.RemoteEvent) error {
	switch {
	case strings.HasPrefix(e.StateName(), "UNKNOWN"):
		return fmt.Errorf("the state is %s", e.StateName())
	case !e.Segment:
	case e.From < 0:
		return fmt.Errorf("the start offset %d is negative", e.From)
	case e.To <= e.From:
		return fmt.Errorf("the end offset %d is below the start offset %d", e.To-1, e.From)
	case len(e.Epochs) == 0:
		return errors.New("the segment has no leader epochs")
	}
	return nil
}
