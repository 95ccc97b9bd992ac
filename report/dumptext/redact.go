package dumptext

import (
	"bytes"
	"encoding/json"
	"fmt"

	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// privateFields lists the fields to redact, by kind of log. They hold application data: the
// metadata of a committed offset, and what the members of a group send each other.
var privateFields = map[string]map[string]bool{
	"consumer-offsets": {"metadata": true, "userData": true, "subscription": true, "assignment": true},
}

// privateMetadataFields lists the fields to redact in the metadata log, by record type. They hold
// user names and configuration values.
var privateMetadataFields = map[string]map[string]bool{
	"USER_SCRAM_CREDENTIAL_RECORD":        {"name": true},
	"REMOVE_USER_SCRAM_CREDENTIAL_RECORD": {"name": true},
	"DELEGATION_TOKEN_RECORD":             {"owner": true, "requester": true, "renewers": true},
	"ACCESS_CONTROL_ENTRY_RECORD":         {"principal": true},
	"CLIENT_QUOTA_RECORD":                 {"entityName": true},
	"CONFIG_RECORD":                       {"value": true},
}

// Redact returns a copy of d in which application and user data are replaced by their size and
// hash. Kafka's own ids and names are kept.
func Redact(d *Decoded) *Decoded {
	if d == nil || len(d.Value) == 0 {
		return d
	}
	names := privateFields[d.Kind]
	if d.Kind == "metadata-log" {
		names = privateMetadataFields[d.Type]
	}
	if names == nil {
		return d
	}
	r := *d
	r.Value = redactFields(d.Value, names)
	return &r
}

// RedactMetadata does the same as Redact for a metadata record in kafka-dump-log's JSON form.
func RedactMetadata(kind string, in json.RawMessage) json.RawMessage {
	if names := privateMetadataFields[kind]; names != nil {
		return redactFields(in, names)
	}
	return in
}

// redactFields replaces the strings in the named fields, including strings in lists. It keeps the
// order of the fields, and panics on invalid JSON.
func redactFields(in json.RawMessage, names map[string]bool) json.RawMessage {
	dec := json.NewDecoder(bytes.NewReader(in))
	dec.UseNumber()
	var out []byte
	type level struct {
		object       bool // the level is an object, not an array
		expectsValue bool // the next token is a field's value, not its name
		hasItems     bool // a comma must precede the next item
		hide         bool // the next value belongs to a field that is redacted
	}
	levels := []level{{}}
	for dec.More() || len(levels) > 1 {
		tok, err := dec.Token()
		if err != nil {
			panic(fmt.Sprintf("report: a decoded record is not valid JSON: %v", err))
		}
		top := lists.LastOrNil(levels)
		if delim, ok := tok.(json.Delim); ok && (delim == '}' || delim == ']') {
			out = append(out, byte(delim))
			levels = levels[:len(levels)-1]
			continue
		}
		switch {
		case top.object && top.expectsValue:
			out = append(out, ':')
		case top.hasItems:
			out = append(out, ',')
		}
		top.hasItems = true
		name := top.object && !top.expectsValue
		if top.object {
			top.expectsValue = !top.expectsValue
		}
		if delim, ok := tok.(json.Delim); ok {
			out = append(out, byte(delim))
			levels = append(levels, level{object: delim == '{', hide: delim == '[' && top.hide})
			continue
		}
		text, isText := tok.(string)
		if isText && !name && top.hide && text != "" && text != "(redacted)" {
			tok = fmt.Sprintf("(%s, sha256 %s)", words.ExactBytes(len(text)), Sha256Hex([]byte(text)))
		}
		if name {
			top.hide = names[text]
		}
		b, err := json.Marshal(tok)
		if err != nil {
			panic(fmt.Sprintf("report: %v", err))
		}
		out = append(out, b...)
	}
	return out
}
