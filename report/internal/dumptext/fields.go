package dumptext

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"kafsck/internal/base/visible"
)

// This file prints the records of internal topics as text. Names and values appear in the order of
// Kafka's schemas, wrapped at 100 columns:
//
//	offset 3  2026-11-30T02:11:28.179Z  OffsetCommit group grp-gone, topic clicks, partition 0:
//	  offset 9, leaderEpoch -1, metadata "to be deleted", commitTimestamp 2026-11-30T02:11:28.179Z

const (
	textColumns     = 100
	decodedIndent   = "          "
	maxDecodedLines = 8   // lines for each record, unless Full is set
	maxDecodedText  = 100 // bytes for each string, unless Full is set
)

// decoded appends the type and the fields of a record to the line in b, wrapping it as needed.
func (t *dumpText) decoded(b []byte, d *Decoded) []byte {
	column := utf8.RuneCount(b)
	put := func(word string) {
		b = append(b, word...)
		column += visible.Width(word)
	}
	switch {
	case d.Type == "" && d.TypeID < 0:
		put("unknown type")
	case d.Type == "":
		put("unknown type " + strconv.FormatInt(d.TypeID, 10))
	default:
		put(visible.Escape(d.Type))
	}
	if d.State != "" {
		put(" " + d.State)
	}
	lines := 1
	flow := func(parts []string) {
		if lines > maxDecodedLines && !t.opt.Full {
			return
		}
		for _, w := range parts {
			if column+1+visible.Width(w) > textColumns && column > len(decodedIndent) {
				if lines++; lines > maxDecodedLines && !t.opt.Full {
					return
				}
				b = append(b, "\n"+decodedIndent...)
				column = len(decodedIndent)
			} else {
				put(" ")
			}
			put(w)
		}
	}
	key, value := t.words(d.Key), t.words(d.Value)
	if n := len(key); n > 0 && len(value) > 0 {
		key[n-1] += ":"
	}
	flow(key)
	if d.Tombstone {
		flow([]string{"(deleted)"})
	}
	flow(value)
	if lines > maxDecodedLines && !t.opt.Full {
		b = append(b, "\n"+decodedIndent+"… (--full shows all)"...)
	}
	return b
}

// words splits a JSON object into the pieces between which a line may break.
func (t *dumpText) words(object json.RawMessage) []string {
	if len(object) == 0 {
		return nil
	}
	in := json.NewDecoder(bytes.NewReader(object))
	in.UseNumber()
	w := wordReader{in: in, max: t.limit(maxDecodedText)}
	if tok, err := in.Token(); err != nil || tok != json.Delim('{') {
		return nil
	}
	w.object()
	return w.words
}

// wordReader converts JSON tokens to words, between which a line may break.
type wordReader struct {
	in    *json.Decoder
	max   int
	words []string
}

// add starts a new word with s if begin is set, and otherwise appends s to the last word.
func (w *wordReader) add(s string, begin bool) {
	if begin || len(w.words) == 0 {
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
		w.add(name+" ", !first || len(w.words) == 0)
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
			return dumpTime(ms)
		}
	}
	return n.String()
}

// text returns a simple identifier as it is, and any other string in quotes.
func (w *wordReader) text(s string) string {
	if s != "" && s != "null" && len(s) <= maxDecodedText && strings.Trim(s, nameBytes) == "" {
		return s
	}
	return ValueText.Show([]byte(s), w.max)
}

const nameBytes = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
