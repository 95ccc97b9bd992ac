package cli

import (
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// helpColumns returns the width of the help on this terminal.
func helpColumns() int { return min(helpWidth, words.Width()) }

// joinProse makes one line of each paragraph, so that a narrow terminal gets no short remainders. Indented lines are tables.
func joinProse(text string) string {
	isProse := func(line string) bool { return line != "" && line[0] != ' ' }
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		if last := len(lines) - 1; last >= 0 && isProse(lines[last]) && isProse(line) {
			lines[last] += " " + line
		} else {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "\n")
}

// fitExamples wraps the remarks and the output among some examples. A command has to stay on one line.
func fitExamples(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		rest := strings.TrimLeft(line, " ")
		if visible.Width(line) > helpColumns() && !isExampleCommand(rest) {
			indent := strings.TrimSuffix(line, rest)
			lines[i] = wrapHelp(rest, indent, indent)
		}
	}
	return strings.Join(lines, "\n")
}

func isExampleCommand(line string) bool { return slices.Contains(strings.Fields(line), "kafsck") }
