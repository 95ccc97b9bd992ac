package registry

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"kafsck/batch"
	"kafsck/internal/jsondepth"
)

// Value is a key or value whose framing refers to a schema. Marshalling a Value gives a description
// of that schema; the JSON method gives the content.
type Value struct {
	ID     *int32 `json:"id"` // nil if the GUID is unknown or the framing is not Confluent's
	GUID   string `json:"guid,omitempty"`
	Format string `json:"format,omitempty"`
	Name   string `json:"name,omitempty"` // the name of the Avro record or Protobuf message
	// Framing names a framing other than Confluent's. kafsck does not decode those, so Error is set.
	Framing string `json:"framing,omitempty"`
	Error   string `json:"error,omitempty"`
	// Window is set if Kafka Streams has appended one to the key.
	Window *Window `json:"window,omitempty"`

	data  json.RawMessage
	cause Cause
}

// Cause is a category of reasons why a key or value was not decoded. There are only a few
// categories, so that callers can count records by cause. The text of a Cause completes the phrase
// "3 records with …".
type Cause string

// These are the fixed values of Cause. In addition, each framing that kafsck recognises but cannot
// decode has a Cause of its own.
const (
	CauseUnknownSchema  Cause = "an unknown schema id"
	CauseUnusableSchema Cause = "a schema that cannot be used"
	CauseBadPayload     Cause = "data that cannot be decoded with its schema"
	CauseOpaque         Cause = "binary data in an unknown format" // see IsOpaque
)

// Cause returns why decoding failed, or "" if v is nil or was decoded.
func (v *Value) Cause() Cause {
	if v == nil {
		return ""
	}
	return v.cause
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
	if v.Framing != "" {
		return v.Error
	}
	label := "schema " + v.GUID
	if v.ID != nil {
		label = fmt.Sprint("schema ", *v.ID)
	}
	if v.Failed() {
		return label + ": " + v.Error
	}
	if v.Window != nil {
		return label + ", " + v.Window.String()
	}
	return label
}

// Record is a decoded record. A key or value without a recognised framing is nil.
type Record struct{ Key, Value *Value }

// Failure returns why the value could not be decoded or, if the value is fine, why the key could not. It returns "" if
// neither failed.
func (r Record) Failure() string {
	switch {
	case r.Value.Failed():
		return "value: " + r.Value.Label()
	case r.Key.Failed():
		return "key: " + r.Key.Label()
	}
	return ""
}

// Decode decodes a data record of topic. A nil registry decodes nothing.
func (r *Registry) Decode(topic string, rec *batch.Record) Record {
	if r == nil {
		return Record{}
	}
	return Record{
		Key:   r.decode(&part{isKey: true, topic: topic, data: rec.Key, headers: rec.Headers}),
		Value: r.decode(&part{topic: topic, data: rec.Value, headers: rec.Headers}),
	}
}

func (r *Registry) decode(p *part) *Value {
	if p.data == nil {
		return nil
	}
	if v := r.decodeConfluent(p); v != nil {
		return v
	}
	if framing := p.otherFraming(); framing != "" {
		return &Value{Framing: framing, Error: framing + " framing is not supported", cause: Cause(framing + " framing, which kafsck does not decode")}
	}
	return nil
}

// decodeConfluent returns nil if the data does not have Confluent's framing. The framing is either byte 0 and a 4-byte
// id, or byte 1 and a 16-byte GUID. It precedes the payload or is in a header.
func (r *Registry) decodeConfluent(p *part) *Value {
	b, header := p.data, p.idHeader()
	if header != nil {
		b = slices.Concat(header, b)
	} else if p.hasApicurioHeader() {
		return nil // The payload may start with a zero byte by chance.
	}
	if len(b) == 0 || b[0] > 1 || (header == nil && isSmallLong(b)) {
		return nil // Text, JSON and most numbers end here, before anything is read or allocated.
	}
	r.fill()
	v := &Value{}
	var candidates []*schema
	switch {
	case len(b) >= 5 && b[0] == 0:
		v.ID, b = new(int32(binary.BigEndian.Uint32(b[1:]))), b[5:]
		if candidates = r.candidates(*v.ID, p.subject()); candidates == nil && *v.ID <= 0 {
			return nil // ids start at 1, so this is probably a small number from LongSerializer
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
	if cause, err := v.decode(candidates, b); err != nil {
		v.cause, v.Error = cause, err.Error()
	}
	if p.isKey && v.cause == CauseBadPayload {
		v.decodeWindowed(candidates, b)
	}
	if header == nil && v.GUID == "" && r.isPlainNumber(p, v, candidates) {
		return nil
	}
	return v
}

// candidates returns the schemas that have this id. If some of them are registered under the
// record's own subject, it returns only those.
func (r *Registry) candidates(id int32, subject string) (own []*schema) {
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

func (v *Value) decode(candidates []*schema, payload []byte) (cause Cause, err error) {
	defer func() {
		if p := recover(); p != nil { // a bug in a library must not end a whole export
			cause, err = CauseBadPayload, fmt.Errorf("the decoder failed: %v", p)
		}
	}()
	switch {
	case len(candidates) == 0:
		return CauseUnknownSchema, errors.New("unknown id")
	case len(candidates) > 1: // the wrong schema could decode the data into plausible nonsense
		return CauseUnusableSchema, fmt.Errorf("%d different schemas have this id; choose one with --schemas", len(candidates))
	case len(payload) > maxPayload:
		return CauseBadPayload, fmt.Errorf("larger than the limit of %d MiB", maxPayload>>20)
	}
	v.Format = candidates[0].Format
	decode, err := candidates[0].decoder()
	if err != nil {
		return CauseUnusableSchema, fmt.Errorf("unusable schema: %w", err)
	}
	out := output{limit: min(minOutput+maxExpansion*len(payload), maxOutput)}
	if v.Name, err = decode(&out, payload); err != nil {
		return CauseBadPayload, fmt.Errorf("bad payload: %w", err)
	}
	v.data = out.Bytes()
	return "", nil
}

// decodeWindowed withdraws the failure of a key that consists of a valid payload and a window.
func (v *Value) decodeWindowed(candidates []*schema, payload []byte) {
	for key, window := range WindowSplits(payload) {
		windowed := Value{ID: v.ID, GUID: v.GUID, Window: &window}
		_, err := windowed.decode(candidates, key)
		if err == nil {
			*v = windowed
			return
		}
	}
}

// decodeJSON does not validate: a document that violates its schema is still worth reading.
func decodeJSON(out *output, payload []byte) (string, error) {
	if !utf8.Valid(payload) {
		return "", errors.New("not UTF-8")
	}
	if err := json.Compact(&out.Buffer, payload); err != nil {
		return "", err
	}
	if jsondepth.Exceeds(payload, maxDepth) {
		return "", errTooDeep
	}
	return "", nil
}
