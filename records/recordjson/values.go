package recordjson

import (
	"encoding/base64"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// appendBytes appends v as a base64 string, or null if v is nil.
func appendBytes(b, v []byte) []byte {
	if v == nil {
		return append(b, "null"...)
	}
	return append(base64.StdEncoding.AppendEncode(append(b, '"'), v), '"')
}

// bigNumber is the limit beyond which a JSON reader that uses floating point may round an integer. Larger numbers are
// also written as strings, in a second field.
const bigNumber = 1 << 53

// AppendNumber appends a comma and a member with a number.
func AppendNumber(b []byte, name string, n int64) []byte {
	b = append(append(append(b, ',', '"'), name...), '"', ':')
	b = strconv.AppendInt(b, n, 10)
	if n > bigNumber || n < -bigNumber {
		b = append(append(append(b, ',', '"'), name...), `Text":"`...)
		b = append(strconv.AppendInt(b, n, 10), '"')
	}
	return b
}

// AppendString appends s as a JSON string. Characters that a terminal might interpret or hide are written as \u
// escapes. Bytes that are not UTF-8 become U+FFFD.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	for i := 0; i < len(s); {
		if c := s[i]; isPlain(c) {
			b = append(b, c)
			i++
			continue
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == utf8.RuneError && size <= 1:
			b = append(b, `\ufffd`...)
		case strconv.IsPrint(r):
			b = append(b, s[i:i+size]...)
		default:
			b = appendEscape(b, r)
		}
		i += size
	}
	return append(b, '"')
}

// isPlain reports whether a byte stands for itself in a string.
func isPlain(c byte) bool { return ' ' <= c && c <= '~' && c != '"' && c != '\\' }

// appendEscape appends r as a \u escape, or as two if it needs a surrogate pair.
func appendEscape(b []byte, r rune) []byte {
	if r >= 0x10000 {
		high, low := utf16.EncodeRune(r)
		return appendEscape(appendEscape(b, high), low)
	}
	const digits = "0123456789abcdef"
	return append(b, '\\', 'u', digits[r>>12&15], digits[r>>8&15], digits[r>>4&15], digits[r&15])
}

// Printable returns compact JSON with the characters that a terminal might interpret or hide written as escapes. Those
// can occur only inside a string, where an escape is equivalent.
func Printable(document []byte) []byte {
	if !slices.ContainsFunc(document, func(c byte) bool { return c < ' ' || c > '~' }) {
		return document
	}
	b := make([]byte, 0, len(document)+16)
	for _, r := range string(document) {
		if strconv.IsPrint(r) {
			b = utf8.AppendRune(b, r)
		} else {
			b = appendEscape(b, r)
		}
	}
	return b
}
