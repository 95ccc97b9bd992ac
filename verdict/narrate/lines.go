package narrate

import (
	"fmt"

	"kafsck/internal/words"
)

// Line is one statement. A line without a label continues the one above.
type Line struct {
	Label, Text string
	Level       Level
}

// Lines are the statements about one subject, in the order in which to show them.
type Lines []Line

// Add appends a line, unless text is empty.
func (d *Lines) Add(label, text string) { d.At(LevelNone, label, text) }

// At appends a line with a level, unless text is empty.
func (d *Lines) At(l Level, label, text string) {
	if text != "" {
		*d = append(*d, Line{label, text, l})
	}
}

// onFirst returns the label for item i of a list. Only the first item is labelled.
func onFirst(i int, label string) string { return words.If(i == 0, label, "") }

// FewRanges shortens a list of more than four ranges to three and a count.
func FewRanges(ranges []string) []string {
	if len(ranges) > 4 {
		return append(ranges[:3:3], fmt.Sprintf("%d more ranges", len(ranges)-3))
	}
	return ranges
}
