package visible

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// IsText reports whether b looks like text: at most one character in ten is unprintable. A binary number consists mostly of
// unprintable characters. A few bytes may be invalid UTF-8, as in Latin-1 or after a cut, unless b has a control character too.
func IsText(b []byte) bool {
	var n, odd, invalid int
	hasControl := false
	for i := 0; i < len(b); n++ {
		if 0x20 <= b[i] && b[i] < 0x7f {
			i++
			continue
		}
		r, size := utf8.DecodeRune(b[i:])
		switch {
		case !utf8.FullRune(b[i:]):
			invalid++
			size = len(b) - i
		case r == utf8.RuneError && size == 1:
			invalid++
		case !strconv.IsPrint(r) && !strings.ContainsRune("\n\r\t", r):
			odd++
			hasControl = hasControl || (r < ' ' && r != '\x1b')
		}
		if invalid > 0 && hasControl {
			return false
		}
		i += size
	}
	const longBytes = 8 // Many a long or double has only one byte that is not a letter.
	hasFewInvalid := invalid == 0 || (invalid*5 <= len(b) && len(b) != longBytes)
	return odd*10 <= n && hasFewInvalid
}

// WholeRunes returns b without an incomplete UTF-8 character at its end.
func WholeRunes(b []byte) []byte {
	for n := 1; n < utf8.UTFMax && n <= len(b); n++ {
		if utf8.RuneStart(b[len(b)-n]) {
			if !utf8.FullRune(b[len(b)-n:]) {
				return b[:len(b)-n]
			}
			break
		}
	}
	return b
}
