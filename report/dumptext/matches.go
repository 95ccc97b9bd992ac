package dumptext

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/report/recordtext"
)

// The colours for a match and for the name of a file are those of GNU grep.
const (
	matchColour = "\x1b[1;31m"
	nameColour  = "\x1b[35m"
	markColour  = "\x1b[33m"
	noColour    = "\x1b[m"
)

// MatchText formats a record that a pattern has matched as one line.
type MatchText struct {
	Pattern *regexp.Regexp
	// Finder, if set, takes the place of Pattern.
	Finder interface{ FindAllIndex(b []byte, n int) [][]int }
	Values ValueFormat
	Colour bool
	// Shorten shows only the part of a long text around its first match.
	Shorten bool
}

// Append appends the line of a record. log names its partition, holders says who has it, and remark what is wrong with it.
func (t *MatchText) Append(b []byte, log, holders string, r *DumpRecord, remark string) []byte {
	b = t.appendColoured(b, visible.Escape(log), nameColour)
	b = field(b, "  offset ", r.Offset)
	if r.Legacy == nil {
		b = field(b, "  epoch ", int64(r.Frame.Batch.PartitionLeaderEpoch))
	}
	if holders != "" {
		b = append(append(b, "  "...), visible.Escape(holders)...)
	}
	b = recordtext.AppendTime(append(b, "  "...), r.Timestamp)
	if marks := r.Visibility.Marks(); len(marks) > 0 {
		b = t.appendColoured(append(b, "  "...), "("+strings.Join(marks, ", ")+")", markColour)
	}
	if r.Decoded != nil && r.Why == "" {
		b = t.appendOwn(b, r.Decoded)
	} else {
		b = t.appendPayload(append(b, "  key "...), r.Key, r.Schema.Key, r.Readable.Key)
		b = append(b, "  value "...)
		if r.Secret {
			b = ValueRedacted.append(b, r.Value, 0)
		} else {
			b = t.appendPayload(b, r.Value, r.Schema.Value, r.Readable.Value)
		}
	}
	separator := "  headers "
	for _, h := range r.Headers {
		b = t.appendText(append(b, separator...), []byte(h.Key))
		b = t.appendBytes(append(b, '='), h.Value)
		separator = ", "
	}
	if remark != "" {
		b = append(b, "  ("+visible.Escape(remark)+")"...)
	}
	return append(b, '\n')
}

// appendOwn appends one of Kafka's own records.
func (t *MatchText) appendOwn(b []byte, d *Decoded) []byte {
	if t.Values == ValueRedacted {
		d = Redact(d)
	}
	b = t.appendText(append(b, "  "...), []byte(d.Type))
	if d.Key != nil {
		b = t.appendText(append(b, "  key "...), d.Key)
	}
	if d.Value == nil {
		return append(b, "  value null"...)
	}
	return t.appendText(append(b, "  value "...), d.Value)
}

// appendPayload appends a key or value. It prefers the readable form, except where that would hide the match.
func (t *MatchText) appendPayload(b, stored []byte, schema *registry.Value, form *readable.Form) []byte {
	switch {
	case schema.JSON() != nil && schema.Window != nil:
		return appendLabel(t.appendText(b, schema.JSON()), schema.Window.String())
	case schema.JSON() != nil:
		return t.appendText(b, schema.JSON())
	case form == nil || (t.hasMatch(stored) && !t.hasMatch(form.Or(stored))):
		return t.appendBytes(b, stored)
	}
	return appendLabel(t.appendBytes(b, form.Or(stored)), form.Label)
}

func (t *MatchText) appendBytes(b, stored []byte) []byte {
	format := t.Values
	if format == ValueAuto || format == ValueSchema {
		format = guess(stored)
		if format == ValueHex && t.hasMatch(stored) {
			format = ValueText // Hex would hide the match.
		}
	}
	switch {
	case format == valueBare:
		return t.appendText(b, stored)
	case format == ValueText && stored != nil:
		return t.appendExcerpt(b, stored, `"`, appendInQuotes)
	case t.Shorten:
		return format.append(b, stored, maxShownValue)
	}
	return format.append(b, stored, 0)
}

func (t *MatchText) find(b []byte, n int) [][]int {
	if t.Finder != nil {
		return t.Finder.FindAllIndex(b, n)
	}
	return t.Pattern.FindAllIndex(b, n)
}

func (t *MatchText) hasMatch(b []byte) bool {
	matches := t.find(b, 1)
	return len(matches) > 0 && matches[0][0] < matches[0][1]
}

// appendText escapes a text and marks its matches.
func (t *MatchText) appendText(b, text []byte) []byte {
	return t.appendExcerpt(b, text, "", appendEscaped)
}

// appendExcerpt is appendText with quotes and a way to escape. If it shortens the text, it adds the size.
func (t *MatchText) appendExcerpt(b, stored []byte, quote string, escape func(dst, b []byte) []byte) []byte {
	text := stored
	if finder, ok := t.Finder.(interface{ Reveal([]byte) []byte }); ok {
		text = finder.Reveal(stored) // The line has to show the text that was searched for.
	}
	b = append(b, quote...)
	if !t.Colour && !t.Shorten {
		return appendSizeIfLarge(append(escape(b, text), quote...), stored)
	}
	const maxMarks = 1000
	matches := t.find(text, maxMarks)
	start, end := t.excerpt(text, matches)
	if start > 0 {
		b = append(b, "…"...)
	}
	at := start
	for _, m := range matches {
		if m[0] >= end {
			break
		}
		b = escape(b, text[at:m[0]])
		at = min(m[1], end)
		b = t.appendColoured(b, string(escape(nil, text[m[0]:at])), matchColour)
	}
	b = escape(b, text[at:end])
	if end < len(text) {
		b = append(b, "…"...)
	}
	b = append(b, quote...)
	if end-start < len(text) {
		return appendSize(append(b, ' '), stored)
	}
	return appendSizeIfLarge(b, stored)
}

// largeText is the length from which a reader cannot judge the size of a text that is shown in full.
const largeText = 16 << 10

func appendSizeIfLarge(b, text []byte) []byte {
	if len(text) < largeText {
		return b
	}
	return appendSize(append(b, ' '), text)
}

// excerpt returns the part of a text to show. It includes the start of the first match.
func (t *MatchText) excerpt(text []byte, matches [][]int) (from, to int) {
	if !t.Shorten || len(text) <= maxShownValue {
		return 0, len(text)
	}
	if len(matches) > 0 && matches[0][1] > maxShownValue {
		from = max(min(matches[0][0]-maxShownValue/3, len(text)-maxShownValue), 0)
		for from < matches[0][0] && !utf8.RuneStart(text[from]) {
			from++
		}
	}
	return from, from + len(visible.WholeRunes(text[from:min(from+maxShownValue, len(text))]))
}

// appendColoured appends a text that is escaped already.
func (t *MatchText) appendColoured(b []byte, text, colour string) []byte {
	if !t.Colour || text == "" {
		return append(b, text...)
	}
	return append(append(append(b, colour...), text...), noColour...)
}
