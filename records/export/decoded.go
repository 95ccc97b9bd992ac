package export

import (
	"encoding/json"

	"kafsck/records/registry"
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
