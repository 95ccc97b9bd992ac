package dumptext

import (
	"encoding/json"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/report/recordtext"
)

// This file prints the records of internal topics as text. Names and values appear in the order of
// Kafka's schemas, wrapped at 100 columns:
//
//	offset 3  2026-11-30T02:11:28.179Z  OffsetCommit group grp-gone, topic clicks, partition 0:
//	  offset 9, leaderEpoch -1, metadata "to be deleted", commitTimestamp 2026-11-30T02:11:28.179Z

const (
	textColumns     = 100
	decodedIndent   = "          "
	maxDecodedLines = 8 // lines for each record, unless Full is set
)

// decoded appends the type and the fields of a record to the line in b, wrapping it as needed.
func (t *dumpText) decoded(b []byte, d *Decoded) []byte {
	column := utf8.RuneCount(b)
	put := func(word string) {
		b = append(b, word...)
		column += visible.Width(word)
	}
	put(visible.Escape(recordtext.Title(d)))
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
	return recordtext.Words(recordtext.Fields(object, func(s string) string { return ValueText.Show([]byte(s), t.limit(recordtext.MaxText)) }))
}
