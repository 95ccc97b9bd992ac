package tui

import "fmt"

// proseLine is a line of what is told below a table; raw text.
type proseLine struct {
	label string
	text  string
	level level
}

// prose collects such lines.
type prose []proseLine

// add takes a line; without text nothing is added.
func (d *prose) add(label, format string, args ...any) { d.at(levelNone, label, format, args...) }

// at is add with a level.
func (d *prose) at(l level, label, format string, args ...any) {
	text := format
	if len(args) > 0 {
		text = fmt.Sprintf(format, args...)
	}
	if text != "" {
		*d = append(*d, proseLine{label: label, text: text, level: l})
	}
}
