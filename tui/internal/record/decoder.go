package record

import (
	"crypto/sha256"
	"encoding/hex"
	"time"

	"kafsck/batch"
	"kafsck/internal/formats/registry"
	"kafsck/internaltopic"
	"kafsck/kraft"
	"kafsck/query"
)

// Decoder interprets the records of one log. It may be used from several goroutines.
type Decoder struct {
	topic    string
	metadata bool
	internal bool // the topic is one of Kafka's own
	own      internaltopic.Topic
	schemas  *registry.Registry
	// topicNames gives the name for a topic id.
	topicNames map[string]string
}

// Decoders is what the decoders of all logs share. The zero value knows no schemas and no topics.
type Decoders struct {
	Schemas *registry.Registry
	// TopicNames gives the name for a topic id.
	TopicNames map[string]string
}

// For returns the decoder for the logs of a topic.
func (all Decoders) For(topic string) Decoder {
	d := Decoder{topic: topic, metadata: topic == "__cluster_metadata", topicNames: all.TopicNames}
	// Kafka's own records start with a version number, which only looks like a schema's framing.
	if d.own, d.internal = internaltopic.TopicOf(topic); !d.IsOwn() {
		d.schemas = all.Schemas
	}
	return d
}

// Decodes reports whether a record may be shown decoded rather than as its stored bytes.
func (d *Decoder) Decodes() bool { return d.IsOwn() || d.schemas != nil }

// WithoutSchemas returns a decoder that saves the work of applying schemas.
func (d Decoder) WithoutSchemas() Decoder {
	d.schemas = nil
	return d
}

// IsSecret reports whether the value is a password, key or token in the cluster metadata.
func (d *Decoder) IsSecret(r *batch.Record) bool {
	return d.metadata && r.Value != nil && kraft.HoldsSecret(r.Value)
}

func (d *Decoder) withSchemas(r *Record) registry.Record {
	if d.schemas == nil || r.IsControl() {
		return registry.Record{}
	}
	return d.schemas.Decode(d.topic, &r.Record)
}

// DecodedKey returns the key as JSON if it has a known schema or belongs to one of Kafka's own
// topics, and nil otherwise.
func (d *Decoder) DecodedKey(r *Record) []byte {
	switch {
	case r.IsControl():
	case d.schemas != nil:
		return d.schemas.Decode(d.topic, &batch.Record{Key: r.Key, Headers: r.Headers}).Key.JSON()
	case d.internal:
		if own := d.own.Decode(r.Key, nil); own.KeyDecoded {
			return own.AppendKeyJSON(nil)
		}
	}
	return nil
}

// DecodedValue is DecodedKey for the value. It also decodes metadata records, without their secrets.
func (d *Decoder) DecodedValue(r *Record) []byte {
	switch {
	case r.IsControl():
	case d.schemas != nil:
		return d.withSchemas(r).Value.JSON()
	case d.internal:
		if own := d.own.Decode(r.Key, r.Value); own.Name != "" && own.Err == nil && !own.Tombstone {
			return own.AppendValueJSON(nil)
		}
	case d.metadata:
		if m, err := kraft.DecodeRecord(r.Value); err == nil {
			text, _ := m.MarshalJSON() // never fails
			return text
		}
	}
	return nil
}

// Describe fills in the record for a --where condition, as dump does. It keeps l.At.
func (d *Decoder) Describe(r *Record, l *query.Line) {
	*l = query.Line{Kind: query.Record, At: l.At, Frame: r.Frame, Record: &r.Record}
	if r.Legacy != nil {
		l.Kind, l.Legacy, l.BadCRC = query.LegacyRecord, r.Legacy, r.BadCRC
	}
	var problem error
	switch {
	case r.IsControl():
		c, err := batch.ParseControl(r.Key, r.Value)
		if problem = err; err == nil {
			l.Control = &c
		}
	case d.metadata:
		m, err := kraft.DecodeRecord(r.Value)
		if problem = err; err == nil {
			l.Metadata = m
		}
	case d.internal:
		own := d.own.Decode(r.Key, r.Value)
		if decoded := own.Decoded(); decoded != nil {
			l.Decoded = decoded
		}
		problem = own.Err
	case d.schemas != nil:
		l.Schema, l.ShowsDecoded = d.withSchemas(r), true
	}
	if problem != nil {
		l.Why = problem.Error()
	}
}

// JSON returns what the browser copies and saves for a record in the given file. It uses the field names of
// dump --records --json, but is not that line: for example, it lacks partition, broker, controlType and metadata.
func (d *Decoder) JSON(r *Record, file string) any {
	h := r.Header()
	headers := []any{}
	for _, x := range r.Headers {
		headers = append(headers, map[string]any{"key": x.Key, "value": x.Value})
	}
	line := map[string]any{
		"type": "record", "file": file, "offset": r.Offset, "leaderEpoch": h.PartitionLeaderEpoch,
		"timestamp": time.UnixMilli(r.Timestamp).UTC(), "timestampMs": r.Timestamp, "timestampType": r.timestampType().String(),
		"key": r.Key, "value": r.Value, "headers": headers,
		"producerId": h.ProducerID, "producerEpoch": h.ProducerEpoch, "sequence": r.Sequence,
		"transactional": h.Attributes.Transactional(), "control": h.Attributes.Control(), "batchPosition": r.Frame.Pos,
	}
	addDecoded := func(schema, content string, v *registry.Value) {
		if v != nil {
			line[schema] = v
		}
		if v.JSON() != nil {
			line[content] = v.JSON()
		}
	}
	decoded := d.withSchemas(r)
	addDecoded("keySchema", "decodedKey", decoded.Key)
	addDecoded("valueSchema", "decodedValue", decoded.Value)
	if d.IsSecret(&r.Record) {
		sum := sha256.Sum256(r.Value)
		delete(line, "value")
		line["valueSize"], line["valueSha256"] = len(r.Value), hex.EncodeToString(sum[:])
	}
	if r.Legacy != nil {
		line["magic"] = r.Legacy.Magic
	}
	if d.internal && !r.IsControl() {
		own := d.own.Decode(r.Key, r.Value)
		if decoded := own.Decoded(); decoded != nil {
			line["decoded"] = decoded
		}
	}
	return line
}
