package registry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// protoWriter writes messages as JSON. Unlike protojson it bounds its output, keeps fields that
// the schema lacks, and accepts an Any of an unknown type.
type protoWriter struct {
	out    *output
	types  *dynamicpb.Types
	parsed int // bytes parsed so far; the bytes of an Any count again at each level
}

func decodeProtobuf(out *output, payload []byte, file protoreflect.FileDescriptor, types *dynamicpb.Types) (string, error) {
	r := wire.New(payload)
	message, err := readMessageIndexes(r, file)
	if err != nil {
		return "", err
	}
	w := protoWriter{out: out, types: types}
	return string(message.FullName()), w.decode(message, r.Bytes(r.Remaining()), 0)
}

// readMessageIndexes reads the list of indexes at the start of a payload, and returns the message
// type of the file that they select. An empty list selects the first message.
func readMessageIndexes(r *wire.Reader, file protoreflect.FileDescriptor) (message protoreflect.MessageDescriptor, err error) {
	messages, count := file.Messages(), r.Varint()
	for range max(count, 1) {
		i := 0
		if count != 0 {
			i = int(r.Varint())
		}
		if r.Err() != nil || count < 0 || i < 0 || i >= messages.Len() {
			return nil, errors.New("its message index is not in the schema")
		}
		message = messages.Get(i)
		messages = message.Messages()
	}
	return message, nil
}

func (w *protoWriter) decode(d protoreflect.MessageDescriptor, b []byte, depth int) error {
	if w.parsed += len(b); w.parsed > maxOutput {
		return errTooLarge
	}
	m := dynamicpb.NewMessage(d)
	options := proto.UnmarshalOptions{AllowPartial: true, RecursionLimit: maxDepth, Resolver: w.types}
	if err := options.Unmarshal(b, m); err != nil {
		// Remove the library's "proto:" prefix. The kind of space after it varies from build to
		// build, so trim that separately.
		return errors.New(strings.TrimSpace(strings.TrimPrefix(err.Error(), "proto:")))
	}
	return w.message(m, depth)
}

func (w *protoWriter) message(m protoreflect.Message, depth int) error {
	if done, err := w.wellKnown(m, depth); done {
		return err
	}
	out := w.out
	out.WriteByte('{')
	for _, f := range shownFields(m) {
		out.field(f.TextName())
		if err := w.field(f, m.Get(f), depth+1); err != nil {
			return err
		}
	}
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		out.field("@unknown")
		out.scalar([]byte(unknown))
	}
	return out.WriteByte('}')
}

// shownFields returns the fields of m to write. It includes fields with zero values that are not on
// the wire, so that a filter can match them.
func shownFields(m protoreflect.Message) (list []protoreflect.FieldDescriptor) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		if f := fields.Get(i); m.Has(f) || !f.HasPresence() {
			list = append(list, f)
		}
	}
	declared := len(list)
	for f := range m.Range {
		if f.IsExtension() {
			list = append(list, f)
		}
	}
	lists.SortBy(list[declared:], protoreflect.FieldDescriptor.Number)
	return list
}

// wellKnown writes the types that have a readable form of their own.
func (w *protoWriter) wellKnown(m protoreflect.Message, depth int) (done bool, err error) {
	d := m.Descriptor()
	get := func(n protoreflect.FieldNumber) protoreflect.Value { return m.Get(d.Fields().ByNumber(n)) }
	out := w.out
	switch d.ParentFile().Path() {
	case "confluent/type/decimal.proto":
		return true, out.decimal(get(1).Bytes(), int(get(3).Int()))
	case "google/protobuf/wrappers.proto":
		return true, w.value(d.Fields().Get(0), get(1), depth)
	case "google/protobuf/any.proto":
		if inner, err := w.types.FindMessageByURL(get(1).String()); err == nil && depth < maxDepth {
			out.WriteString(`{"type_url":`)
			out.scalar(get(1).String())
			out.field("value")
			return true, cmp.Or(w.decode(inner.Descriptor(), get(2).Bytes(), depth+1), out.WriteByte('}'))
		}
	case "google/protobuf/timestamp.proto", "google/protobuf/duration.proto", "google/protobuf/struct.proto":
		if b, err := protojson.Marshal(m.Interface()); err == nil {
			return true, json.Compact(&out.Buffer, b)
		}
	}
	return false, nil
}

func (w *protoWriter) field(f protoreflect.FieldDescriptor, v protoreflect.Value, depth int) error {
	out := w.out
	switch {
	case f.IsList():
		out.WriteByte('[')
		for i := range v.List().Len() {
			out.next()
			if err := w.value(f, v.List().Get(i), depth); err != nil {
				return err
			}
		}
		return out.WriteByte(']')
	case f.IsMap():
		var keys []protoreflect.MapKey
		for key := range v.Map().Range {
			keys = append(keys, key)
		}
		lists.SortBy(keys, protoreflect.MapKey.String)
		out.WriteByte('{')
		for _, key := range keys {
			out.field(key.String())
			if err := w.value(f.MapValue(), v.Map().Get(key), depth); err != nil {
				return err
			}
		}
		return out.WriteByte('}')
	}
	return w.value(f, v, depth)
}

func (w *protoWriter) value(f protoreflect.FieldDescriptor, v protoreflect.Value, depth int) error {
	out := w.out
	if err := out.check(depth); err != nil {
		return fmt.Errorf("field %s: %w", f.Name(), err)
	}
	switch {
	case f.Message() != nil:
		return w.message(v.Message(), depth)
	case f.Enum() != nil && f.Enum().Values().ByNumber(v.Enum()) != nil:
		out.scalar(f.Enum().Values().ByNumber(v.Enum()).Name())
	case f.Kind() == protoreflect.BytesKind && len(v.Bytes()) == 0:
		out.scalar("")
	default:
		out.scalar(v.Interface())
	}
	return nil
}
