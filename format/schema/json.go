package schema

import (
	"encoding/base64"
	"math"
	"strconv"

	"kafsck/format/javatext"
	"kafsck/internal/wire"
)

// redacted stands for the value of a secret field.
const redacted = "(redacted)"

// AppendJSON appends the struct as Kafka's generated JsonConverter classes write it, which is also
// what kafka-dump-log shows. Fields are in schema order, bytes are in base64, and ids are in
// Kafka's text form. It leaves out fields that the version lacks, tagged fields that have their
// default value, and tags that the table does not know. Secret fields are redacted.
func (s *Struct) AppendJSON(b []byte) []byte { return s.appendJSON(b, false) }

// AppendPlainJSON is like AppendJSON but does not redact secret fields, so the result is exactly
// what kafka-dump-log shows.
func (s *Struct) AppendPlainJSON(b []byte) []byte { return s.appendJSON(b, true) }

func (s *Struct) appendJSON(b []byte, secrets bool) []byte {
	b = append(b, '{')
	first := true
	for i := range s.fields {
		f := &s.fields[i]
		if i >= len(s.values) || !s.values[i].present || f.Tagged && s.values[i].isDefault(f) {
			continue
		}
		if !first {
			b = append(b, ',')
		}
		first = false
		b = appendString(b, f.Name)
		b = append(b, ':')
		b = s.values[i].appendJSON(b, f, secrets)
	}
	return append(b, '}')
}

// MarshalJSON is AppendJSON.
func (s Struct) MarshalJSON() ([]byte, error) { return s.AppendJSON(nil), nil }

func (v *value) isDefault(f *Field) bool {
	if v.null || f.Null {
		return v.null && f.Null
	}
	if f.Array || f.Type == String || f.Type == Bytes {
		return len(v.raw) == 0 && len(v.list) == 0 && len(v.structs) == 0
	}
	if f.Type == UUID {
		return uuid(v.raw).IsZero()
	}
	return f.Type != Nested && v.n == f.Default
}

func (v *value) appendJSON(b []byte, f *Field, secrets bool) []byte {
	if f.Secret && !secrets {
		return appendString(b, redacted)
	}
	if v.null {
		return append(b, "null"...)
	}
	if !f.Array {
		if f.Type == Nested {
			return v.structs[0].appendJSON(b, secrets)
		}
		return appendScalar(b, f.Type, v.n, v.raw)
	}
	b = append(b, '[')
	comma := func(i int) {
		if i > 0 {
			b = append(b, ',')
		}
	}
	for i := range v.structs {
		comma(i)
		b = v.structs[i].appendJSON(b, secrets)
	}
	for i, raw := range v.list {
		comma(i)
		b = appendScalar(b, f.Type, 0, raw)
	}
	if w := int(f.Type.width()); w > 0 {
		for i := range int(v.n) {
			comma(i)
			element := v.raw[i*w : (i+1)*w]
			b = appendScalar(b, f.Type, number(wire.New(element), f.Type), element)
		}
	}
	return append(b, ']')
}

func appendScalar(b []byte, t Type, n int64, raw []byte) []byte {
	switch t {
	case Bool:
		return strconv.AppendBool(b, n != 0)
	case Float64:
		f := math.Float64frombits(uint64(n))
		if math.IsNaN(f) || math.IsInf(f, 0) { // JSON has no such numbers; Jackson writes them as strings
			b = append(b, '"')
			return append(javatext.AppendDouble(b, f), '"')
		}
		return javatext.AppendDouble(b, f)
	case UUID:
		return appendString(b, uuid(raw).String())
	case String:
		return javatext.AppendJSON(b, raw)
	case Bytes:
		return appendString(b, base64.StdEncoding.EncodeToString(raw))
	}
	return strconv.AppendInt(b, n, 10)
}

func appendString(b []byte, s string) []byte { return javatext.AppendJSON(b, []byte(s)) }
