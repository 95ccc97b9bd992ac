package ui

import (
	"slices"

	"kafsck/internal/lazy"
)

const millisWidth = len(".000")

var millis = lazy.Regexp(`\.\d{3}$`)

// IfRoom leaves the column out of a table that is too narrow, unless it is selected or sorts the rows.
func (c Column) IfRoom() Column {
	c.isOptional = true
	return c
}

// MillisIfRoom declares that the cells end with milliseconds, which are the first to go in a table that is too narrow.
func (c Column) MillisIfRoom() Column {
	c.hasSpareMillis = true
	return c
}

// ContentWith lets the details of the other columns take the room that this one has beyond a width.
func (c Column) ContentWith(width int) Column {
	c.enough = width
	return c
}

// Fits reports whether a table of w cells and h lines has room for all columns in full.
func (t *Table) Fits(w, h int) bool {
	t.measure(t.First, min(t.First+h, t.Len()))
	needed := t.gutter() - len(columnGap)
	for _, width := range t.widths {
		needed += width + len(columnGap)
	}
	return needed <= w
}

// widthsIn returns the width of each column without the details that have no room. It is 0 for one that is left out.
func (t *Table) widthsIn(room int) []int {
	widths := slices.Clone(t.widths)
	lacking := -room - len(columnGap)
	for c, col := range t.Rows.Columns {
		lacking += widths[c] + len(columnGap)
		if col.enough > 0 {
			lacking -= max(widths[c]-col.enough, 0)
		}
	}
	for c, col := range t.Rows.Columns {
		if lacking > 0 && col.hasSpareMillis && c != t.Col {
			widths[c] = max(widths[c]-millisWidth, Width(t.heading(c)))
			lacking -= t.widths[c] - widths[c]
		}
	}
	for c, col := range t.Rows.Columns {
		isWanted := c == t.Col || c == t.sortCol
		if lacking > 0 && col.isOptional && !isWanted {
			lacking -= widths[c] + len(columnGap)
			widths[c] = 0
		}
	}
	return widths
}
