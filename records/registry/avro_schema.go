package registry

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/lazy"
)

// avroType holds the parts of an Avro schema that decoding needs.
//
// The parser in this file ignores everything else, such as defaults, sort orders and the precision
// of decimals. Registries hold many schemas in which those are invalid, because Avro's Java library
// accepts them, and the records are readable all the same.
type avroType struct {
	kind    string // a type name from the Avro specification, or avroReference
	name    string // the full name of a record, enum or fixed, or of the type that is referred to
	logical string // empty unless the logical type is defined for this kind
	scale   int    // the scale, for a decimal
	size    int    // the size in bytes, for a fixed

	symbols  []string    // the symbols, for an enum
	fields   []avroField // the fields, for a record
	branches []*avroType // the alternatives, for a union
	element  *avroType   // the type of the items of an array or the values of a map

	// unqualified is the name of a reference as it was written. If the enclosing namespace has no
	// type of that name, Avro looks for one without a namespace.
	unqualified string
}

// avroReference is the kind of a type that stands for a named type.
const avroReference = "reference"

type avroField struct {
	name string
	typ  *avroType
}

// avroTypes holds the named types of a schema and of its references, by their full names.
type avroTypes map[string]*avroType

func compileAvro(s *schema, refs []reference, files []*schema) (decoder, error) {
	types := avroTypes{}
	for _, ref := range refs {
		if _, err := types.parseText(ref.target.Text); err != nil {
			return nil, fmt.Errorf("reference %s: %w", ref.Name, err)
		}
	}
	root, err := types.parseText(s.Text)
	if err != nil {
		return nil, err
	}
	if s.path != "" && types.checkReferences(root, map[*avroType]bool{}) != nil {
		// Schema files do not list the schemas that they refer to, so parse every file that has no
		// schema id of its own. An error in one of them matters only if it leaves a type undefined,
		// which is checked below.
		for _, f := range files {
			if f.Format == formatAvro && f.ID == nil {
				_, _ = types.parseText(f.Text)
			}
		}
	}
	if err := types.checkReferences(root, map[*avroType]bool{}); err != nil {
		return nil, err
	}
	root = types.resolve(root)
	return func(out *output, payload []byte) (string, error) {
		return root.name, decodeAvro(out, payload, root, types)
	}, nil
}

// resolve returns the definition that a reference stands for, or nil if there is none. It returns
// any other type unchanged.
func (types avroTypes) resolve(t *avroType) *avroType {
	if t.kind != avroReference {
		return t
	}
	return cmp.Or(types[t.name], types[t.unqualified])
}

// checkReferences returns an error if t uses a type that is not defined, directly or indirectly.
func (types avroTypes) checkReferences(t *avroType, seen map[*avroType]bool) error {
	defined := types.resolve(t)
	if defined == nil {
		return fmt.Errorf("the type %s is not defined", t.name)
	}
	if seen[defined] {
		return nil
	}
	seen[defined] = true
	children := slices.Clone(defined.branches)
	for _, f := range defined.fields {
		children = append(children, f.typ)
	}
	if defined.element != nil {
		children = append(children, defined.element)
	}
	for _, child := range children {
		if err := types.checkReferences(child, seen); err != nil {
			return err
		}
	}
	return nil
}

// stringOrComment finds the comments that Avro's Java library allows in a schema. It also matches
// strings, so that "http://…" is not taken for a comment.
var stringOrComment = lazy.Regexp(`("(?:[^"\\]|\\.)*")|//[^\n]*|/\*(?s:.*?)\*/`)

// parseText adds the named types that a schema defines, and returns its top-level type.
func (types avroTypes) parseText(text string) (*avroType, error) {
	var tree any
	if json.Unmarshal([]byte(text), &tree) != nil {
		if err := json.Unmarshal([]byte(stringOrComment().ReplaceAllString(text, "$1")), &tree); err != nil {
			return nil, err
		}
	}
	return types.parse(tree, "")
}

// parse converts a JSON value. For the definition of a named type it returns a reference, so that
// two definitions compare equal whether they define a nested type or only refer to it.
func (types avroTypes) parse(tree any, namespace string) (*avroType, error) {
	switch tree := tree.(type) {
	case string:
		switch tree {
		case "null", "boolean", "int", "long", "float", "double", "string", "bytes":
			return &avroType{kind: tree}, nil
		}
		return &avroType{kind: avroReference, name: fullName(namespace, tree), unqualified: tree}, nil
	case []any:
		union := &avroType{kind: "union"}
		for _, branch := range tree {
			t, err := types.parse(branch, namespace)
			if err != nil {
				return nil, err
			}
			union.branches = append(union.branches, t)
		}
		return union, nil
	case map[string]any:
		return types.parseObject(tree, namespace)
	}
	return nil, errors.New("a type is missing, or is not a name, an object or a list")
}

func (types avroTypes) parseObject(object map[string]any, namespace string) (t *avroType, err error) {
	switch kind, _ := object["type"].(string); kind {
	case "record", "error", "enum", "fixed":
		return types.define(kind, object, namespace)
	case "array":
		t = &avroType{kind: kind}
		t.element, err = types.parse(object["items"], namespace)
	case "map":
		t = &avroType{kind: kind}
		t.element, err = types.parse(object["values"], namespace)
	default:
		if t, err = types.parse(object["type"], namespace); err == nil {
			t.setLogicalType(object)
		}
	}
	return t, err
}

// define adds a named type and returns a reference to it.
func (types avroTypes) define(kind string, object map[string]any, namespace string) (*avroType, error) {
	name, _ := object["name"].(string)
	if name == "" {
		return nil, fmt.Errorf("a type of the kind %s has no name", kind)
	}
	if own, given := object["namespace"].(string); given {
		namespace = own
	}
	t := &avroType{kind: kind, name: fullName(namespace, name)}
	if err := types.parseMembers(t, object); err != nil {
		return nil, fmt.Errorf("%s: %w", t.name, err)
	}
	// Referenced schemas often each contain their own copy of a shared type.
	if earlier := types[t.name]; earlier == nil {
		types[t.name] = t
	} else if !reflect.DeepEqual(types.normalized(earlier), types.normalized(t)) {
		return nil, fmt.Errorf("the type %s has two different definitions", t.name)
	}
	return &avroType{kind: avroReference, name: t.name, unqualified: t.name}, nil
}

// normalized returns a copy of t in which references to the same type are equal, however they
// were spelled.
func (types avroTypes) normalized(t *avroType) *avroType {
	if t == nil {
		return nil
	}
	if t.kind == avroReference {
		return &avroType{kind: avroReference, name: cmp.Or(types.resolve(t), t).name}
	}
	c := *t
	c.element, c.fields, c.branches = types.normalized(t.element), nil, nil
	for _, f := range t.fields {
		c.fields = append(c.fields, avroField{f.name, types.normalized(f.typ)})
	}
	for _, branch := range t.branches {
		c.branches = append(c.branches, types.normalized(branch))
	}
	return &c
}

// parseMembers reads the size of a fixed, the symbols of an enum or the fields of a record.
func (types avroTypes) parseMembers(t *avroType, object map[string]any) error {
	if t.kind == "fixed" {
		var ok bool
		if t.size, ok = integerOf(object["size"]); !ok || t.size < 0 {
			return errors.New("its size is missing or invalid")
		}
		t.setLogicalType(object)
		return nil
	}
	key := "fields"
	if t.kind == "enum" {
		key = "symbols"
	}
	members, ok := object[key].([]any)
	if !ok {
		return fmt.Errorf("its list of %s is missing", key)
	}
	namespace := t.name[:max(strings.LastIndexByte(t.name, '.'), 0)]
	for _, member := range members {
		if t.kind == "enum" {
			t.symbols = append(t.symbols, fmt.Sprint(member))
			continue
		}
		field, _ := member.(map[string]any)
		name, ok := field["name"].(string)
		if !ok {
			return errors.New("a field has no name")
		}
		fieldType, err := types.parse(field["type"], namespace)
		if err != nil {
			return fmt.Errorf("field %s: %w", name, err)
		}
		t.fields = append(t.fields, avroField{name, fieldType})
	}
	return nil
}

// logicalTypes lists, for each kind, the logical types that change how kafsck shows a value.
var logicalTypes = map[string][]string{
	"int": {"date", "time-millis"},
	"long": {
		"time-micros", "timestamp-millis", "timestamp-micros", "timestamp-nanos",
		"local-timestamp-millis", "local-timestamp-micros", "local-timestamp-nanos",
	},
	"bytes": {"decimal", "big-decimal"},
	"fixed": {"decimal", "uuid"},
}

// setLogicalType ignores a logical type that cannot be applied, as the specification requires.
// A decimal needs only its scale. Kafka Connect writes real numbers with a scale that exceeds the
// precision, so the precision is not checked.
func (t *avroType) setLogicalType(object map[string]any) {
	logical, _ := object["logicalType"].(string)
	if !slices.Contains(logicalTypes[t.kind], logical) {
		return
	}
	if logical == "decimal" && object["scale"] != nil {
		scale, ok := integerOf(object["scale"])
		if !ok || max(scale, -scale) > maxDecimal {
			return
		}
		t.scale = scale
	}
	t.logical = logical
}

// integerOf reads a JSON number that has no fraction. The number may be in quotes.
func integerOf(v any) (int, bool) {
	text, _ := v.(string)
	if f, isNumber := v.(float64); isNumber {
		text = strconv.FormatFloat(f, 'f', -1, 64)
	}
	n, err := strconv.ParseInt(text, 10, 32)
	return int(n), err == nil
}

// fullName qualifies a name. A leading dot stands for the empty namespace.
func fullName(namespace, name string) string {
	if namespace == "" || strings.Contains(name, ".") {
		return strings.TrimPrefix(name, ".")
	}
	return namespace + "." + name
}
