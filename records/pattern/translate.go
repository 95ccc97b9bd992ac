package pattern

import (
	"errors"
	"fmt"
	"regexp"
	"regexp/syntax"
	"strconv"
	"strings"
	"unicode/utf8"

	"kafsck/internal/lazy"
	"kafsck/records/dfa"
)

// ErrCollation is returned for the parts of POSIX brackets that RE2 would silently take for single characters.
var ErrCollation = errors.New("[= =] and [. .] are not supported")

// source is an expression in the syntax of RE2, for package dfa.
type source struct {
	text     string
	hasBytes bool
}

const escapeSyntax = `\\x[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\U[[:xdigit:]]{8}|\\[xpP]\{[^}]*\}|\\[pP].|\\[0-7]{1,3}|\\.`

var (
	// token matches quoted text, an escape, a bracket expression, a repetition without a minimum, or one character.
	token = lazy.Regexp(`(?s)\\Q.*?(?:\\E|$)|` + escapeSyntax + `|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|\{,\d*\}|.`)
	// member matches a named class, an escape or one character inside brackets.
	member    = lazy.Regexp(`(?s)\[:\^?\w+:\]|` + escapeSyntax + `|.`)
	collating = lazy.Regexp(`^\[.*\[(=.+=|\..+\.)\]$`)

	grepSyntax = map[string]string{
		`\<`:  `(?:\b` + dfa.NotAfterWord + `)`,
		`\>`:  `(?:\b` + dfa.NotBeforeWord + `)`,
		"\\`": `\A`,
		`\'`:  `\z`,
	}
)

// translate rewrites an expression as the user gives it.
func translate(e string, opt Options) (s source, err error) {
	// The first version keeps the classes and bytes as they were typed, so that an error can quote them.
	var typed, full strings.Builder
	for _, t := range token().FindAllString(e, -1) {
		if opt.Grep && collating().MatchString(t) {
			return s, ErrCollation
		}
		if opt.Grep && strings.HasPrefix(t, "{,") {
			t = "{0" + t[1:]
		}
		if quoted, is := strings.CutPrefix(t, `\Q`); is {
			t = regexp.QuoteMeta(strings.TrimSuffix(quoted, `\E`))
		}
		t = member().ReplaceAllStringFunc(t, respell)
		typed.WriteString(t)
		switch {
		case opt.Grep && grepSyntax[t] != "":
			full.WriteString(grepSyntax[t])
		case len(t) > 1 && t[0] == '[':
			full.WriteString(s.brackets(t))
		default:
			full.WriteString(member().ReplaceAllStringFunc(t, s.single))
		}
	}
	s.text = full.String()
	_, err = syntax.Parse(typed.String(), syntax.Perl)
	return s, err
}

// respell writes an invalid byte, and the escapes that kafsck prints for invisible characters, as RE2 wants them.
func respell(t string) string {
	switch {
	case !utf8.ValidString(t) && len(t) == 1:
		return fmt.Sprintf(`\x%02x`, t[0])
	case len(t) > 2 && t[0] == '\\' && strings.Contains("uU", t[1:2]):
		return `\x{` + t[2:] + `}`
	}
	return t
}

// single translates an escape outside of brackets.
func (s *source) single(t string) string {
	if _, isByte := highByte(t); isByte {
		return s.brackets("[" + t + "]")
	}
	if class := unicodeClass(t); class != "" {
		return "[" + class + "]"
	}
	return t
}

// brackets translates a bracket expression.
func (s *source) brackets(t string) string {
	opening := "["
	if t[1] == '^' {
		opening = "[^"
	}
	members := member().FindAllString(t[len(opening):len(t)-1], -1)
	var b strings.Builder
	for i := 0; i < len(members); i++ {
		first := members[i]
		if class := unicodeClass(first); class != "" {
			b.WriteString(class)
			continue
		}
		if isClass(first) {
			b.WriteString(first)
			continue
		}
		last := first
		if i+2 < len(members) && members[i+1] == "-" {
			i += 2
			last = members[i]
		}
		b.WriteString(s.characterRange(first, last))
	}
	return opening + b.String() + "]"
}

func isClass(member string) bool {
	return strings.HasPrefix(member, "[:") || (len(member) > 1 && member[0] == '\\' && strings.Contains("dDpP", member[1:2]))
}

// characterRange writes a range in brackets. If it ends in \xNN, it has those bytes too.
func (s *source) characterRange(first, last string) string {
	text := inBrackets(first) + "-" + inBrackets(last)
	to, isByte := highByte(last)
	if !isByte {
		return text
	}
	from, _ := highByte(first)
	s.hasBytes = true
	return text + fmt.Sprintf(`\x{%x}-\x{%x}`, dfa.ByteRune(max(from, utf8.RuneSelf)), dfa.ByteRune(to))
}

// inBrackets quotes a character whose meaning depends on its place in the brackets.
func inBrackets(character string) string {
	if strings.Contains("-[]^", character) {
		return `\` + character
	}
	return character
}

// highByte returns the byte of an escape from \x80 to \xff, or from \200 to \377.
func highByte(escape string) (c byte, ok bool) {
	r, _, rest, err := strconv.UnquoteChar(escape, 0)
	if len(escape) != len(`\xff`) || escape[0] != '\\' || err != nil {
		return 0, false
	}
	return byte(r), rest == "" && r >= utf8.RuneSelf
}
