package query

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"

	"github.com/expr-lang/expr/ast"

	"kafsck/records/jsonescape"
	"kafsck/records/jsonpath"
	"kafsck/records/readable"
	"kafsck/records/registry"
)

// decodedFields are the key and the value, as text and as decoded with their schemas.
var decodedFields = slices.Concat(
	payloadFields("key", "decodedKey", "as text, decoded with --value-format schema", keyOf),
	payloadFields("value", "decodedValue", "as text, decoded with --value-format schema; nil is a tombstone", valueOf),
)

// payload is a key or value in all its forms.
type payload struct {
	stored []byte
	own    []byte // see Line.OwnKey
	schema *registry.Value
	form   *readable.Form
}

func keyOf(l *Line) payload { return payload{l.Record.Key, l.OwnKey, l.Schema.Key, l.Readable.Key} }

func valueOf(l *Line) payload {
	return payload{l.Record.Value, l.OwnValue, l.Schema.Value, l.Readable.Value}
}

// content returns what the application sees, as far as that is known.
func (p payload) content() []byte {
	if decoded := p.schema.JSON(); decoded != nil {
		return decoded
	}
	return p.form.Or(p.stored)
}

func payloadFields(name, decodedName, doc string, part func(*Line) payload) []Field {
	content := func(l *Line) []byte {
		p := part(l)
		if p.form.Needs(p.schema).Failed() {
			return nil
		}
		return p.content()
	}
	stored := bytesMaybe(name, doc+"; "+name+".NAME is short for "+decodedName+".NAME", func(l *Line) []byte {
		p := part(l)
		if !l.ShowsDecoded || p.schema.JSON() == nil {
			return p.stored
		}
		return decodedText(p.schema)
	})
	stored.inside = content
	stored.payload = true
	other := bytesMaybe(name, "", func(l *Line) []byte {
		p := part(l)
		switch {
		case p.schema.JSON() == nil:
			return p.form.Or(p.own)
		case l.ShowsDecoded:
			return p.stored
		}
		return decodedText(p.schema)
	})
	other.payload = true
	unescaped := bytesMaybe(name, "", func(l *Line) []byte { return jsonescape.Text(part(l).content()) })
	unescaped.payload = true
	innermost := bytesMaybe(name, "", func(l *Line) []byte { return jsonescape.Innermost(part(l).content()) })
	innermost.payload = true
	stored.otherForms = map[textForm]*Field{otherForm: &other, unescapedForm: &unescaped, innermostForm: &innermost}
	decoded := Field{Name: decodedName, Type: Open, Maybe: true, Doc: "decoded with its schema, or as plain JSON", inside: content, payload: true}
	schema := document(name+"Schema", "the id, format and name of its schema, or an error", func(l *Line) json.Marshaler {
		v := part(l).schema
		if v == nil {
			return nil
		}
		b, _ := json.Marshal(v) // only numbers and strings
		return json.RawMessage(b)
	})
	return []Field{stored, decoded, schema}
}

// decodedText returns a decoded string without its quotes, and anything else as JSON.
func decodedText(v *registry.Value) []byte {
	if bytes.HasPrefix(v.JSON(), []byte(`"`)) {
		return []byte(jsonpath.Unquote(v.JSON()))
	}
	return v.JSON()
}

// parseJSON decodes a valid JSON value without space around it. It returns nil if b is empty.
func parseJSON(b []byte) (v any) {
	if len(b) == 0 {
		return nil
	}
	switch b[0] {
	case '"':
		return jsonpath.Unquote(b)
	case 'n':
		return nil
	case 't', 'f':
		return b[0] == 't'
	case '{', '[':
		d := json.NewDecoder(bytes.NewReader(b))
		d.UseNumber()
		_ = d.Decode(&v) // Valid JSON always decodes.
		return v
	}
	return json.Number(b)
}

// convertJSON is exact for what parseJSON takes. It does not build an object or a list, which can only be present.
func convertJSON(b []byte, as Type) value {
	if len(b) > 0 && (b[0] == '{' || b[0] == '[') {
		return value{ok: as == Open}
	}
	if as == Number && len(b) > 0 && !slices.ContainsFunc(b, func(c byte) bool { return c < '0' || c > '9' }) {
		if n, err := strconv.ParseInt(string(b), 10, 64); err == nil {
			return number(n) // The usual number needs no allocation.
		}
	}
	return exact(parseJSON(b), as)
}

// exact is like of, but keeps the fraction of a number.
func exact(v any, as Type) value {
	if n, ok := v.(json.Number); ok && as == Number {
		if _, err := n.Int64(); err != nil {
			if f, _ := n.Float64(); f != math.Trunc(f) || math.Abs(f) >= 1<<63 {
				return value{float: f, ok: true}
			}
		}
	}
	return of(v, "", as)
}

// ReadsKeyOrValue reports whether the condition uses key or value, which depend on Line.ShowsDecoded.
func (c *Condition) ReadsKeyOrValue() bool { return c.reads("", "key", "value") }

// SearchesText reports whether the condition compares the key, and the value, with a string. If Line.Schema has them
// decoded, it compares both forms.
func (c *Condition) SearchesText() (key, value bool) { return c.searched["key"], c.searched["value"] }

// NeedsSchemas reports whether the condition reads Line.Schema even without Line.ShowsDecoded.
func (c *Condition) NeedsSchemas() bool {
	return c.reads("key", "decodedKey", "keySchema") || c.reads("value", "decodedValue", "valueSchema")
}

// Undecodable reports whether the condition looks into a key or value that could not be decoded.
func (c *Condition) Undecodable(l *Line) bool { return c.UndecodableCause(l) != "" }

// UndecodableCause says why the condition cannot look into the key or value of a record, or returns
// "" if it can. The answer of Match is then unreliable, so callers should count and report such
// records. The text completes the phrase "3 records with …".
func (c *Condition) UndecodableCause(l *Line) string {
	// The records of Kafka's own topics are binary too, but their fields are under other names.
	if isInternal := l.Decoded != nil || l.Metadata != nil || l.Control != nil || l.Why != ""; isInternal || l.Record == nil {
		return ""
	}
	return string(cmp.Or(c.value.undecodable(l, valueOf(l)), c.key.undecodable(l, keyOf(l))))
}

// payloadUse says how a condition uses the key or the value.
type payloadUse struct{ readsFields, comparesContent bool }

func (c *Condition) useOf(name, decodedName string) payloadUse {
	return payloadUse{c.reads(name, decodedName), c.comparesContent(name)}
}

func (u payloadUse) undecodable(l *Line, p payload) registry.Cause {
	v := p.form.Needs(p.schema)
	needsDecoding := u.readsFields || l.ShowsDecoded && u.comparesContent
	switch {
	case p.form.Cause() != "" && needsDecoding:
		return p.form.Cause()
	case v.Failed() && needsDecoding:
		return v.Cause()
	case v == nil && u.readsFields && registry.IsOpaque(p.content()):
		return registry.CauseOpaque
	}
	return ""
}

// comparesContent reports whether the condition uses a field of records for more than a test for nil.
func (c *Condition) comparesContent(name string) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool {
		f := s.field[Record]
		return f != nil && f.Name == name && c.usesValue(s)
	})
}

// usesValue reports whether the condition uses a slot for more than a test for nil.
func (c *Condition) usesValue(s slot) bool {
	return nil != ast.Find(c.program.Node(), func(n ast.Node) bool {
		id, ok := n.(*ast.IdentifierNode)
		return ok && id.Value == s.name
	})
}

// reads reports whether the condition uses a path into the field named by stored, or any field named in others.
func (c *Condition) reads(stored string, others ...string) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool {
		f := s.field[Record]
		return f != nil && (f.Name == stored && len(s.path) > 0 || slices.Contains(others, f.Name))
	})
}
