package terminal

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// Table aligns cells in columns that are two spaces apart. A column whose header starts with '>' is aligned right.
type Table struct {
	Header []string
	Rows   [][]string
	notes  map[int][]string // lines below a row
	// Wrap means that the last column is prose, which is wrapped if the line gets too wide.
	Wrap bool
}

// Add appends a row and escapes its cells.
func (t *Table) Add(cells ...string) {
	for i := range cells {
		if cells[i] = visible.Escape(cells[i]); i < len(cells)-1 {
			cells[i] = visible.Clip(cells[i], MaxCell)
		}
	}
	t.Rows = append(t.Rows, cells)
}

// MaxCell is the greatest width of any cell but the last. A name from a disk can be 32 KiB long; --json has it in
// full.
const MaxCell = 120

// Note puts a line below the last row.
func (t *Table) Note(line string) {
	if t.notes == nil {
		t.notes = map[int][]string{}
	}
	t.notes[len(t.Rows)-1] = append(t.notes[len(t.Rows)-1], line)
}

// Row lays out cells in columns of the given widths, each aligned left or right.
func Row(indent string, cells []string, widths []int, right []bool) string {
	padded := make([]string, len(cells))
	for i, cell := range cells {
		padded[i] = visible.Pad(cell, widths[i], right[i])
	}
	return strings.TrimRight(indent+strings.Join(padded, "  "), " ")
}

// Lines renders the table. A header of empty names is left out.
func (t *Table) Lines(indent string) []string {
	widths := make([]int, len(t.Header))
	right := make([]bool, len(t.Header))
	names := make([]string, len(t.Header))
	for i, h := range t.Header {
		names[i], right[i] = strings.CutPrefix(h, ">")
		widths[i] = visible.Width(names[i])
		for _, r := range t.Rows {
			widths[i] = max(widths[i], visible.Width(r[i]))
		}
	}
	line := func(cells []string) string {
		return Row(indent, cells, widths, right)
	}
	var out []string
	if slices.ContainsFunc(names, func(n string) bool { return n != "" }) {
		out = append(out, line(names))
	}
	wrapped := func(cells []string) []string {
		last := len(cells) - 1
		if whole := line(cells); !t.Wrap || visible.Width(whole) <= words.Width() || strings.TrimSpace(cells[last]) == "" {
			return []string{whole}
		}
		cells = slices.Clone(cells)
		prose := cells[last]
		cells[last] = "|" // a placeholder, to measure where the last column begins
		first := strings.TrimSuffix(line(cells), "|")
		if visible.Width(first) > words.Width()/2+10 {
			return append([]string{strings.TrimRight(first, " ")}, Wrap(indent+strings.Repeat(" ", 8), prose)...)
		}
		return Wrap(first, prose)
	}
	for i, r := range t.Rows {
		out = append(out, wrapped(r)...)
		for _, n := range t.notes[i] {
			out = append(out, indent+"  "+n)
		}
	}
	return out
}

// Fit removes the optional columns, in their order, until the header and the rows are at most so wide.
func Fit(t *Table, width int, optional ...string) {
	for _, name := range optional {
		bare := Table{Header: t.Header, Rows: t.Rows}
		if !slices.ContainsFunc(bare.Lines(""), func(line string) bool { return visible.Width(line) > width }) {
			return
		}
		at := slices.Index(t.Header, name)
		t.Header = slices.Concat(t.Header[:at], t.Header[at+1:])
		for i, row := range t.Rows {
			t.Rows[i] = slices.Concat(row[:at], row[at+1:])
		}
	}
}

// Top renders the first FoldedRows rows and counts the others. one and many are the singular and plural of their
// noun.
func (t *Table) Top(indent, one, many string) []string {
	rest := len(t.Rows) - FoldedRows
	if rest <= 1 {
		return t.Lines(indent)
	}
	first := *t
	first.Rows = t.Rows[:FoldedRows]
	return append(first.Lines(indent), fmt.Sprintf("%s… and %s", indent, words.Count(rest, "more "+one, "more "+many)))
}

// FoldedRows is how many rows Top shows.
const FoldedRows = 10
