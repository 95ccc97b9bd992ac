package ui

import (
	"kafsck/internal/lists"
	"kafsck/internal/visible"
)

// The arrows move from column to column. In the last one, they scroll its text by half its width, as less does.

func (t *Table) moveRight() {
	if t.Col < len(t.Rows.Columns)-1 {
		t.Col++
		t.shift = 0
		return
	}
	width := t.lastColumnWidth()
	from, to := t.Visible()
	for i := from; i < to && width > 0; i++ {
		if Width(t.Rows.Columns[t.Col].escapedInFull(t.At(i))) > t.shift+width {
			t.shift += max(width/2, 1)
			return
		}
	}
}

func (t *Table) moveLeft() {
	if t.shiftOf(t.Col) > 0 {
		t.shift = max(t.shift-max(t.lastColumnWidth()/2, 1), 0)
		return
	}
	t.Col = max(t.Col-1, 0)
	t.left = min(t.left, t.Col)
}

// lastColumnWidth returns the width of the last column while it is selected. It is 0 before the first frame.
func (t *Table) lastColumnWidth() int {
	if t.width == 0 || len(t.Rows.Columns) == 0 {
		return 0
	}
	t.measure(t.Visible())
	return lists.Last(t.layout(t.width)).width
}

// shiftOf returns how many cells of a column have scrolled away.
func (t *Table) shiftOf(column int) int {
	if column == t.Col && column == len(t.Rows.Columns)-1 {
		return t.shift
	}
	return 0
}

// cell returns the visible part of a cell, escaped and padded.
func (t *Table) cell(row int, p placedColumn) string {
	column := &t.Rows.Columns[p.index]
	if shift := t.shiftOf(p.index); shift > 0 {
		return Fit(CutLeft(column.escapedInFull(row), shift+1), p.width)
	}
	return column.align(column.text(row), p.width)
}

func (c *Column) escapedInFull(row int) string {
	if c.FullText != nil {
		return visible.Escape(c.FullText(row))
	}
	return visible.Escape(c.text(row))
}
