package query

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"slices"

	"github.com/expr-lang/expr/ast"

	"kafsck/internal/formats/registry"
)

// decodedFields are the key and the value, as text and as decoded with their schemas.
var decodedFields = slices.Concat(
	payloadFields("key", "decodedKey", "as text, decoded with --value-format schema", func(l *Line) ([]byte, *registry.Value) { return l.Record.Key, l.Schema.Key }),
	payloadFields("value", "decodedValue", "as text, decoded with --value-format schema; nil is a tombstone", func(l *Line) ([]byte, *registry.Value) { return l.Record.Value, l.Schema.Value }),
)

func payloadFields(name, decodedName, doc string, part func(*Line) ([]byte, *registry.Value)) []Field {
	content := func(l *Line) any {
		raw, v := part(l)
		if v == nil {
			return parseJSON(raw)
		}
		return parseJSON(v.JSON())
	}
	stored := bytesMaybe(name, doc+"; "+name+".NAME is short for "+decodedName+".NAME", func(l *Line) []byte {
		raw, v := part(l)
		if !l.ShowsDecoded || v == nil || v.Failed() {
			return raw
		}
		if s, ok := parseJSON(v.JSON()).(string); ok {
			return []byte(s)
		}
		return v.JSON()
	})
	stored.inside = content
	decoded := Field{Name: decodedName, Type: Open, Maybe: true, Doc: "decoded with its schema, or as plain JSON", inside: content,
		open: func(l *Line, as Type) value { return exact(content(l), as) }}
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

// parseJSON returns nil if b is not one JSON value.
func parseJSON(b []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(b))
	d.UseNumber()
	if d.Decode(&v) != nil || d.More() {
		return nil
	}
	return v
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
	cause := func(name, decodedName string, raw []byte, v *registry.Value) registry.Cause {
		switch {
		case v.Failed() && (c.reads(name, decodedName) || l.ShowsDecoded && c.comparesContent(name)):
			return v.Cause()
		case v == nil && c.reads(name, decodedName) && registry.IsOpaque(raw):
			return registry.CauseOpaque
		}
		return ""
	}
	return string(cmp.Or(cause("value", "decodedValue", l.Record.Value, l.Schema.Value), cause("key", "decodedKey", l.Record.Key, l.Schema.Key)))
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
