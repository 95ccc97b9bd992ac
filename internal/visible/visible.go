// Package visible makes untrusted text safe to display and to paste. Names, keys and values come
// from disks, and must not be able to control a terminal or be interpreted by a shell.
//
// It imports no other package of kafsck, and is used by all that print for people (cli, report,
// tui).
package visible

import (
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Escape makes text safe for a terminal. Control characters, invalid UTF-8 and invisible characters
// (bidi marks, zero-width and format characters, unusual spaces, line separators) become \n, \x1b,
// \u202e and the like. Backslashes are not escaped, so the result is readable but not reversible;
// --json gives the exact text.
func Escape(s string) string {
	if isPlain(s) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == utf8.RuneError && size <= 1:
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case strconv.IsPrint(r):
			b.WriteRune(r)
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case r == '\t':
			b.WriteString(`\t`)
		case r < 0x80:
			fmt.Fprintf(&b, `\x%02x`, r)
		case r < 0x10000:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			fmt.Fprintf(&b, `\U%08x`, r)
		}
		i += size
	}
	return b.String()
}

func isPlain(s string) bool {
	for i := range len(s) {
		if s[i] < 0x20 || s[i] > 0x7e {
			return isPrintable(s)
		}
	}
	return true
}

func isPrintable(s string) bool {
	for i, r := range s {
		if r == utf8.RuneError {
			if _, size := utf8.DecodeRuneInString(s[i:]); size <= 1 {
				return false
			}
		}
		if !strconv.IsPrint(r) {
			return false
		}
	}
	return true
}

// Word quotes s so that a shell passes it on unchanged. It returns s itself if that is safe, and
// otherwise uses single quotes. If s has unprintable characters, it uses $'…', which bash, zsh and
// ksh understand. A quote inside is written in octal, because dash would end the word there and run the rest.
func Word(s string) string {
	const safe = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-"
	if s != "" && strings.Trim(s, safe) == "" {
		return s
	}
	if isPrintable(s) {
		return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
	}
	var b strings.Builder
	b.WriteString("$'")
	for i := 0; i < len(s); {
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == '\\':
			b.WriteString(`\\`)
		case r != '\'' && r != utf8.RuneError && strconv.IsPrint(r):
			b.WriteRune(r)
		default: // octal bytes, which all of these shells understand
			for _, c := range []byte(s[i : i+size]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
		}
		i += size
	}
	return b.String() + "'"
}

// Command joins words to a command line that can be pasted into a shell.
func Command(words ...string) string {
	quoted := make([]string, len(words))
	for i, w := range words {
		quoted[i] = Word(w)
	}
	return strings.Join(quoted, " ")
}
