package ui

import (
	"strings"
)

// Style is how text looks: one of the terminal's colours and attributes. The zero
// value is plain text.
//
// It replaces lipgloss, which renders underlined text cell by cell, each with its own escape sequence, and so makes a
// frame ten times as long (v1.1.0, Style.Render, where it uses the space styler).
type Style struct {
	color                           int // the ANSI colour plus 1; 0 is the terminal's default
	bold, faint, underline, reverse bool
}

// Render returns text in this style.
func (k Style) Render(text string) string {
	if k == (Style{}) || text == "" {
		return text
	}
	codes := ""
	for code, on := range [...]bool{1: k.bold, 2: k.faint, 4: k.underline, 7: k.reverse} {
		if on {
			codes += ";" + Itoa(code)
		}
	}
	if c := k.color - 1; c >= 16 {
		codes += ";38;5;" + Itoa(c)
	} else if c >= 0 {
		codes += ";" + Itoa(30+c%8+c/8*60) // 30 to 37, and 90 to 97 for the bright colours
	}
	return "\x1b[" + codes[1:] + "m" + text + "\x1b[m"
}

// Bold, Underline and Reverse return the style with that attribute turned on or off.
func (k Style) Bold(on bool) Style      { k.bold = on; return k }
func (k Style) Underline(on bool) Style { k.underline = on; return k }
func (k Style) Reverse(on bool) Style   { k.reverse = on; return k }

// StyledRune is one cell of a bar.
type StyledRune struct {
	Char  rune
	Style Style
}

// RenderRunes turns cells into text, rendering each run of one style together.
func RenderRunes(cells []StyledRune) string {
	var b, run strings.Builder
	for i := range cells {
		run.WriteRune(cells[i].Char)
		if i+1 == len(cells) || cells[i+1].Style != cells[i].Style {
			b.WriteString(cells[i].Style.Render(run.String()))
			run.Reset()
		}
	}
	return b.String()
}
