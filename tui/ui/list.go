package ui

import (
	"cmp"
	"fmt"
	"math"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/verdict/narrate"
)

// Content is what a List shows. All text is raw, and every field is optional.
type Content struct {
	// Caption, Headlines, Unread and Notes stand above the table, in this order.
	Caption   string
	Headlines narrate.Lines
	Unread    []logdir.PathError
	Notes     narrate.Lines

	Rows *Rows
	// Empty takes the place of a table without rows.
	Empty string
	// Details describes the selected row below the table.
	Details func(row int) narrate.Lines
	// Open is what enter does on a row.
	Open func(row int, ctl Control)
}

// Head draws the lines above the table. It leaves at least a third of h lines free.
func (c Content) Head(w, h int, st *Theme) (lines []string) {
	if c.Caption != "" {
		lines = append(lines, st.Dim.Render(Cut(visible.Escape(c.Caption), w)))
	}
	for _, l := range c.Headlines {
		lines = append(lines, st.Headline(l.Level, l.Text, w, h/3-len(lines))...)
	}
	lines = append(lists.Head(lines, h/2), st.UnreadPaths(c.Unread, w)...)
	for _, l := range c.Notes {
		lines = append(lines, st.Flagged(l.Level, l.Text, w)...)
	}
	return lists.Head(lines, h*2/3)
}

// List is the body of most screens: a head, a table, and the details of the selected row. Tab moves the focus
// between the table and the details.
type List struct {
	*Table
	Content Content

	waiting     string
	text        Scroller
	textFocused bool
}

// NewList returns an empty list whose first fixed columns do not scroll away.
func NewList(fixed int) *List { return &List{Table: NewTable(&Rows{}, fixed)} }

// Waiting implements Waiter.
func (l *List) Waiting() string { return l.waiting }

// Wait hides the list after a text such as "Reading", until the next Show.
func (l *List) Wait(text string) { l.waiting = text }

// Show replaces the content. The sort, the filter and the cursor stay.
func (l *List) Show(c Content) Task {
	l.Content, l.waiting = c, ""
	return l.SetRows(cmp.Or(c.Rows, &Rows{}))
}

// Handle passes an intent to the part that has the focus.
func (l *List) Handle(in Intent, ctl Control) Task {
	row := l.Row()
	switch {
	case l.Rows.Count == 0:
		return nil
	case in.SwitchesPane():
		l.textFocused = !l.textFocused && l.Content.Details != nil
	case in == Open && row >= 0 && l.Content.Open != nil:
		l.Content.Open(row, ctl)
	case l.textFocused && l.text.Scroll(in):
		return nil
	}
	task := l.Table.Handle(in, ctl)
	if l.Row() != row {
		l.text.Top = 0
	}
	return task
}

// Position returns the position in the table, plus the position in the details if they have the focus.
func (l *List) Position() string {
	return words.When(l.textFocused, l.text.Position()) + l.Table.Position()
}

// View draws the list. The details follow the rows directly; if both do not fit, they share the room.
func (l *List) View(w, h int, st *Theme) string {
	const minDetailLines = 3 // fewer lines are not worth the separator
	lines := l.Content.Head(w, h, st)
	room := h - len(lines)
	if l.Rows.Count == 0 && (l.Content.Empty != "" || l.Content.Rows == nil) {
		return Stack(lines, st.Headline(narrate.LevelNone, l.Content.Empty, w, room)...)
	}
	var text []string
	if l.Row() >= 0 && l.Content.Details != nil {
		text = DrawLines(l.Content.Details(l.Row()), w, st)
	}
	above, below := l.Len()+1, len(text)+1
	switch {
	case room < 8 && l.textFocused:
		above, below = 0, room
	case len(text) == 0 || room < 8 && room-above < minDetailLines:
		above, below = room, 0
	case room < 8: // the details get only the lines that the rows leave
		below = min(below, room-above)
	case above+below > room:
		below = min(below, max(room*3/5, room-above))
		above = room - below
	}
	if above > 0 {
		lines = append(lines, l.ViewTable(w, above, st))
	}
	if below < 2 {
		return Stack(lines)
	}
	from, to := l.text.Window(len(text), below-1)
	title := "tab: " + words.If(l.textFocused, "back to the table", "scroll the details")
	if len(text) > to-from {
		title += fmt.Sprintf(" · %d–%d of %d lines", from+1, to, len(text))
	}
	return Stack(append(lines, st.TitledRule(title, "", l.textFocused, w)), text[from:to]...)
}

// DrawLines wraps labelled lines to w cells. In a narrow window the labels get no column.
func DrawLines(d narrate.Lines, w int, st *Theme) (out []string) {
	const labelWidth = 16
	for _, l := range d {
		if w < 60 {
			out = append(out, st.Headline(l.Level, words.If(l.Label == "", "", l.Label+": ")+l.Text, w, math.MaxInt)...)
			continue
		}
		for i, part := range st.Headline(l.Level, l.Text, w-labelWidth-1, math.MaxInt) {
			out = append(out, st.Dim.Render(Fit(words.If(i == 0, visible.Escape(l.Label), ""), labelWidth))+" "+part)
		}
	}
	return out
}

// LeavePane returns from the details to the table.
func (l *List) LeavePane() bool {
	hadFocus := l.textFocused
	l.textFocused = false
	return hadFocus
}
