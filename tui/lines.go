package tui

import "fmt"

// labelledLine is a line of what is told below a table; raw text.
type labelledLine struct {
	label string
	text  string
	level level
}

// detailLines collects such lines.
type detailLines []labelledLine

// add takes a line; without text nothing is added.
func (d *detailLines) add(label, format string, args ...any) { d.at(levelNone, label, format, args...) }

// at is add with a level.
func (d *detailLines) at(l level, label, format string, args ...any) {
	text := format
	if len(args) > 0 {
		text = fmt.Sprintf(format, args...)
	}
	if text != "" {
		*d = append(*d, labelledLine{label: label, text: text, level: l})
	}
}
