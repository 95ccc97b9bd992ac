package ui

import (
	"strconv"
	"strings"
)

// Style is how text looks: one of the terminal's 16 colours and attributes. The zero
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
	var b strings.Builder
	b.Grow(len(text) + 16)
	sep := "\x1b["
	put := func(code int) {
		b.WriteString(sep)
		b.WriteString(strconv.Itoa(code))
		sep = ";"
	}
	if k.bold {
		put(1)
	}
	if k.faint {
		put(2)
	}
	if k.underline {
		put(4)
	}
	if k.reverse {
		put(7)
	}
	switch c := k.color - 1; {
	case c >= 8:
		put(90 + c - 8)
	case c >= 0:
		put(30 + c)
	}
	b.WriteByte('m')
	b.WriteString(text)
	b.WriteString("\x1b[m")
	return b.String()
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
