package registry

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// ErrNoSchema is returned for a file that contains no schema.
var ErrNoSchema = errors.New("no schema with an id; want ID.avsc, ID.proto, ID.json or the registry's answer to GET /schemas")

// AddFile adds a schema source file, or a file of saved responses of the registry's REST API. The
// name of a source file begins with the schema id, as in 17.avsc or 17-order.proto. A file without
// an id can only be referred to by other schemas. name must use forward slashes.
func (r *Registry) AddFile(name string, text []byte) error {
	s := &schema{ID: idInName(name), Text: string(text), path: name}
	extension := strings.ToLower(path.Ext(name))
	switch extension {
	case ".avsc":
		s.Format = formatAvro
	case ".proto":
		s.Format = formatProtobuf
	default:
		added, err := r.addAnswers(text, s.ID)
		if added || err != nil && extension == ".json" {
			return err
		}
		if s.ID == nil || extension != ".json" {
			return ErrNoSchema
		}
		s.Format = formatJSON
		if top := new(struct{ Type string }); json.Unmarshal(text, top) == nil && top.Type == "record" {
			s.Format = formatAvro
		}
	}
	if r.files = append(r.files, s); s.ID != nil {
		r.add(s)
	}
	return nil
}

// IsSchemaName reports whether a file's extension is that of a schema, or of saved responses.
func IsSchemaName(name string) bool {
	return slices.Contains([]string{".avsc", ".proto", ".json"}, strings.ToLower(path.Ext(name)))
}

func idInName(name string) *int32 {
	base := path.Base(name)
	id, err := strconv.ParseInt(base[:max(strings.IndexAny(base, ".-_"), 0)], 10, 32)
	if err != nil {
		return nil
	}
	return new(int32(id))
}

// addAnswers adds the schemas in saved REST responses, which are a series of JSON objects or arrays
// of objects. The response to GET /schemas/ids/N does not include the id, so fileID is used for it.
func (r *Registry) addAnswers(text []byte, fileID *int32) (added bool, err error) {
	d := json.NewDecoder(bytes.NewReader(text))
	for {
		var answer json.RawMessage
		if err := d.Decode(&answer); err == io.EOF {
			return added, nil
		} else if err != nil {
			at := int64(len(text))
			if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
				at = min(at, syntax.Offset)
			}
			return added, fmt.Errorf("line %d: invalid JSON: %w", 1+bytes.Count(text[:at], []byte("\n")), err)
		}
		var items []json.RawMessage
		if json.Unmarshal(answer, &items) != nil {
			items = []json.RawMessage{answer}
		}
		for _, item := range items {
			s := new(schema)
			err := json.Unmarshal(item, s)
			if s.ID = cmp.Or(s.ID, fileID); s.ID == nil || s.Text == "" {
				continue
			}
			if added = true; err != nil {
				return added, fmt.Errorf("subject %q: %w", s.Subject, plainTypeError(err))
			}
			r.add(s)
		}
	}
}

// plainTypeError rewords the error for a JSON value of the wrong type, so that it does not mention
// Go types.
func plainTypeError(err error) error {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok {
		return err
	}
	want := map[reflect.Kind]string{reflect.String: "a string", reflect.Slice: "an array", reflect.Struct: "an object"}[e.Type.Kind()]
	field := e.Field[strings.LastIndexByte(e.Field, '.')+1:]
	return fmt.Errorf("field %q: want %s, found %s", field, cmp.Or(want, "an integer"), e.Value)
}
