// Package readable finds the text in keys and values that need no schema, but are binary as stored: values that the
// application has compressed, the windowed keys of Kafka Streams, and the records of MirrorMaker 2. It serves people and
// filters. JSON output and exports have the stored bytes.
package readable

import (
	"bytes"
	"cmp"
	"unicode"
	"unicode/utf8"

	"kafsck/records/registry"
)

// Form is the readable form of a key or value. A nil Form means that the stored bytes are all there is.
type Form struct {
	// Label says how the content was stored, or why there is none.
	Label string

	content []byte
	cause   registry.Cause
}

// Record has the forms of a record's key and value.
type Record struct{ Key, Value *Form }

// Of returns the forms of a data record that is not one of Kafka's own. The topic is "" if it is unknown. The result may
// share the record's memory.
func Of(topic string, key, value []byte) Record {
	if r := mirrorMakerRecord(topic, key, value); r.Key != nil {
		return r
	}
	return Record{windowedKey(key), unpacked(value)}
}

// Key is the key of Of, without the work of unpacking the value.
func Key(topic string, key, value []byte) *Form {
	return cmp.Or(mirrorMakerRecord(topic, key, value).Key, windowedKey(key))
}

// Content returns the readable bytes, or nil. If there is a Cause, more may follow them.
func (f *Form) Content() []byte {
	if f == nil {
		return nil
	}
	return f.content
}

// Or returns the content, or the stored bytes if there is none.
func (f *Form) Or(stored []byte) []byte {
	if f.Content() == nil {
		return stored
	}
	return f.content
}

// Cause says why a compressed value was not unpacked to its end, or returns "".
func (f *Form) Cause() registry.Cause {
	if f == nil {
		return ""
	}
	return f.cause
}

// Needs returns the schema, or nil if that could not be applied and the content is text without it.
func (f *Form) Needs(schema *registry.Value) *registry.Value {
	if schema.Failed() && f.Content() != nil && !registry.IsOpaque(f.content) {
		return nil
	}
	return schema
}

// windowedKey recognises a text before a window. A window before 2000 is more likely some other number.
func windowedKey(stored []byte) *Form {
	const year2000Ms = 946_684_800_000
	for key, window := range registry.WindowSplits(stored) {
		if window.StartMs >= year2000Ms && utf8.Valid(key) && !bytes.ContainsFunc(key, unicode.IsControl) {
			return &Form{Label: window.String(), content: key}
		}
	}
	return nil
}
