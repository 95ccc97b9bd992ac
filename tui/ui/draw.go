package ui

import (
	"cmp"
	"strings"
	"time"

	"github.com/charmbracelet/x/ansi"

	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/verdict/narrate"
)

// gutter returns the width before the first cell: cursor or mark, level, a bracket if the rows have one, and a space.
func (t *Table) gutter() int {
	if t.Rows.Bracket != nil {
		return 4
	}
	return 3
}

// columnGap has two spaces, since one would join a number to the next cell.
const columnGap = "  "

// ViewTable draws the head and the visible rows in h lines of w cells.
func (t *Table) ViewTable(w, h int, st *Theme) string {
	t.Height = max(h-1, 0)
	t.width = w
	t.MoveTo(t.Cursor)
	from, to := t.Visible()
	t.measure(from, to)
	shown := t.layout(w)
	lines := make([]string, 0, h)
	lines = append(lines, t.head(shown, w, st))
	for i := from; i < to; i++ {
		lines = append(lines, t.line(i, shown, w, st))
	}
	return strings.Join(lists.Head(lines, h), "\n")
}

// measure keeps the largest width seen in each column, so that scrolling does not shift them.
func (t *Table) measure(from, to int) {
	if len(t.widths) != len(t.Rows.Columns) {
		t.widths = make([]int, len(t.Rows.Columns))
	}
	for c, col := range t.Rows.Columns {
		heading := Width(t.heading(c))
		n := max(t.widths[c], col.Min, heading)
		for i := from; i < to; i++ {
			n = max(n, Width(visible.Escape(col.text(t.At(i)))))
		}
		t.widths[c] = min(n, max(cmp.Or(col.max, maxCell), heading))
	}
}

// placedColumn is a column as it is laid out on the screen.
type placedColumn struct{ index, width int }

// layout chooses the columns that fit: first the fixed ones, then a run of the others that includes the selected
// column.
func (t *Table) layout(w int) []placedColumn {
	room := w - t.gutter()
	widths := t.widthsIn(room)
	fixedWidth := 0
	var out []placedColumn
	for c := 0; c < t.fixed && c < len(t.Rows.Columns); c++ {
		n := min(widths[c], max(room*2/3-fixedWidth, 6))
		out = append(out, placedColumn{c, n})
		fixedWidth += n + len(columnGap)
	}
	t.left = max(t.left, t.fixed)
	if t.Col >= t.fixed && t.Col < t.left {
		t.left = t.Col
	}
	for {
		rest := room - fixedWidth
		list := out[:len(out):len(out)]
		for c := t.left; c < len(t.Rows.Columns) && rest > 0; c++ {
			if widths[c] == 0 && t.Rows.Columns[c].isOptional {
				continue
			}
			n := min(widths[c], rest)
			if n < widths[c] && c > t.left && n < t.Rows.Columns[c].minUsefulWidth() {
				break
			}
			list = append(list, placedColumn{c, n})
			rest -= n + len(columnGap)
		}
		last := lists.Last(list)
		if (t.Col > last.index || last.index == t.Col && last.width < widths[t.Col]) && t.left < t.Col {
			t.left++
			continue
		}
		if rest > 0 {
			for i := range list {
				if t.Rows.Columns[list[i].index].grow {
					list[i].width += rest
					break
				}
			}
		}
		return list
	}
}

// minUsefulWidth returns the smallest width at which a column is worth showing when it does not fit entirely.
func (c *Column) minUsefulWidth() int {
	switch {
	case c.Right:
		return 8
	case c.isTime:
		return len(time.TimeOnly)
	case c.Min > 0:
		return min(c.Min, 16)
	}
	return 6
}

// heading returns the name of a column, with an arrow if the rows are sorted by it.
func (t *Table) heading(column int) string {
	name := t.Rows.Columns[column].name + words.Prefixed(" ", t.Rows.Columns[column].Unit)
	if column == t.sortCol {
		name += words.If(t.desc, "↓", "↑")
	}
	return name
}

func (t *Table) head(shown []placedColumn, w int, st *Theme) string {
	var names []string
	for _, p := range shown {
		col := t.Rows.Columns[p.index]
		name := t.heading(p.index)
		if shift := t.shiftOf(p.index); shift > 0 {
			name = "‹ " + name + " +" + Itoa(shift)
		}
		style := st.Header
		if p.index == t.Col && !t.hidesCursor {
			style = style.Underline(true)
		}
		names = append(names, style.Render(col.align(name, p.width)))
	}
	head := strings.Repeat(" ", t.gutter()) + strings.Join(names, columnGap)
	if last := lists.Last(shown).index; last < len(t.Rows.Columns)-1 {
		return Fit(ansi.Truncate(head, w-1, ""), w-1) + st.Dim.Render("›")
	}
	return head
}

func (t *Table) line(i int, shown []placedColumn, w int, st *Theme) string {
	row := t.At(i)
	selected := i == t.Cursor && !t.hidesCursor
	l := t.Rows.LevelOf(row)
	sign := " "
	switch {
	case t.Marks[row]:
		sign = "*"
	case selected:
		sign = "›"
	}
	var b strings.Builder
	plain := st.Text
	symbol := LevelStyle(st, l, selected).Render(l.Symbol())
	faded := ""
	if t.Rows.Faded != nil {
		faded = t.Rows.Faded(row)
	}
	switch {
	case selected:
		plain = st.Selected
	case faded != "":
		plain = st.Dim
	}
	if faded != "" && l == narrate.LevelNone {
		symbol = plain.Render(faded)
	}
	if t.Marks[row] && !selected {
		b.WriteString(st.marked.Render(sign))
	} else {
		b.WriteString(plain.Render(sign))
	}
	b.WriteString(symbol)
	if t.Rows.Bracket != nil && selected {
		b.WriteString(plain.Render(t.Rows.Bracket(row)))
	} else if t.Rows.Bracket != nil {
		b.WriteString(st.Dim.Render(t.Rows.Bracket(row)))
	}
	b.WriteString(plain.Render(" "))
	used := t.gutter()
	for k, p := range shown {
		if k > 0 {
			b.WriteString(plain.Render(columnGap))
		}
		col := &t.Rows.Columns[p.index]
		text := t.cell(row, p)
		style := plain
		if col.level != nil && col.level(row) != narrate.LevelNone {
			style = LevelStyle(st, col.level(row), selected)
		}
		if selected && p.index == t.Col {
			style = st.Cell
		}
		if from, to := cmp.Or(t.activeFilter, t.highlighted).matchIn(text); to > 0 && !col.Quiet {
			b.WriteString(style.Render(text[:from]))
			b.WriteString(matchStyle(st, style).Render(text[from:to]))
			text = text[to:]
		}
		b.WriteString(style.Render(text))
		used += p.width + min(k, 1)*len(columnGap)
	}
	if selected { // the bar reaches the window's edge
		b.WriteString(plain.Render(strings.Repeat(" ", max(w-used, 0))))
	}
	return b.String()
}

// matchStyle returns the style for a filter match inside text of the style in.
func matchStyle(st *Theme, in Style) Style {
	if in.reverse {
		return in.Underline(!in.underline) // keep the selection bar unbroken
	}
	return st.match.Bold(in.bold)
}

// LevelStyle is the look of a level. The selected row has no colours, because reverse video would make each of them a
// background of its own. The level's letter still shows there.
func LevelStyle(st *Theme, l narrate.Level, selected bool) Style {
	if selected {
		return st.Selected
	}
	return st.Level(l)
}

// align escapes a cell and fits it to w cells.
func (c *Column) align(raw string, w int) string {
	text := visible.Escape(raw)
	if c.hasSpareMillis && Width(text) > w {
		text = millis().ReplaceAllString(text, "")
	}
	if c.isTime {
		text = shortenTime(text, w)
	}
	if c.Right {
		text = strings.Repeat(" ", max(w-Width(text), 0)) + text
	}
	return Fit(text, w)
}
