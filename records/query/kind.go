package query

import (
	"slices"
	"strings"

	"kafsck/internal/lists"
)

// Field is a name that a condition may use.
type Field struct {
	Name string
	Type Type
	// Maybe means that some lines of the kind lack the field. A missing value equals only nil. It is neither less nor
	// greater than anything, contains nothing, and is neither true nor false.
	Maybe bool
	Doc   string // meaning, units and range; "" if the name is enough
	// As is the JSON field for which this one is an abbreviation or another spelling. It is "" if the JSON line uses
	// Name.
	As string

	get func(l *Line) value
	// open reads a field of type Open, converted to the type that it is compared with.
	open func(l *Line, as Type) value
	// inside returns the JSON in which a path such as decoded.group is looked up. Without a path, such a field can
	// only be tested for presence.
	inside func(l *Line) []byte
	// payload marks the key and the value, whose text is in the stored bytes unless a schema decodes them.
	payload bool
	// otherForms has the further texts of a key or value. Each is missing on a line that does not have it.
	otherForms map[textForm]*Field
	// keyed returns the value for a key, as in headers["trace"].
	keyed func(l *Line, key string) value
}

// Kind is a kind of line, defined by the fields that all such lines have.
type Kind struct {
	Name   string // the type and kind fields of the JSON line, such as "batch" or "frame legacy"
	Doc    string
	Fields []Field

	names map[string]int
	fold  bool // names are column headings, matched ignoring spaces and case
}

// field returns the field with a name, or nil if this kind has none.
func (k *Kind) field(name string) *Field {
	if k.fold {
		name = folded(name)
	}
	if i, ok := k.names[name]; ok {
		return &k.Fields[i]
	}
	return nil
}

func folded(name string) string {
	return strings.Map(func(r rune) rune {
		if r == ' ' || r == '_' || r == '-' {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// newKind returns a kind with the fields of all the lists.
func newKind(name, doc string, lists ...[]Field) *Kind {
	k := &Kind{Name: name, Doc: doc, names: map[string]int{}}
	for _, f := range slices.Concat(lists...) {
		if _, twice := k.names[f.Name]; twice {
			panic("query: " + name + " has " + f.Name + " twice")
		}
		k.names[f.Name] = len(k.Fields)
		k.Fields = append(k.Fields, f)
	}
	return k
}

type anyInt interface {
	int | int8 | int16 | int32 | int64
}

// Field constructors.

func num[N anyInt](name, doc string, get func(l *Line) N) Field {
	return Field{Name: name, Type: Number, Doc: doc, get: func(l *Line) value { return number(int64(get(l))) }}
}

func numMaybe[N anyInt](name, doc string, get func(l *Line) (N, bool)) Field {
	return Field{Name: name, Type: Number, Maybe: true, Doc: doc, get: func(l *Line) value {
		n, ok := get(l)
		return value{n: int64(n), ok: ok}
	}}
}

func str(name, doc string, get func(l *Line) string) Field {
	return Field{Name: name, Type: Text, Doc: doc, get: func(l *Line) value { return text(get(l)) }}
}

// strMaybe returns a text field that counts as missing if it is "".
func strMaybe(name, doc string, get func(l *Line) string) Field {
	return Field{Name: name, Type: Text, Maybe: true, Doc: doc, get: func(l *Line) value {
		s := get(l)
		return value{s: s, ok: s != ""}
	}}
}

// bytesMaybe returns a text field that counts as missing if its bytes are nil.
func bytesMaybe(name, doc string, get func(l *Line) []byte) Field {
	return Field{Name: name, Type: Text, Maybe: true, Doc: doc, get: func(l *Line) value {
		b := get(l)
		return value{s: string(b), ok: b != nil}
	}}
}

func boolean(name, doc string, get func(l *Line) bool) Field {
	return Field{Name: name, Type: Bool, Doc: doc, get: func(l *Line) value { return truth(get(l)) }}
}

// when returns two fields for a timestamp: NAME as a time, and NAMEMs as a number.
func when(name, doc string, get func(l *Line) int64) []Field {
	return []Field{
		{Name: name, Type: Time, Maybe: true, Doc: doc, get: func(l *Line) value {
			ms := get(l)
			return value{n: ms, ok: ms >= 0}
		}},
		num(name+"Ms", "the same in milliseconds since 1970; -1 if there is none", get),
	}
}

// alias returns a copy, under another name, of one of the fields.
func alias(name, of string, fields []Field) Field {
	for _, f := range fields {
		if f.Name == of {
			f.Name, f.As, f.Doc = name, of, "the same as "+of
			return f
		}
	}
	panic("query: no field " + of)
}

// renamed marks fields that the JSON line does not have, or not always.
func renamed(as string, f Field) Field {
	f.As = as
	return f
}

// Without returns a copy of the kind without the named fields, for a reader that cannot supply them.
func (k *Kind) Without(names ...string) *Kind {
	return newKind(k.Name, k.Doc, lists.Without(k.Fields, func(f Field) bool { return slices.Contains(names, f.Name) }))
}
