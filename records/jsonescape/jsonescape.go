// Package jsonescape turns the escapes of JSON strings into their characters, for a search. It does not parse the JSON,
// which may be cut off, or be a part of other data.
package jsonescape

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"unicode/utf16"
	"unicode/utf8"
)

// MaxDepth is how often a text is decoded if its strings hold JSON themselves.
const MaxDepth = 8

// shortEscapes has the character for each letter that may follow a backslash.
var shortEscapes = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// unitAt returns the UTF-16 code unit of the escape that b begins with, and the escape's size. The size is 0 if there is none.
func unitAt(b []byte) (unit rune, size int) {
	const long = len(`\u0000`)
	switch {
	case len(b) < 2 || b[0] != '\\':
		return 0, 0
	case shortEscapes[b[1]] != 0:
		return rune(shortEscapes[b[1]]), 2
	case b[1] != 'u' || len(b) < long:
		return 0, 0
	}
	var number [2]byte
	_, err := hex.Decode(number[:], b[2:long])
	if err != nil {
		return 0, 0
	}
	return rune(binary.BigEndian.Uint16(number[:])), long
}

// characterAt is unitAt, but joins a surrogate pair. Half of a pair is no character.
func characterAt(b []byte) (character rune, size int) {
	first, size := unitAt(b)
	if !utf16.IsSurrogate(first) {
		return first, size
	}
	second, more := unitAt(b[size:])
	character = utf16.DecodeRune(first, second)
	if character == utf8.RuneError {
		return 0, 0
	}
	return character, size + more
}

// MayHave reports whether b may have an escape. The backslashes of a text such as C:\new are in no JSON string.
func MayHave(b []byte) bool {
	return bytes.IndexByte(b, '\\') >= 0 && (bytes.IndexByte(b, '"') >= 0 || bytes.Contains(b, []byte(`\u`)))
}

// Append appends b with a character in place of each escape. It reports whether the result may be escaped text again: a
// string that holds JSON has escaped quotes, and a text that was escaped twice still has \u.
func Append(dst, b []byte) (text []byte, isNested bool) {
	for {
		i := bytes.IndexByte(b, '\\')
		if i < 0 {
			return append(dst, b...), isNested
		}
		dst = append(dst, b[:i]...)
		character, size := characterAt(b[i:])
		b = b[i+max(size, 1):]
		if size == 0 {
			dst = append(dst, '\\')
			continue
		}
		leavesEscape := character == '\\' && bytes.HasPrefix(b, []byte("u"))
		isNested = isNested || character == '"' || leavesEscape
		dst = utf8.AppendRune(dst, character)
	}
}

// Text returns b with a character in place of each escape, or nil if it has none.
func Text(b []byte) []byte {
	if !MayHave(b) {
		return nil
	}
	text, _ := Append(make([]byte, 0, len(b)), b)
	return text
}

// Innermost returns b after its nested escapes have been decoded too, or nil if it has none.
func Innermost(b []byte) (text []byte) {
	for depth := 0; depth < MaxDepth && MayHave(b); depth++ {
		var isNested bool
		b, isNested = Append(make([]byte, 0, len(b)), b)
		if depth > 0 {
			text = b
		}
		if !isNested {
			break
		}
	}
	return text
}

// MapBack converts ascending ranges in the result of Append into those of b.
func MapBack(b []byte, ranges [][]int) {
	var stored, decoded int
	for _, ends := range ranges {
		for i, position := range ends {
			for decoded < position {
				character, size := characterAt(b[stored:])
				stored += max(size, 1)
				decoded += utf8.RuneLen(character)
			}
			ends[i] = stored
		}
	}
}
