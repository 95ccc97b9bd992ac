package registry

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"kafsck/batch"
)

// Value is a key or value that names a schema. Its JSON form describes the schema.
type Value struct {
	ID     *int32 `json:"id"` // nil for an unknown GUID
	GUID   string `json:"guid,omitempty"`
	Format string `json:"format,omitempty"`
	Name   string `json:"name,omitempty"` // of the Avro record or Protobuf message
	Error  string `json:"error,omitempty"`

	data json.RawMessage
}

// JSON returns the decoded content, or nil if v is nil or could not be decoded.
func (v *Value) JSON() json.RawMessage {
	if v == nil {
		return nil
	}
	return v.data
}

// Failed reports whether v names a schema but could not be decoded.
func (v *Value) Failed() bool { return v != nil && v.Error != "" }

// Label names the schema, followed by the reason if decoding failed.
func (v *Value) Label() string {
	label := "schema " + v.GUID
	if v.ID != nil {
		label = fmt.Sprint("schema ", *v.ID)
	}
	if v.Failed() {
		return label + ": " + v.Error
	}
	return label
}

// Record is a decoded record. A key or value without Schema Registry framing is nil.
type Record struct{ Key, Value *Value }

// Failure returns why the value, or else the key, could not be decoded; "" if neither failed.
func (r Record) Failure() string {
	switch {
	case r.Value.Failed():
		return "value " + r.Value.Label()
	case r.Key.Failed():
		return "key " + r.Key.Label()
	}
	return ""
}

// Decode decodes a data record of topic. A nil registry decodes nothing.
func (r *Registry) Decode(topic string, rec *batch.Record) Record {
	if r == nil {
		return Record{}
	}
	var keyID, valueID []byte
	for _, h := range rec.Headers {
		switch h.Key {
		case "__key_schema_id":
			keyID = h.Value
		case "__value_schema_id":
			valueID = h.Value
		}
	}
	return Record{r.decode(topic+"-key", keyID, rec.Key), r.decode(topic+"-value", valueID, rec.Value)}
}

// decode reads the framing: a zero byte and a 4-byte id, or a one and a 16-byte GUID. It is either
// in front of the payload or in a header.
func (r *Registry) decode(subject string, header, b []byte) *Value {
	if b == nil {
		return nil
	}
	if header != nil {
		b = slices.Concat(header, b)
	}
	v := &Value{}
	var candidates []*schema
	switch {
	case len(b) >= 5 && b[0] == 0:
		v.ID, b = new(int32(binary.BigEndian.Uint32(b[1:]))), b[5:]
		if candidates = r.candidates(*v.ID, subject); candidates == nil && *v.ID <= 0 {
			return nil // ids start at 1; this is usually a small number from LongSerializer
		}
	case len(b) >= 17 && b[0] == 1:
		v.GUID, b = formatUUID(b[1:17]), b[17:]
		if s := r.byGUID[v.GUID]; s != nil {
			v.ID, candidates = s.ID, []*schema{s}
		} else if header == nil {
			return nil
		}
	default:
		return nil
	}
	if err := v.decode(candidates, b); err != nil {
		v.Error = err.Error()
	}
	return v
}

// candidates prefers the schemas of the record's own subject among those with an id.
func (r *Registry) candidates(id int32, subject string) []*schema {
	var own []*schema
	for _, s := range r.byID[id] {
		if slices.Contains(s.subjects, subject) {
			own = append(own, s)
		}
	}
	if own == nil {
		return r.byID[id]
	}
	return own
}

func (v *Value) decode(candidates []*schema, payload []byte) (err error) {
	defer func() {
		if p := recover(); p != nil { // a bug in a library must not end a whole export
			err = fmt.Errorf("the decoder failed: %v", p)
		}
	}()
	switch {
	case len(candidates) == 0:
		return errors.New("unknown id")
	case len(candidates) > 1: // the wrong one could decode to plausible nonsense
		return fmt.Errorf("%d different schemas have this id; choose one with --schemas", len(candidates))
	case len(payload) > maxPayload:
		return fmt.Errorf("larger than the limit of %d MiB", maxPayload>>20)
	}
	v.Format = candidates[0].Format
	decode, err := candidates[0].decoder()
	if err != nil {
		return fmt.Errorf("unusable schema: %w", err)
	}
	var out output
	if v.Name, err = decode(&out, payload); err != nil {
		return fmt.Errorf("bad payload: %w", err)
	}
	v.data = out.Bytes()
	return nil
}

// decodeJSON does not validate: a document that violates its schema is still worth reading.
func decodeJSON(out *output, payload []byte) (string, error) {
	if !utf8.Valid(payload) {
		return "", errors.New("not UTF-8")
	}
	if err := json.Compact(&out.Buffer, payload); err != nil {
		return "", err
	}
	if bytes.Count(payload, []byte("["))+bytes.Count(payload, []byte("{")) <= maxDepth {
		return "", nil
	}
	d := json.NewDecoder(bytes.NewReader(payload))
	d.UseNumber()
	for depth := 0; depth <= maxDepth; {
		switch token, err := d.Token(); {
		case err != nil: // the end: the document is valid
			return "", nil
		case token == json.Delim('[') || token == json.Delim('{'):
			depth++
		case token == json.Delim(']') || token == json.Delim('}'):
			depth--
		}
	}
	return "", errTooDeep
}
