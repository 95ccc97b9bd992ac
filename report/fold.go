package report

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"kafsck/internal/words"
)

const (
	fewPartitions = 3   // so few are shown with their proof, up to longestText
	screenLines   = 40  // text that fits a screen is never folded
	longestText   = 100 // lines, without --full or --partition
	foldedRows    = 10  // of one table in folded text
)

// folds reports whether a summary replaces detailed, the text that shows each of the affected
// partitions. An element of detailed may hold several lines.
func (p *Paths) folds(affected int, detailed []string) bool {
	if p.Full || p.Proof {
		return false
	}
	n := len(detailed)
	for _, s := range detailed {
		n += strings.Count(s, "\n")
	}
	return n > longestText || n > screenLines && affected > fewPartitions
}

// top renders the first foldedRows rows and counts the others, which are called one or many.
func (t *table) top(indent, one, many string) []string {
	rest := len(t.rows) - foldedRows
	if rest <= 1 {
		return t.lines(indent)
	}
	first := *t
	first.rows = t.rows[:foldedRows]
	return append(first.lines(indent), fmt.Sprintf("%s… and %s", indent, count(rest, "more "+one, "more "+many)))
}

// unfold says how to see what a summary left out, with a partition as the example.
func (p *Paths) unfold(partition, verb string, extra ...string) []string {
	if partition == "" {
		return []string{"Details: " + p.Again(verb, append(extra, "--full")...)}
	}
	return withCommand("", "Details of one partition (--full shows all):", p.Again(verb, append(extra, "--partition", partition)...))
}

// withCommand wraps prose as indented does and appends a command. The command is never wrapped,
// so that it can be pasted.
func withCommand(first, prose, command string) []string {
	lines := indented(first, prose)
	last := &lines[len(lines)-1]
	if utf8.RuneCountInString(*last)+1+utf8.RuneCountInString(command) <= words.Width() {
		*last += " " + command
		return lines
	}
	return append(lines, strings.Repeat(" ", max(utf8.RuneCountInString(first), 2))+command)
}
