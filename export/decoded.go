package export

import (
	"encoding/json"
	"strconv"

	"kafsck/internal/formats/registry"
)

// decodedColumns returns the schema and the content of a key or value as JSON, nil if absent.
func decodedColumns(v *registry.Value) (schema, content *string) {
	if v == nil {
		return nil, nil
	}
	b, _ := json.Marshal(v) // cannot fail: the value has only numbers and strings
	if !v.Failed() {
		content = new(string(v.JSON()))
	}
	return new(string(b)), content
}

func appendDecoded(b []byte, schemaName, contentName string, v *registry.Value) []byte {
	schema, content := decodedColumns(v)
	return appendDocument(appendDocument(b, schemaName, schema), contentName, content)
}

// appendDocument appends a member whose value is compact JSON, escaped like appendString.
func appendDocument(b []byte, name string, document *string) []byte {
	if document == nil {
		return b
	}
	return appendPrintable(append(appendString(append(b, ','), name), ':'), *document)
}

// appendPrintable appends JSON with every character that is not printable written as an escape.
func appendPrintable(b []byte, document string) []byte {
	for _, r := range document {
		if strconv.IsPrint(r) {
			b = append(b, string(r)...)
		} else {
			b = appendEscape(b, r)
		}
	}
	return b
}
