package indexrows

import (
	"fmt"
	"reflect"
	"strings"
)

// Type says how to read a field.
type Type uint8

// The types of fields. Field.Number reads both Number and Time.
const (
	Number Type = iota
	Time        // milliseconds since 1970
	Text
	Bool
)

// Field describes one field of a struct in lines.go. Its methods take a pointer to such a struct.
type Field struct {
	Name     string // the field's name in JSON and in --where
	Doc      string
	Heading  string // its column heading in dump's text output; empty if it has no column
	Type     Type
	Optional bool // some rows have no value

	index []int // for reflect.Value.FieldByIndex
}

// Fields lists the fields of the struct that Row.Line returns for this kind of file.
func (k Kind) Fields() []Field {
	switch k {
	case OffsetIndex:
		return FieldsOf[OffsetLine]()
	case TimeIndex:
		return FieldsOf[TimeLine]()
	case TxnIndex:
		return FieldsOf[AbortedLine]()
	}
	return FieldsOf[ProducerLine]()
}

// FieldsOf lists the fields of a struct in lines.go, in their order in JSON.
func FieldsOf[Line any]() []Field {
	var list []Field
	declared := reflect.VisibleFields(reflect.TypeFor[Line]())
	for i, d := range declared {
		if d.Anonymous {
			continue
		}
		name, options, _ := strings.Cut(d.Tag.Get("json"), ",")
		f := Field{Name: name, Doc: d.Tag.Get("doc"), Heading: d.Tag.Get("column"), index: d.Index}
		t := d.Type
		if t.Kind() == reflect.Pointer {
			t, f.Optional = t.Elem(), true
		}
		switch {
		case t == reflect.TypeFor[Timestamp]():
			// Read the numeric field that follows it, which also holds the times that RFC 3339
			// cannot express.
			f.Type, f.index = Time, declared[i+1].Index
		case t.Kind() == reflect.Bool:
			f.Type = Bool
		case t.Kind() == reflect.String, t.Kind() == reflect.Struct:
			f.Type, f.Optional = Text, f.Optional || options == "omitempty"
		}
		list = append(list, f)
	}
	return list
}

// value returns the invalid reflect.Value if the field is a nil pointer.
func (f *Field) value(line any) reflect.Value {
	return reflect.Indirect(reflect.ValueOf(line).Elem().FieldByIndex(f.index))
}

// Number returns a number or a time, and whether the row has one. It returns -1 for an absent
// number. A negative time is returned as it is, and counts as absent.
func (f *Field) Number(line any) (n int64, present bool) {
	v := f.value(line)
	if !v.IsValid() {
		return -1, false
	}
	return v.Int(), f.Type != Time || v.Int() >= 0
}

// Text returns the value of a text field, or "" if the row has none.
func (f *Field) Text(line any) string {
	switch v := f.value(line); v.Kind() {
	case reflect.String:
		return v.String()
	case reflect.Struct:
		return v.Addr().Interface().(fmt.Stringer).String()
	}
	return ""
}

// Bool returns the value of a boolean field.
func (f *Field) Bool(line any) bool { return f.value(line).Bool() }
