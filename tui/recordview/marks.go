package recordview

import (
	"iter"
	"slices"
	"strings"
	"unicode/utf8"

	"kafsck/internal/visible"
	"kafsck/tui/ui"
)

// role decides the style of a byte. The greater one wins.
type role uint8

const (
	ordinary role = iota
	fieldName
	match
)

// marked is a text with a role for each byte. A search matches the stored bytes, so the roles have to follow them while
// the text is indented, escaped and wrapped.
type marked struct {
	text  string
	roles []role
}

func unmarked(text string) marked { return marked{text, make([]role, len(text))} }

func (m marked) slice(from, to int) marked { return marked{m.text[from:to], m.roles[from:to]} }

func (m marked) hasMatch() bool { return slices.Contains(m.roles, match) }

func (m marked) mark(from, to int, r role) {
	for i := from; i < to; i++ {
		m.roles[i] = max(m.roles[i], r)
	}
}

// runs yields the parts of the text that have one role.
func (m marked) runs() iter.Seq2[string, role] {
	return func(yield func(string, role) bool) {
		from := 0
		for i := 1; i <= len(m.text); i++ {
			if i < len(m.text) && m.roles[i] == m.roles[from] {
				continue
			}
			if !yield(m.text[from:i], m.roles[from]) {
				return
			}
			from = i
		}
	}
}

// within moves the roles to a text that contains m, such as m in quotes.
func (m marked) within(text string) marked {
	out := unmarked(text)
	if at := strings.Index(text, m.text); at >= 0 {
		copy(out.roles[at:], m.roles)
	}
	return out
}

// indentedAs moves the roles to the same JSON with other white space, and marks the names of its fields.
func (m marked) indentedAs(text string) marked {
	out := unmarked(text)
	isSpace := func(c byte) bool { return c <= ' ' }
	source := 0
	opening := -1 // of the string that i is in
	afterBackslash := false
	for i := range len(text) {
		c := text[i]
		if opening < 0 && isSpace(c) {
			continue
		}
		for opening < 0 && isSpace(m.text[source]) {
			source++
		}
		out.roles[i] = m.roles[source]
		source++
		switch {
		case c != '"' || afterBackslash:
		case opening < 0:
			opening = i
		default:
			if strings.HasPrefix(text[i+1:], ":") {
				out.mark(opening, i+1, fieldName)
			}
			opening = -1
		}
		afterBackslash = c == '\\' && !afterBackslash
	}
	return out
}

func (m marked) escaped() marked {
	var text strings.Builder
	var roles []role
	for run, r := range m.runs() {
		run = visible.Escape(run)
		text.WriteString(run)
		roles = append(roles, slices.Repeat([]role{r}, len(run))...)
	}
	return marked{text.String(), roles}
}

// wrap breaks an escaped text into lines of at most width cells.
func (m marked) wrap(width int) (lines []marked) {
	for _, text := range ui.Wrap(m.text, width) {
		line := unmarked(text)
		if at := strings.Index(m.text, text); at >= 0 { // wrapping drops the spaces between the lines
			copy(line.roles, m.roles[at:])
			m = m.slice(at+len(text), len(m.text))
		}
		lines = append(lines, line)
	}
	return lines
}

// search marks the matches in b.
func (t *layout) search(b []byte) marked {
	m := unmarked(string(b))
	if t.pattern != nil {
		for _, at := range t.pattern.FindAllIndex(b, -1) {
			m.mark(at[0], at[1], match)
		}
	}
	return m
}

// windowStart returns where to begin if only size bytes of b are shown, so that they include the first match.
func (t *layout) windowStart(b []byte, size int) int {
	if t.pattern == nil || len(b) <= size {
		return 0
	}
	at := t.pattern.FindIndex(b)
	if at == nil || at[1] <= size {
		return 0
	}
	from := max(at[0]-size/4, 0)
	for from < at[0] && !utf8.RuneStart(b[from]) {
		from++
	}
	return from
}

func (t *layout) styleOf(r role) ui.Style {
	return [...]ui.Style{ordinary: t.theme.Text, fieldName: t.theme.Field(), match: t.theme.Found()}[r]
}

// noteMatch records that the next line has a match.
func (t *layout) noteMatch() {
	if t.matchLine < 0 {
		t.matchLine = len(t.lines)
	}
}

// addMarked appends one line: a prefix, and a text that is escaped already.
func (t *layout) addMarked(prefix string, m marked) {
	if m.hasMatch() {
		t.noteMatch()
	}
	var line strings.Builder
	line.WriteString(prefix)
	for run, r := range m.runs() {
		line.WriteString(t.styleOf(r).Render(run))
	}
	t.lines = append(t.lines, line.String())
}
