package ui

import (
	"fmt"
	"math"
	"strings"

	"kafsck/internal/answer/narrate"
	"kafsck/internal/base/words"
)

const labelWidth = 16

// MinDetailLines is how many lines a text below a table is worth, its rule among them.
const MinDetailLines = 3

// Split is a table above the details of its selected row. Tab moves the focus between them.
type Split struct {
	*Table
	textFocused bool // the text has the focus
	text        Scroller
}

// Handle passes an intent to the part that has the focus.
func (s *Split) Handle(in Intent, ctl Control) Task {
	if in == NextPane || in == PrevPane {
		s.textFocused = !s.textFocused
	}
	if s.textFocused && s.text.Scroll(in) {
		return nil
	}
	row := s.Row()
	w := s.Table.Handle(in, ctl)
	if s.Row() != row {
		s.text.Top = 0
	}
	return w
}

// Position of the part with the focus.
func (s *Split) Position() string {
	if s.textFocused && s.text.total > s.text.visible {
		return fmt.Sprintf("line %d/%d  %s", s.text.Top+1, s.text.total, s.Table.Position())
	}
	return s.Table.Position()
}

// ViewSplit draws head (styled lines), the table, and the details of the selected row.
func (s *Split) ViewSplit(head []string, details func(row int) narrate.Lines, w, h int, st *Theme) string {
	lines := append([]string{}, head...)
	room := h - len(lines)
	var text []string
	if s.Row() >= 0 {
		text = DrawLines(details(s.Row()), w, st)
	}
	// The text follows the rows directly. If both do not fit, they share the room.
	above, below := s.Len()+1, len(text)+1
	switch {
	case room < 8 && s.textFocused:
		above, below = 0, room
	case len(text) == 0 || room < 8 && room-above < MinDetailLines:
		above, below = room, 0
	case room < 8: // few rows leave some lines
		below = min(below, room-above)
	case above+below > room:
		below = min(below, max(room*3/5, room-above))
		above = room - below
	}
	if above > 0 {
		lines = append(lines, s.ViewTable(w, above, st))
	}
	if below < 2 {
		return strings.Join(lines, "\n")
	}
	from, to := s.text.Window(len(text), below-1)
	rule, look := "── tab: scroll the details ", st.Dim
	if s.textFocused {
		rule, look = "── tab: back to the table ", st.Header
	}
	if len(text) > to-from {
		rule += fmt.Sprintf("· %d–%d of %d lines ", from+1, to, len(text))
	}
	return Stack(append(lines, look.Render(Fit(rule+strings.Repeat("─", max(w-Width(rule), 0)), w))), text[from:to]...)
}

// DrawLines wraps labelled lines to w cells. In a narrow window the labels get no column.
func DrawLines(d narrate.Lines, w int, st *Theme) (out []string) {
	for _, l := range d {
		if w < 60 {
			out = append(out, st.Headline(l.Level, words.If(l.Label == "", "", l.Label+": ")+l.Text, w, math.MaxInt)...)
		} else {
			out = append(out, st.Labelled(l.Level, l.Label, l.Text, labelWidth, w)...)
		}
	}
	return out
}
