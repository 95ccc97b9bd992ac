// Package terminal lays out text for a terminal. Render turns the blocks of package narrate into lines;
// the other functions lay out a single paragraph or table. All of them escape their prose, since it may
// contain names from the inspected disks.
package terminal

import (
	"fmt"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Wrap wraps prose at the width of the terminal, without splitting a word. The first line begins with first,
// and the other lines are indented to match.
func Wrap(first, prose string) []string {
	return visible.Wrap(first, strings.Repeat(" ", min(visible.Width(first), words.Width()/2)), visible.Escape(prose), words.Width())
}

// LabelRow wraps prose after a label, which has a column of its own.
func LabelRow(indent int, label, prose string) []string {
	return Wrap(strings.Repeat(" ", indent)+fmt.Sprintf("%-*s ", LabelWidth-1, label), prose)
}

// LabelWidth is the width of the label column in LabelRow.
const LabelWidth = 14

// Headline wraps prose after a status word.
func Headline(word, prose string) []string { return Wrap(fmt.Sprintf("%-6s ", word), prose) }
