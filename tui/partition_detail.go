package tui

import (
	"fmt"
	"math"
	"strings"

	"kafsck/internal/words"
)

const labelWidth = 16

// minDetailLines is how many lines a text below a table is worth, its rule among them.
const minDetailLines = 3

// split is a table with the selected row told in full below it. tab goes from one to
// the other, where up and down scroll the text.
type split struct {
	*table
	textFocused bool // the text has the focus
	text        scroller
}

// handle passes an intent to the part that has the focus.
func (s *split) handle(in intent, ctl control) task {
	if in == nextPane || in == prevPane {
		s.textFocused = !s.textFocused
	}
	if s.textFocused && s.text.scroll(in) {
		return nil
	}
	row := s.row()
	w := s.table.handle(in, ctl)
	if s.row() != row {
		s.text.top = 0
	}
	return w
}

// position of the part with the focus.
func (s *split) position() string {
	if s.textFocused && s.text.total > s.text.visible {
		return fmt.Sprintf("line %d/%d  %s", s.text.top+1, s.text.total, s.table.position())
	}
	return s.table.position()
}

// viewSplit draws head (styled lines), the table, and the details of the selected row.
func (s *split) viewSplit(head []string, details func(row int) detailLines, w, h int, st *theme) string {
	lines := append([]string{}, head...)
	room := h - len(lines)
	var text []string
	if s.row() >= 0 {
		text = drawLines(details(s.row()), w, st)
	}
	// The text stands right below the rows; where both do not fit, each has its share.
	above, below := s.len()+1, len(text)+1
	switch {
	case room < 8 && s.textFocused:
		above, below = 0, room
	case len(text) == 0 || room < 8 && room-above < minDetailLines:
		above, below = room, 0
	case room < 8: // few rows leave some lines
		below = min(below, room-above)
	case above+below > room:
		below = min(below, max(room*3/5, room-above))
		above = room - below
	}
	if above > 0 {
		lines = append(lines, s.viewTable(w, above, st))
	}
	if below < 2 {
		return strings.Join(lines, "\n")
	}
	from, to := s.text.window(len(text), below-1)
	rule, look := "── tab: this text ", st.dim
	if s.textFocused {
		rule, look = "── tab: the table ", st.header
	}
	if len(text) > to-from {
		rule += fmt.Sprintf("· %d–%d of %d lines ", from+1, to, len(text))
	}
	return stack(append(lines, look.Render(fit(rule+strings.Repeat("─", max(w-width(rule), 0)), w))), text[from:to]...)
}

// drawLines wraps labelled lines to w cells. In a narrow window the labels get no column.
func drawLines(d detailLines, w int, st *theme) (out []string) {
	for _, l := range d {
		if w < 60 {
			out = append(out, st.headline(l.level, words.If(l.label == "", "", l.label+": ")+l.text, w, math.MaxInt)...)
		} else {
			out = append(out, st.labelled(l.level, l.label, l.text, labelWidth, w)...)
		}
	}
	return out
}
