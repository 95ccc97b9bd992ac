package visible

import (
	"encoding/hex"
	"strconv"
	"strings"
	"unicode/utf8"

	"kafsck/internal/lazy"
)

var quoteEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// EscapeQuoted is Escape for text between double quotes. It also escapes quotes and backslashes, so it is reversible.
func EscapeQuoted(s string) string { return Escape(quoteEscaper.Replace(s)) }

// Quote returns a key or a value in double quotes, in a form that a search accepts.
func Quote(s string) string { return `"` + EscapeQuoted(s) + `"` }

// IsAmbiguous reports whether the result of Escape would have backslashes of both kinds, those of the text and those of
// escapes. A search could not tell them apart, so such a text has to be shown with Quote.
func IsAmbiguous(s string) bool { return strings.Contains(s, `\`) && !isPlain(s) }

// Unescape returns what a text with escapes stands for, or nil if one of them is invalid. From \x80 on, an escape may
// mean a byte or a character. There are then two results, the first with the bytes and the second with the characters.
func Unescape(s string) []string {
	var asBytes, asCharacters []byte
	for {
		before, _, found := strings.Cut(s, `\`)
		asBytes = append(asBytes, before...)
		asCharacters = append(asCharacters, before...)
		if !found {
			break
		}
		s = s[len(before):]
		quote := byte('"')
		if strings.HasPrefix(s, `\'`) {
			quote = '\''
		}
		r, isCharacter, rest, err := strconv.UnquoteChar(s, quote)
		if err != nil {
			return nil
		}
		s = rest
		asCharacters = utf8.AppendRune(asCharacters, r)
		if isCharacter {
			asBytes = utf8.AppendRune(asBytes, r)
		} else {
			asBytes = append(asBytes, byte(r))
		}
	}
	if len(asBytes) == len(asCharacters) {
		return []string{string(asBytes)}
	}
	return []string{string(asBytes), string(asCharacters)}
}

var quoted = lazy.Regexp(`^"((?:[^"\\]|\\.)*)"$`)

// Unquote reverses Quote, with the results of Unescape. It returns nil for any other text.
func Unquote(s string) []string {
	if !strings.HasPrefix(s, `"`) || !quoted().MatchString(s) {
		return nil
	}
	return Unescape(s[1 : len(s)-1])
}

// HexSyntax matches binary data as it is printed in full: 0x and the digits, which its size may follow.
const HexSyntax = `0x[0-9a-fA-F]*(?: \([\d,]+ bytes?\))?`

var printedHex = lazy.Regexp(`^` + HexSyntax + `$`)

// ParseHex returns the bytes of a text that has the HexSyntax.
func ParseHex(s string) (data string, ok bool) {
	if !strings.HasPrefix(s, "0x") || s == "0x" || !printedHex().MatchString(s) {
		return "", false
	}
	digits, _, _ := strings.Cut(s[len("0x"):], " ")
	b, err := hex.DecodeString(digits)
	return string(b), err == nil
}
