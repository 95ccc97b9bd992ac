package internaltopic

import (
	"bytes"

	"kafsck/format/schema"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// Redact returns a record without what applications put into it: commit metadata, the user data of
// members, tags, and anything that cannot be decoded. Names and numbers stay.
func (t Topic) Redact(key, value []byte) (redactedKey, redactedValue []byte) {
	const typeSize = 2
	value = bytes.Clone(value)
	rec := t.Decode(key, value)
	if !rec.KeyDecoded || t == RemoteLogMetadata {
		key = lists.Head(key, typeSize)
	}
	if rec.Err != nil {
		return key, lists.Head(value, typeSize)
	}
	consumers := rec.is(ConsumerOffsets, typeGroupMetadata) && rec.hasValue() && rec.value.Text("protocolType") == "consumer"
	rec.value.EachField(func(f *schema.Field, content []byte) {
		switch {
		case f != nil && consumers && f.Name == "subscription":
			redactProtocol(content, &protocolSubscription)
		case f != nil && consumers && f.Name == "assignment":
			redactProtocol(content, &protocolAssignment)
		default:
			redactField(f, content)
		}
	})
	return key, value
}

func redactField(f *schema.Field, content []byte) {
	if f == nil || f.Type == blob || f.Name == "metadata" || f.Name == "value" {
		schema.Mask(content)
	}
}

func redactProtocol(content []byte, m *schema.Message) {
	r := wire.Make(content)
	s, err := schema.Decode(&r, m, min(r.Int16(), m.Max))
	if err != nil {
		schema.Mask(content)
		return
	}
	s.EachField(redactField)
	schema.Mask(content[r.Pos():])
}
