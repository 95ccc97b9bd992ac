package jsonescape

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Filter finds the escapes that could be a part of some texts. Data that have neither such an escape nor one of the texts
// need not be decoded.
type Filter struct {
	bytes       [256]bool // those of the texts
	beyondASCII bool
}

// Add adds a text, with the other cases of its letters if anyCase is set.
func (f *Filter) Add(text string, anyCase bool) {
	for _, c := range []byte(text) {
		f.bytes[c] = true
		f.beyondASCII = f.beyondASCII || c >= utf8.RuneSelf
	}
	if !anyCase {
		return
	}
	for _, r := range text {
		for other := unicode.SimpleFold(r); other != r; other = unicode.SimpleFold(other) {
			f.Add(string(other), false)
		}
	}
}

// Accepts reports whether b has such an escape. It tries every backslash, even one that seems to be escaped: the byte before
// it may be the length of a value, or the JSON may be nested.
func (f *Filter) Accepts(b []byte) bool {
	for {
		i := bytes.IndexByte(b, '\\')
		if i < 0 {
			return false
		}
		unit, size := unitAt(b[i:])
		if size > 0 && (f.has(unit) || mayHideNestedEscape(b[i+1], unit)) {
			return true
		}
		b = b[i+1:]
	}
}

// mayHideNestedEscape reports whether an escape is the long spelling of a character that escapes consist of. No usual library
// writes one.
func mayHideNestedEscape(letter byte, unit rune) bool {
	return letter == 'u' && unit < utf8.RuneSelf && strings.IndexByte(`\unrt0123456789abcdefABCDEF`, byte(unit)) >= 0
}

func (f *Filter) has(unit rune) bool {
	if unit < utf8.RuneSelf {
		return f.bytes[unit]
	}
	if !f.beyondASCII || utf16.IsSurrogate(unit) {
		return f.beyondASCII
	}
	var encoded [utf8.UTFMax]byte
	return slices.ContainsFunc(utf8.AppendRune(encoded[:0], unit), func(c byte) bool { return f.bytes[c] })
}
