package record

import (
	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/internal/visible"
	"kafsck/logdir"
	"kafsck/records/dumprecord"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/report/jsonline"
	"kafsck/segment"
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
	// Copied gives the real topic for the name of a copied log, or "" if that is unknown.
	Copied map[string]string
}

// For returns the decoder for the logs of a topic.
func (all Decoders) For(topic string) Decoder {
	if original, isCopy := all.Copied[topic]; isCopy {
		topic = original
	}
	d := Decoder{topic: topic, metadata: topic == logdir.MetadataTopic, topicNames: all.TopicNames}
	// Kafka's own records start with a version number, which only looks like a schema's framing.
	if d.own, d.internal = internaltopic.TopicOf(topic); !d.IsOwn() {
		d.schemas = all.Schemas
	}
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

// DecodedKey returns the key as people read it, or nil if that is its stored bytes.
func (d *Decoder) DecodedKey(r *Record) []byte {
	key, _ := d.keyAndWindow(r)
	return key
}

// keyAndWindow is DecodedKey, and describes the window that Kafka Streams has appended, if any.
func (d *Decoder) keyAndWindow(r *Record) (key []byte, window string) {
	if r.IsControl() || d.metadata {
		return nil, ""
	}
	if d.internal {
		own := d.own.Decode(r.Key, nil)
		return own.AppendKeyJSON(nil), ""
	}
	schema := d.schemas.Decode(d.topic, &batch.Record{Key: r.Key, Headers: r.Headers}).Key
	switch form := readable.Key(d.topic, r.Key, r.Value); {
	case schema != nil && schema.Window != nil:
		return schema.JSON(), schema.Window.String()
	case schema.JSON() == nil && form != nil:
		return form.Content(), form.Label
	}
	return schema.JSON(), ""
}

// DecodedValue is DecodedKey for the value. It also decodes metadata records, without their secrets.
func (d *Decoder) DecodedValue(r *Record) []byte {
	switch {
	case r.IsControl():
	case !d.IsOwn():
		if decoded := d.withSchemas(r).Value.JSON(); decoded != nil {
			return decoded
		}
		if form := readable.Of(d.topic, r.Key, r.Value).Value; form.Cause() == "" { // without its label, a part would pass for the value
			return form.Content()
		}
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

// Decode returns the record as dump decodes it.
func (d *Decoder) Decode(r *Record) *dumprecord.Record {
	rec := dumprecord.Of((*segment.Record)(r))
	dumprecord.Decode(&rec, d.metadata, d.own)
	rec.Schema = d.withSchemas(r)
	return &rec
}

// JSON returns the line of dump --records --json.
func (d *Decoder) JSON(r *Record, at jsonline.Place) *jsonline.Record {
	rec := d.Decode(r)
	return jsonline.RecordOf(at, rec, false, func(b *[]byte) *[]byte { return b })
}

// JSONWithText adds the fields of --value-format text. It is for the clipboard, so a value that is only shown as text has one too.
func (d *Decoder) JSONWithText(r *Record, at jsonline.Place) *jsonline.Record {
	rec := d.Decode(r)
	line := d.JSON(r, at)
	line.AddText(rec)
	rec.MakeReadable(d.topic)
	shown := rec.Readable.Value.Or(r.Value)
	lacksText := line.ValueText == nil || rec.Readable.Value != nil
	isDecoded := line.DecodedValue != nil || d.IsOwn()
	isText := shown != nil && visible.IsText(shown)
	if lacksText && !isDecoded && isText {
		line.ValueText = new(string(shown))
	}
	return line
}

// Topic returns the name of the log's topic.
func (d *Decoder) Topic() string { return d.topic }

// Internal says which of Kafka's own topics that is. It is 0 for any other log.
func (d *Decoder) Internal() internaltopic.Topic { return d.own }

// Schemas returns the schemas that apply to the log, or nil.
func (d *Decoder) Schemas() *registry.Registry { return d.schemas }
