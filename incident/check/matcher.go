package check

import (
	"regexp/syntax"
	"slices"
	"strings"
	"sync"

	"kafsck/internal/lazy"
)

// matcher recognizes one of Kafka's messages in the wordings of all releases, in any case.
type matcher struct {
	wordings []wording
	excluded expression
}

// wording is the text of a message. One that many programs use also needs a context elsewhere in the same entry, such
// as a path, a logger or a frame.
type wording struct{ text, context expression }

// expression reports whether a text in lower case matches.
type expression func(text string) bool

// compile defers its work to the first use, because most runs read no server log. A log can have hundreds of stack
// traces, so the regular expression runs only on a text that has one of its literals.
func compile(pattern string) expression {
	compiled := lazy.Regexp("(?i)" + pattern)
	literals := sync.OnceValue(func() []string {
		tree, err := syntax.Parse(pattern, syntax.Perl)
		if err != nil {
			panic(err)
		}
		return literalsOf(tree)
	})
	return func(text string) bool {
		return slices.ContainsFunc(literals(), func(l string) bool { return strings.Contains(text, l) }) && compiled().MatchString(text)
	}
}

// literalsOf returns texts in lower case, of which every match contains at least one.
func literalsOf(tree *syntax.Regexp) []string {
	var parts [][]string
	for _, sub := range tree.Sub {
		parts = append(parts, literalsOf(sub))
	}
	shortest := func(list []string) int {
		return len(slices.MinFunc(list, func(a, b string) int { return len(a) - len(b) }))
	}
	switch tree.Op {
	case syntax.OpLiteral:
		return []string{strings.ToLower(string(tree.Rune))}
	case syntax.OpAlternate, syntax.OpCapture:
		return slices.Concat(parts...)
	case syntax.OpConcat:
		return slices.MaxFunc(parts, func(a, b []string) int { return shortest(a) - shortest(b) })
	}
	return []string{""}
}

func saying(text string) matcher { return sayingIn(text, "") }

func sayingIn(text, context string) matcher { return matcher{}.orIn(text, context) }

func (m matcher) orIn(text, context string) matcher {
	m.wordings = append(m.wordings, wording{compile(text), compile(context)})
	return m
}

func (m matcher) unless(text string) matcher {
	m.excluded = compile(text)
	return m
}

// where adds a condition that no regular expression can state.
func (m matcher) where(holds expression) matcher {
	m.excluded = func(text string) bool { return !holds(text) }
	return m
}

func (m matcher) matches(text string) bool {
	text = strings.ToLower(text)
	found := slices.ContainsFunc(m.wordings, func(w wording) bool { return w.text(text) && w.context(text) })
	return found && (m.excluded == nil || !m.excluded(text))
}

// appearsIn reports whether one line has the text of the message, whatever its context.
func (m matcher) appearsIn(line string) bool {
	return slices.ContainsFunc(m.wordings, func(w wording) bool { return w.text(strings.ToLower(line)) })
}
