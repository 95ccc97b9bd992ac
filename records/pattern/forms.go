package pattern

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/records/dfa"
)

// place says where in a key, value or header some bytes count as a match. The places are bits, so that a list can hold
// several for the same bytes.
type place uint8

const (
	anywhere place = 1 << iota
	atStart
	entire
)

// MinHexPart is the number of bytes from which hex digits may stand for a part of a key or value, such as a shortened one.
// Fewer would match too much by chance.
const MinHexPart = 4

// form is one sequence of bytes that a plain text stands for.
type form struct {
	bytes string
	place place
	// keepsCase is set for encoded data, in which a byte only happens to be a letter.
	keepsCase bool
}

// source returns the expression for the form.
func (f form) source() (s source) {
	var b strings.Builder
	for rest := f.bytes; rest != ""; {
		r, size := utf8.DecodeRuneInString(rest)
		if r == utf8.RuneError && size == 1 {
			s.hasBytes = true
			fmt.Fprintf(&b, `\x{%x}`, dfa.ByteRune(rest[0]))
		} else {
			b.WriteString(regexp.QuoteMeta(rest[:size]))
		}
		rest = rest[size:]
	}
	s.text = b.String()
	if f.keepsCase {
		s.text = "(?-i:" + s.text + ")"
	}
	if f.place != anywhere {
		s.text = `\A` + s.text
	}
	if f.place == entire {
		s.text += `\z`
	}
	return s
}

// collector sorts the user's patterns into plain bytes and regular expressions.
type collector struct {
	opt     Options
	forms   []form
	sources []source
}

func (c *collector) addForms(place place, readings ...string) {
	for _, r := range readings {
		c.forms = append(c.forms, form{bytes: r, place: place})
	}
}

// addText adds a text as it is, and the data that kafsck would print as this text.
func (c *collector) addText(text string) {
	c.addForms(anywhere, text)
	if !utf8.ValidString(text) { // It may come from a file in Latin-1.
		text = visible.EscapeQuoted(text)
	}
	if strings.Contains(text, `\`) {
		c.addForms(anywhere, visible.Unescape(text)...)
	}
	c.addForms(entire, visible.Unquote(text)...)
	if data, isHex := visible.ParseHex(text); isHex {
		f := form{bytes: data, place: entire, keepsCase: true}
		if len(data) >= MinHexPart {
			f.place = atStart
		}
		c.forms = append(c.forms, f)
	}
	if c.opt.Base64 {
		if data, err := base64.StdEncoding.DecodeString(text); err == nil {
			c.forms = append(c.forms, form{bytes: string(data), place: entire, keepsCase: true})
		}
	}
}

// addExpression adds a regular expression. One without operators is a plain text.
func (c *collector) addExpression(e string) error {
	printed, isPlain := withoutQuoting(e)
	var readings []string
	if isPlain {
		readings = visible.Unescape(printed)
	}
	for _, text := range readings {
		c.addText(text)
	}
	if readings != nil {
		c.addForms(entire, visible.Unquote(printed)...)
	}
	if len(readings) == 1 { // With two, each escape may also have a meaning of its own.
		return nil
	}
	if len(c.sources) == maxExpressions {
		return ErrTooMany
	}
	s, err := translate(e, c.opt)
	if err == nil && isTooWide(e, s) {
		return ErrTooWide
	}
	c.sources = append(c.sources, s)
	return err
}

// isTooWide applies maxWidth to an expression and its translation. An invalid one is reported when all are compiled.
func isTooWide(e string, s source) bool {
	if len(e) <= maxWidth && !strings.Contains(e, "{") {
		return false
	}
	re, err := syntax.Parse(s.text, syntax.Perl)
	return err == nil && widthOf(re, false) > maxWidth
}

// widthOf counts the characters of an expression once its counted repeats are written out. Plain text counts only in such
// a repeat, so that a long list of alternatives is accepted.
func widthOf(re *syntax.Regexp, isRepeated bool) (width int) {
	switch re.Op {
	case syntax.OpLiteral:
		if isRepeated {
			return len(re.Rune)
		}
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return 1
	case syntax.OpRepeat:
		return max(re.Min, re.Max, 1) * widthOf(re.Sub[0], true)
	}
	for _, sub := range re.Sub {
		width += widthOf(sub, isRepeated)
	}
	return width
}

// withoutQuoting removes the backslashes before metacharacters, and leaves the escapes that kafsck prints. It reports
// false if the expression has an operator.
func withoutQuoting(e string) (printed string, isPlain bool) {
	var b strings.Builder
	for {
		i := strings.IndexAny(e, `\.+*?()|[{^$`)
		switch {
		case i < 0:
			return b.String() + e, true
		case e[i] != '\\' || i == len(e)-1:
			return "", false
		case strings.IndexByte(`\"nrtxuU`, e[i+1]) >= 0:
			b.WriteString(e[:i+2])
		case strings.IndexByte(" !#$%&()*+,-./:;=?@[]^_{|}~", e[i+1]) >= 0:
			b.WriteString(e[:i])
			b.WriteByte(e[i+1])
		default:
			return "", false
		}
		e = e[i+2:]
	}
}
