package query

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strconv"

	"github.com/expr-lang/expr/ast"

	"kafsck/internal/base/jsonescape"
	"kafsck/internal/formats/jsonpath"
	"kafsck/internal/formats/registry"
)

// decodedFields are the key and the value, as text and as decoded with their schemas.
var decodedFields = slices.Concat(
	payloadFields("key", "decodedKey", "as text, decoded with --value-format schema", func(l *Line) ([]byte, *registry.Value) { return l.Record.Key, l.Schema.Key }),
	payloadFields("value", "decodedValue", "as text, decoded with --value-format schema; nil is a tombstone", func(l *Line) ([]byte, *registry.Value) { return l.Record.Value, l.Schema.Value }),
)

func payloadFields(name, decodedName, doc string, part func(*Line) ([]byte, *registry.Value)) []Field {
	content := func(l *Line) []byte {
		raw, v := part(l)
		if v == nil {
			return raw
		}
		return v.JSON()
	}
	stored := bytesMaybe(name, doc+"; "+name+".NAME is short for "+decodedName+".NAME", func(l *Line) []byte {
		raw, v := part(l)
		if !l.ShowsDecoded || v == nil || v.Failed() {
			return raw
		}
		return decodedText(v)
	})
	stored.inside = content
	stored.payload = true
	other := bytesMaybe(name, "", func(l *Line) []byte {
		raw, v := part(l)
		switch {
		case v == nil && name == "key":
			return l.OwnKey
		case v == nil:
			return l.OwnValue
		case v.Failed():
			return nil
		case l.ShowsDecoded:
			return raw
		}
		return decodedText(v)
	})
	other.payload = true
	unescaped := bytesMaybe(name, "", func(l *Line) []byte { return jsonescape.Text(content(l)) })
	unescaped.payload = true
	stored.otherForms = map[textForm]*Field{otherForm: &other, unescapedForm: &unescaped}
	decoded := Field{Name: decodedName, Type: Open, Maybe: true, Doc: "decoded with its schema, or as plain JSON", inside: content, payload: true}
	schema := document(name+"Schema", "the id, format and name of its schema, or an error", func(l *Line) json.Marshaler {
		_, v := part(l)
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
	return string(cmp.Or(c.value.undecodable(l, l.Record.Value, l.Schema.Value), c.key.undecodable(l, l.Record.Key, l.Schema.Key)))
}

// payloadUse says how a condition uses the key or the value.
type payloadUse struct{ readsFields, comparesContent bool }

func (c *Condition) useOf(name, decodedName string) payloadUse {
	return payloadUse{c.reads(name, decodedName), c.comparesContent(name)}
}

func (u payloadUse) undecodable(l *Line, raw []byte, v *registry.Value) registry.Cause {
	needsDecoding := u.readsFields || l.ShowsDecoded && u.comparesContent
	switch {
	case v.Failed() && needsDecoding:
		return v.Cause()
	case v == nil && u.readsFields && registry.IsOpaque(raw):
		return registry.CauseOpaque
	}
	return ""
}

// comparesContent reports whether the condition uses a field of records for more than a test for nil.
func (c *Condition) comparesContent(name string) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool {
		f := s.field[Record]
		return f != nil && f.Name == name && nil != ast.Find(c.program.Node(), func(n ast.Node) bool {
			id, ok := n.(*ast.IdentifierNode)
			return ok && id.Value == s.name
		})
	})
}

// reads reports whether the condition uses a path into the field named by stored, or any field named in others.
func (c *Condition) reads(stored string, others ...string) bool {
	return slices.ContainsFunc(c.slots, func(s slot) bool {
		f := s.field[Record]
		return f != nil && (f.Name == stored && len(s.path) > 0 || slices.Contains(others, f.Name))
	})
}
