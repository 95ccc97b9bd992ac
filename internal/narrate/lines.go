package narrate

import "fmt"

// Line is a line of what is told below a table; raw text.
type Line struct {
	Label string
	Text  string
	Level Level
}

// Lines collects such lines.
type Lines []Line

// Add takes a line; without text nothing is added.
func (d *Lines) Add(label, format string, args ...any) { d.At(LevelNone, label, format, args...) }

// At is add with a level.
func (d *Lines) At(l Level, label, format string, args ...any) {
	text := format
	if len(args) > 0 {
		text = fmt.Sprintf(format, args...)
	}
	if text != "" {
		*d = append(*d, Line{Label: label, Text: text, Level: l})
	}
}
