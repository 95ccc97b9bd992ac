// Package recordtext formats what Kafka itself writes: the records of its own topics and of the metadata log, control
// records and the flags of a batch. kafsck dump and the browser both use it, so they show the same text.
package recordtext

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"

	"kafsck/format/internaltopic"
	"kafsck/internal/words"
)

// Title returns the type of a record, and the state that it sets, if any.
func Title(d *internaltopic.Decoded) string {
	title := d.Type
	if title == "" {
		title = "unknown type" + words.If(d.TypeID < 0, "", " "+strconv.FormatInt(d.TypeID, 10))
	}
	return title + words.Prefixed(" ", d.State)
}

// Field is one field of a key or a value, in the order of Kafka's schema.
type Field struct {
	Name string
	// Value holds the text in one or more pieces. A line may break between two pieces.
	Value []string
}

// Fields returns the fields of a JSON object. quote formats the strings that are not simple names.
func Fields(object json.RawMessage, quote func(string) string) (fields []Field) {
	in := json.NewDecoder(bytes.NewReader(object))
	in.UseNumber()
	if tok, err := in.Token(); err != nil || tok != json.Delim('{') {
		return nil
	}
	for in.More() {
		tok, _ := in.Token()
		name, isName := tok.(string)
		if !isName {
			break
		}
		w := wordReader{in: in, quote: quote}
		w.add("", true)
		w.value(name)
		fields = append(fields, Field{name, w.words})
	}
	return fields
}

// Words formats fields as "name value, name value". It returns the text in pieces, and a line may break between two
// pieces.
func Words(fields []Field) (list []string) {
	for i, f := range fields {
		if i > 0 {
			list[len(list)-1] += ","
		}
		list = append(append(list, f.Name+" "+f.Value[0]), f.Value[1:]...)
	}
	return list
}

// wordReader converts JSON tokens to words, between which a line may break.
type wordReader struct {
	in    *json.Decoder
	quote func(string) string
	words []string
}

// add starts a new word with s if begin is set, and otherwise appends s to the last word.
func (w *wordReader) add(s string, begin bool) {
	if begin {
		w.words = append(w.words, s)
		return
	}
	w.words[len(w.words)-1] += s
}

// object reads the rest of an object whose opening brace has been read.
func (w *wordReader) object() {
	for first := true; ; first = false {
		tok, err := w.in.Token()
		name, isName := tok.(string)
		if err != nil || !isName {
			return // the closing brace
		}
		if !first {
			w.add(",", false)
		}
		// The first field stays attached to its opening brace.
		w.add(name+" ", !first)
		w.value(name)
	}
}

func (w *wordReader) value(name string) {
	tok, err := w.in.Token()
	if err != nil {
		if !errors.Is(err, io.EOF) {
			w.add("?", false)
		}
		return
	}
	switch v := tok.(type) {
	case json.Delim:
		if v == '{' {
			w.add("{", false)
			w.object()
			w.add("}", false)
			return
		}
		w.add("[", false)
		for first := true; w.in.More(); first = false {
			if !first {
				w.add(",", false)
				w.words = append(w.words, "")
			}
			w.value(name)
		}
		_, _ = w.in.Token() // the closing bracket
		w.add("]", false)
	case string:
		w.add(w.text(v), false)
	case json.Number:
		w.add(numberWord(name, v), false)
	case bool:
		w.add(strconv.FormatBool(v), false)
	default:
		w.add("null", false)
	}
}

// numberWord formats a number. It shows a time if the field's name ends in "timestamp" or
// "timestampMs", which is Kafka's convention.
func numberWord(name string, n json.Number) string {
	if strings.HasSuffix(name, "imestamp") || strings.HasSuffix(name, "imestampMs") {
		if ms, err := n.Int64(); err == nil && ms > 0 {
			return Time(ms)
		}
	}
	return n.String()
}

// text returns a simple name as it is, and any other string in quotes.
func (w *wordReader) text(s string) string {
	if s != "" && s != "null" && len(s) <= MaxText && strings.Trim(s, nameBytes) == "" {
		return s
	}
	return w.quote(s)
}

// MaxText is how many bytes of a string a short form shows.
const MaxText = 100

const nameBytes = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
