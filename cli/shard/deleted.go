package shard

import (
	"reflect"

	"github.com/fxamacker/cbor/v2"

	"kafsck/report/page"
)

// deletedFields are those that the shards of earlier releases have, and that nothing reads. Any other unknown field may
// change the answer, so its shard is refused.
var deletedFields = map[reflect.Type][]string{
	reflect.TypeFor[page.Paths](): {"InFull", "QuickBundles", "WithoutRecords"},
	reflect.TypeFor[page.Scope](): {"Behind", "Removed"},
}

// withoutDeleted returns a stored value of a type without the deleted fields, at any depth. It leaves a value that does not
// fit its type for the decoder to report.
func (d *decoder) withoutDeleted(raw cbor.RawMessage, t reflect.Type) cbor.RawMessage {
	switch t.Kind() {
	case reflect.Pointer:
		return d.withoutDeleted(raw, t.Elem())
	case reflect.Slice, reflect.Array:
		return edit(d, raw, func(items []cbor.RawMessage) {
			for i := range items {
				items[i] = d.withoutDeleted(items[i], t.Elem())
			}
		})
	case reflect.Map:
		return edit(d, raw, func(values map[any]cbor.RawMessage) {
			for key := range values {
				values[key] = d.withoutDeleted(values[key], t.Elem())
			}
		})
	case reflect.Struct:
		return edit(d, raw, func(fields map[string]cbor.RawMessage) {
			dropDeleted(fields, t)
			for name := range fields {
				if field, found := t.FieldByName(name); found {
					fields[name] = d.withoutDeleted(fields[name], field.Type)
				}
			}
		})
	}
	return raw
}

// dropDeleted also covers the embedded types, whose fields are stored among the others.
func dropDeleted(fields map[string]cbor.RawMessage, t reflect.Type) {
	for _, name := range deletedFields[t] {
		delete(fields, name)
	}
	for field := range t.Fields() {
		if field.Anonymous && field.Type.Kind() == reflect.Struct {
			dropDeleted(fields, field.Type)
		}
	}
}

func edit[T any](d *decoder, raw cbor.RawMessage, change func(T)) cbor.RawMessage {
	var parts T
	if d.mode.Unmarshal(raw, &parts) != nil {
		return raw
	}
	change(parts)
	changed, err := cbor.Marshal(parts)
	if err != nil {
		return raw
	}
	return changed
}
