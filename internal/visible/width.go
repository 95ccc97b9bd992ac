package visible

import (
	"strings"
	"unicode/utf8"

	"github.com/charmbracelet/x/ansi"
)

// Clip shortens text to n characters, the last of which is then an ellipsis.
func Clip(s string, n int) string {
	if len(s) <= n || utf8.RuneCountInString(s) <= n {
		return s
	}
	return string([]rune(s)[:n-1]) + "…"
}

// Width returns the number of terminal columns that escaped text takes.
func Width(s string) (columns int) {
	for _, r := range s {
		if r >= utf8.RuneSelf && r != '–' { // the en dash is in every line of a dump, so keep it on the fast path
			return ansi.StringWidth(s)
		}
		columns++
	}
	return columns
}

// Pad fills text with spaces to width columns, aligned left or right.
func Pad(s string, width int, right bool) string {
	spaces := strings.Repeat(" ", max(width-Width(s), 0))
	if right {
		return spaces + s
	}
	return s + spaces
}

// Wrap fills lines of width columns with prose. The first line begins with first, the others with
// indent. Unlike ansi.Wordwrap it never breaks at a hyphen, which would split flags and partition names.
func Wrap(first, indent, prose string, width int) (lines []string) {
	line, column := first, Width(first)
	for i, word := range strings.Fields(prose) {
		n := Width(word)
		if i > 0 && column+1+n > width {
			lines, line, column = append(lines, line), indent, len(indent)
		} else if i > 0 {
			line, column = line+" ", column+1
		}
		line, column = line+word, column+n
	}
	return append(lines, strings.TrimRight(line, " "))
}
