package steps

import (
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const (
	laterPrefix = "Later: "
	indent      = "   "
	// CommandPrefix begins the line of a command.
	CommandPrefix = indent + "$ "
)

// Lines lays out the list. Each step has a number, and its command a line that begins with "$". One line names the later
// steps. Unless all is set, those include all that follow a command which prints them again.
func (l List) Lines(all bool) (out []string) {
	for i, s := range l {
		if s.IsPremise {
			out = append(out, visible.Escape(s.Text+" "+s.Instead[0].Text+" "+s.Instead[0].Command))
			continue
		}
		before, after := s.Parts()
		out = append(out, Wrap(l.Label(i), before)...)
		for _, line := range s.Content {
			out = append(out, indent+indent+visible.Escape(line))
		}
		if s.Command != "" {
			out = append(out, CommandPrefix+visible.Escape(s.Command))
		}
		if after != "" {
			out = append(out, Wrap(indent, after)...)
		}
		for _, a := range s.Instead {
			out = append(out, Wrap(indent, a.Text)...)
			out = append(out, CommandPrefix+visible.Escape(a.Command))
		}
		later := l[i+1:]
		if len(later) == 0 {
			break
		}
		if isRepeated := s.Continues && !later[0].IsEpilogue; later[0].IsLater || (isRepeated && !all) {
			if s.Asks != "" {
				later = slices.Concat(List{{Title: s.Asks}}, later)
			}
			return append(out, later.preview())
		}
	}
	return out
}

// Parts returns the text before a step's command, and that after it.
func (s *Step) Parts() (before, after string) {
	if s.Command == "" || s.Lead == "" || len(s.Lead) >= len(s.Text) {
		return s.Text, ""
	}
	return s.Text[:len(s.Lead)], s.Text[len(s.Lead)+1:]
}

// Label returns the number before a step. A warning before the first action has none.
func (l List) Label(i int) string {
	switch next := l.Next(); {
	case next < 0 || i < next:
		return ""
	case l[i].IsLater:
		return laterPrefix
	default:
		return strconv.Itoa(i-next+1) + ". "
	}
}

// WithoutWarning returns the list without a first step that would only repeat a headline.
func (l List) WithoutWarning() List {
	if len(l) > 0 && l[0].Why != "" {
		return l[1:]
	}
	return l
}

// After returns text, an empty line and Lines.
func (l List) After(text []string, all bool) []string {
	text = slices.Clip(text)
	if len(l) > 0 && (len(text) == 0 || text[len(text)-1] != "") {
		text = append(text, "")
	}
	return append(text, l.Lines(all)...)
}

// preview names as many of the steps as fit in one line, each title once.
func (l List) preview() string {
	var titles []string
	for _, s := range l {
		if title := visible.Escape(s.Title); !slices.Contains(titles, title) {
			titles = append(titles, title)
		}
	}
	for n := len(titles); ; n-- {
		line := laterPrefix + strings.Join(titles[:n], "; ") + words.If(n < len(titles), "; …", "")
		if n == 1 || visible.Width(line) <= min(words.Width(), screenWidth) {
			return line
		}
	}
}

// screenWidth is the width of the screen that a verdict with its steps must fit.
const screenWidth = 100

// Wrap escapes prose and wraps it for that screen, or for a narrower terminal. The first line begins with first, and
// the others are indented to match.
func Wrap(first, prose string) []string {
	width := min(words.Width(), screenWidth)
	return visible.Wrap(first, strings.Repeat(" ", min(visible.Width(first), width/2)), visible.Escape(prose), width)
}

// Height returns how many rows of that screen the lines take. A long command takes several.
func Height(lines []string) (rows int) {
	for _, line := range lines {
		rows += max(1, (visible.Width(line)+screenWidth-1)/screenWidth)
	}
	return rows
}
