// Package pattern decides what a text or a regular expression matches, for grep, --where and the browser.
//
// The syntax is that of RE2, with two differences. \xNN matches that byte as well as that character, and \b, \w, \s and
// the named classes follow Unicode, as in GNU grep. A plain text also matches the data that kafsck prints in that way.
package pattern

import (
	"fmt"
	"regexp/syntax"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/internal/words"
	"kafsck/records/dfa"
	"kafsck/records/jsonescape"
	"kafsck/records/literal"
)

const (
	// maxSpelledOut is the number of plain texts up to which they join the expressions. Package literal is faster for so
	// few than its Set.
	maxSpelledOut = 16
	// maxExpressions limits the time for compiling, and that for each character without a table.
	maxExpressions = 5000
	// maxWidth limits the partial matches of one expression that are followed at once; see widthOf.
	maxWidth = 5000
)

// ErrTooMany is returned for more expressions than can be searched. The number of plain texts has no limit.
var ErrTooMany = fmt.Errorf("more than %s patterns are regular expressions", words.Comma(maxExpressions))

// ErrTooWide is returned for an expression that would take too long for each character.
var ErrTooWide = fmt.Errorf("a regular expression exceeds the limit of %s character classes and repeated characters, where x{N} counts N times", words.Comma(maxWidth))

// Options say how texts and expressions are understood.
type Options struct {
	IgnoreCase bool
	// Words accepts a match only if no word character precedes or follows it.
	Words bool
	// Grep adds the syntax of grep -E that RE2 would take for plain text: \<, \>, \`, \' and {,N}.
	Grep bool
	// Base64 means that keys and values are printed in base64.
	Base64 bool
	// JSON also matches the characters that the escapes of JSON stand for.
	JSON bool
}

// Pattern matches any of several texts and expressions. It may be used from several goroutines.
type Pattern struct {
	expressions []*expression
	lists       []*list
	isEmpty     bool
	escapes     *jsonescape.Filter // nil without Options.JSON
}

// expression is a compiled alternation.
type expression struct {
	need    literal.Need
	filter  literal.Filter
	matcher *dfa.Matcher
}

// Compile returns the pattern that matches any of the plain texts and regular expressions. An invalid expression gives a
// *syntax.Error.
func Compile(texts, expressions []string, opt Options) (*Pattern, error) {
	p := &Pattern{isEmpty: !opt.Words && (slices.Contains(texts, "") || slices.Contains(expressions, ""))}
	c := collector{opt: opt}
	for _, text := range texts {
		c.addText(text)
	}
	for _, e := range expressions {
		if err := c.addExpression(e); err != nil {
			return nil, err
		}
	}
	spelledOut := c.forms
	if len(c.forms) > maxSpelledOut {
		p.lists, spelledOut = newLists(c.forms, opt)
	}
	for _, f := range spelledOut {
		c.sources = append(c.sources, f.source())
	}
	// An expression with bytes changes what a dot matches, so those are kept apart.
	for _, hasBytes := range []bool{false, true} {
		if err := p.addAlternation(c.sources, hasBytes, opt); err != nil {
			return nil, err
		}
	}
	if opt.JSON {
		p.escapes = p.escapeFilter(c.forms, opt)
	}
	return p, nil
}

func (p *Pattern) addAlternation(sources []source, hasBytes bool, opt Options) error {
	var alternatives []string
	for _, s := range sources {
		if s.hasBytes == hasBytes {
			alternatives = append(alternatives, "(?:"+s.text+")")
		}
	}
	if len(alternatives) == 0 {
		return nil
	}
	slices.Sort(alternatives) // The parser joins the common beginnings of neighbours.
	text := "(?:" + strings.Join(slices.Compact(alternatives), "|") + ")"
	if opt.Words {
		text = dfa.NotAfterWord + text + dfa.NotBeforeWord
	}
	re, err := syntax.Parse(words.When(opt.IgnoreCase, "(?i)")+text, syntax.Perl)
	if err != nil {
		return err
	}
	e := &expression{need: literal.OfRegexp(re)}
	e.filter = e.need.Filter()
	e.matcher, err = dfa.New(re, hasBytes)
	p.expressions = append(p.expressions, e)
	return err
}

// IsEmpty reports whether one of the texts or expressions is empty, so that everything matches.
func (p *Pattern) IsEmpty() bool { return p.isEmpty }

// Literals returns the texts that every match contains.
func (p *Pattern) Literals() literal.Need {
	if len(p.lists) > 0 || len(p.expressions) == 0 {
		return literal.Need{}
	}
	need := p.expressions[0].need
	for _, e := range p.expressions[1:] {
		need = need.Or(e.need)
	}
	return need
}

// MayContain reports whether a key, value or header within b may match. It is much faster than finding those.
func (p *Pattern) MayContain(b []byte) bool {
	return p.hasLiterals(b) || (p.escapes != nil && p.escapes.Accepts(b))
}

func (p *Pattern) hasLiterals(b []byte) bool {
	for _, e := range p.expressions {
		if e.filter.Accepts(b) {
			return true
		}
	}
	return slices.ContainsFunc(p.lists, func(l *list) bool { return l.mayContain(b) })
}

// Match reports whether b has a match.
func (p *Pattern) Match(b []byte) bool {
	return p.matchAsStored(b) || p.matchUnescaped(b, jsonescape.MaxDepth)
}

func (p *Pattern) matchAsStored(b []byte) bool {
	for _, e := range p.expressions {
		if e.filter.Accepts(b) && e.matcher.Match(b) {
			return true
		}
	}
	return slices.ContainsFunc(p.lists, func(l *list) bool { return l.any(b, func(_, _ int) bool { return true }) })
}

// FindAllIndex returns the starts and ends of the first n matches that are not empty, or of all if n is negative. They
// are in order, and do not overlap.
func (p *Pattern) FindAllIndex(b []byte, n int) (matches [][]int) {
	return p.findAll(b, n, jsonescape.MaxDepth)
}

// findAll is FindAllIndex. It decodes escapes up to depth times.
func (p *Pattern) findAll(b []byte, n, depth int) (matches [][]int) {
	found := p.findUnescaped(b, n, depth)
	for _, e := range p.expressions {
		found = append(found, e.findAll(b, n)...)
	}
	for _, l := range p.lists {
		l.any(b, func(start, end int) bool {
			found = append(found, []int{start, end})
			return false
		})
	}
	slices.SortFunc(found, slices.Compare)
	for _, m := range found {
		if last := len(matches) - 1; last >= 0 && m[0] < matches[last][1] {
			matches[last][1] = max(matches[last][1], m[1])
		} else if len(matches) != n {
			matches = append(matches, m)
		}
	}
	return matches
}

// FindIndex returns the start and the end of the first match that is not empty, or nil.
func (p *Pattern) FindIndex(b []byte) []int {
	if matches := p.FindAllIndex(b, 1); len(matches) > 0 {
		return matches[0]
	}
	return nil
}

func (e *expression) findAll(b []byte, n int) (matches [][]int) {
	if !e.filter.Accepts(b) || !e.matcher.Match(b) {
		return nil
	}
	for from := 0; from < len(b) && len(matches) != n; {
		m := e.matcher.Find(b, from)
		if m == nil {
			break
		}
		from = m[1]
		if m[0] < m[1] {
			matches = append(matches, m)
			continue
		}
		_, size := utf8.DecodeRune(b[from:])
		from += size
	}
	return matches
}
