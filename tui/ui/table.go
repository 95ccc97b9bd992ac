package ui

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync/atomic"

	"kafsck/internal/words"
	"kafsck/records/pattern"
)

// Table shows rows in a window, and requests only the visible ones. Screens embed it.
type Table struct {
	fixed int // columns at the left that do not scroll away
	// UnsortableWhy says why rows cannot be sorted; "" if they can.
	UnsortableWhy string

	Rows     *Rows
	order    []int32 // indexes of the shown rows, in order; nil shows all rows in their original order
	Viewport         // among the rows that are shown
	Col      int     // column under the cursor
	left     int     // first visible column after the fixed ones
	widths   []int   // widest cell seen
	width    int     // of the last frame
	shift    int     // how many cells of the last column have scrolled away

	sortCol int // -1 keeps the original order
	desc    bool
	// stickToTop keeps the cursor on the first line, if it is there, when rows are reordered.
	stickToTop   bool
	activeFilter *filter
	highlighted  *filter // shown like a filter's matches, without leaving out rows
	onlyFaults   bool
	hidesCursor  bool
	Marks        map[int]bool

	arrangement atomic.Int64 // counts changes of sort and filter
	arranging   bool
	stale       bool // new rows arrived during a sort or filter
	cancelled   bool // the user stopped the sort or filter, so all rows are shown in their original order
}

// NewTable returns a table whose first fixed columns do not scroll away.
func NewTable(r *Rows, fixed int) *Table {
	return &Table{Rows: r, fixed: fixed, sortCol: -1, Marks: map[int]bool{}, Viewport: Viewport{Height: 10}}
}

// Len is how many rows are shown.
func (t *Table) Len() int {
	if t.order != nil {
		return len(t.order)
	}
	return t.Rows.Count
}

// At returns the index in Rows of the i-th shown row.
func (t *Table) At(i int) int {
	if t.order != nil {
		return int(t.order[i])
	}
	return i
}

// Row returns the index in Rows of the selected row, or -1.
func (t *Table) Row() int {
	if t.Cursor < 0 || t.Cursor >= t.Len() {
		return -1
	}
	return t.At(t.Cursor)
}

// SelectRow puts the cursor on a row, if it is shown.
func (t *Table) SelectRow(row int) bool {
	if t.order != nil {
		row = slices.Index(t.order, int32(row))
	}
	if row < 0 || row >= t.Len() {
		return false
	}
	t.MoveTo(row)
	return true
}

// Visible returns the range [from, to) of the shown rows that is on the screen.
func (t *Table) Visible() (from, to int) {
	return t.First, min(t.First+t.Height, t.Len())
}

// MoveTo moves the cursor and keeps it in sight.
func (t *Table) MoveTo(i int) { t.Select(i, t.Len()) }

// Reset replaces the content by unrelated rows: it drops the order and the marks.
func (t *Table) Reset(r *Rows) {
	t.Rows, t.order = r, nil
	clear(t.Marks)
}

// SetRows replaces the rows, keeping the sort, the filter and the cursor.
func (t *Table) SetRows(r *Rows) Task {
	if r.Count < t.Rows.Count {
		t.Reset(r)
	}
	t.ReplaceRows(r)
	w := t.arrange()
	t.MoveTo(t.Cursor)
	return w
}

// ReplaceRows is SetRows without the sorting and filtering. The new rows may have fewer columns.
func (t *Table) ReplaceRows(r *Rows) {
	if !slices.Equal(t.Rows.names(), r.names()) {
		t.widths = nil // they were those of other columns
	}
	t.Rows, t.Col = r, max(min(t.Col, len(r.Columns)-1), 0)
	if t.sortCol >= len(r.Columns) {
		t.sortCol = -1
	}
}

// marked returns the marked rows among those shown, in their order.
func (t *Table) marked() (out []int32) {
	for i := 0; i < t.Len() && len(out) < len(t.Marks); i++ {
		if t.Marks[t.At(i)] {
			out = append(out, int32(t.At(i)))
		}
	}
	return out
}

// Handle handles the intents that apply to tables, and ignores others.
func (t *Table) Handle(in Intent, ctl Control) Task {
	t.stickToTop = false
	t.MoveTo(MoveCursor(in, t.Cursor, t.Height, t.Len()))
	if t.UnsortableWhy != "" && in == SortBy {
		ctl.Notify("%s", t.UnsortableWhy)
		return nil
	}
	switch in {
	case Left:
		t.moveLeft()
	case Right:
		t.moveRight()
	case Next, Previous:
		allMatch := cmp.Or(t.activeFilter, t.highlighted) != nil
		if !t.Find(in.Direction(), func(row int) bool { return allMatch || t.Rows.LevelOf(row).Fault() }) {
			ctl.Notify("%s", words.If(allMatch, NoFurtherMatch, "no further fault in this direction"))
		}
	case Mark:
		if r := t.Row(); r >= 0 {
			if t.Marks[r] {
				delete(t.Marks, r)
			} else {
				t.Marks[r] = true
			}
			t.MoveTo(t.Cursor + 1)
		}
	case NextMark:
		t.toMark(ctl)
	case Faults:
		t.onlyFaults = !t.onlyFaults
		if t.onlyFaults {
			ctl.Notify("showing only rows with a fault; z shows all rows again")
		}
		return t.Rearrange()
	case SortBy:
		return t.sort()
	}
	return nil
}

// GoToPercent implements Proportional for a table that has all its rows.
func (t *Table) GoToPercent(percent int64, _ Control) Task {
	t.stickToTop = false
	t.MoveTo(int(Share(int64(t.Len()), percent)))
	return nil
}

// Share returns a percentage of any total, rounded down.
func Share(total, percent int64) int64 { return total/100*percent + total%100*percent/100 }

// NoFurtherMatch answers n and N at the ends of a search.
const NoFurtherMatch = "no further match in this direction"

// Find moves the cursor to the nearest row in the direction of step that matches, if there is one.
func (t *Table) Find(step int, matches func(row int) bool) bool {
	for i := t.Cursor + step; i >= 0 && i < t.Len(); i += step {
		if matches(t.At(i)) {
			t.MoveTo(i)
			return true
		}
	}
	return false
}

func (t *Table) toMark(ctl Control) {
	if len(t.Marks) == 0 {
		ctl.Notify("no row is marked; space marks one")
		return
	}
	for i := range t.Len() {
		k := (t.Cursor + 1 + i) % t.Len()
		if t.Marks[t.At(k)] {
			t.MoveTo(k)
			return
		}
	}
	ctl.Notify("%v", errMarksHidden)
}

// ShowMatches declares that all rows are matches of a search. It marks the text, if there is one, wherever a cell has it.
func (t *Table) ShowMatches(text string) {
	t.highlighted = &filter{}
	if text != "" {
		t.highlighted.terms = []filterTerm{{pattern: Pattern(text)}}
	}
}

// Match returns the pattern that ShowMatches marks, or nil.
func (t *Table) Match() *pattern.Pattern {
	if t.highlighted == nil || len(t.highlighted.terms) == 0 {
		return nil
	}
	return t.highlighted.terms[0].pattern
}

// Filter is the text of the filter.
func (t *Table) Filter() string {
	if t.activeFilter == nil {
		return ""
	}
	return t.activeFilter.text
}

// SetFilter applies the text typed after "/".
func (t *Table) SetFilter(text string, ctl Control) error {
	f, err := ParseFilter(text, t.Rows)
	if err != nil {
		return err
	}
	t.activeFilter = f
	if f.Empty() {
		t.activeFilter = nil
	}
	ctl.Run(t.Rearrange())
	return nil
}

// sort cycles the selected column through ascending, descending and the original order.
func (t *Table) sort() Task {
	switch {
	case t.sortCol != t.Col:
		t.sortCol, t.desc = t.Col, false
	case !t.desc:
		t.desc = true
	default:
		t.sortCol = -1
	}
	return t.Rearrange()
}

// Unsortable says why rows cannot be sorted, "" if they can.
func (t *Table) Unsortable() string { return t.UnsortableWhy }

// ColumnNames returns the column headings without spaces, as ":sort" and filters accept them.
func (t *Table) ColumnNames() []string {
	var out []string
	for _, c := range t.Rows.Columns {
		out = append(out, strings.ReplaceAll(c.name, " ", ""))
	}
	return out
}

// SortByName implements ":sort COLUMN". Without a name, it restores the original order.
func (t *Table) SortByName(name string, ctl Control) error {
	c := columnOf(t.Rows.Columns, name)
	switch {
	case name == "":
	case c < 0:
		return fmt.Errorf("there is no column %s", name)
	case t.UnsortableWhy != "":
		return errors.New(t.UnsortableWhy)
	default:
		t.Col = c
	}
	t.desc = t.sortCol == c && !t.desc
	t.sortCol = c
	ctl.Run(t.Rearrange())
	return nil
}

// Position says where the cursor is.
func (t *Table) Position() string {
	n, all := t.Len(), t.Rows.Count
	text := "none"
	if n > 0 {
		text = words.Comma(t.Cursor+1) + "/" + words.Comma(n)
	}
	if n != all {
		text += " of " + words.Comma(all)
	}
	if t.onlyFaults {
		text = "z faults only  " + text
	}
	text = CountMarks(len(t.Marks)) + text
	if t.arranging {
		text = "… " + text
	}
	if t.cancelled {
		text = "sorting and filtering stopped  " + text
	}
	return text
}

// CountMarks returns the prefix of the position text for n marked rows, or "" if n is 0.
func CountMarks(n int) string { return words.If(n == 0, "", words.Count(n, "mark", "marks")+"  ") }

// CopyText returns the selection as text. When copying rows, it uses the marked ones, or else the one under the cursor.
func (t *Table) CopyText(kind CopyKind) (string, error) {
	if t.Row() < 0 || kind == CopyPath && t.Rows.Path == nil {
		return "", ErrNothingToCopy
	}
	if kind == CopyCell {
		return t.Rows.Cells(t.Row())[t.Col], nil
	}
	rows := t.marked()
	if rows == nil {
		rows = []int32{int32(t.Row())}
	}
	var lines []string
	for _, row := range rows {
		switch r := int(row); {
		case kind == CopyRow:
			lines = append(lines, strings.Join(t.Rows.Cells(r), "\t"))
		case kind == CopyJSON:
			lines = append(lines, JSONLine(t.Rows.object(r)))
		case t.Rows.Path(r) != "":
			lines = append(lines, t.Rows.Path(r))
		}
	}
	return strings.Join(lines, "\n"), nil
}

// Save writes what is shown: the marked rows, or all that pass the filter.
func (t *Table) Save(format string) (func(io.Writer) error, error) {
	order := t.order
	if len(t.Marks) > 0 {
		if order = t.marked(); order == nil {
			return nil, errMarksHidden
		}
	}
	return t.Rows.Saver(format, order), nil
}

var errMarksHidden = errors.New("the filter hides all marked rows")

// Restarted resumes a sort or filter that was cancelled with the screen's other tasks.
func (t *Table) Restarted() Task {
	if !t.arranging {
		return nil
	}
	return t.Rearrange()
}

// SortDescending sets the initial order. The cursor stays on the top row until a key is pressed.
func (t *Table) SortDescending(column int) { t.sortCol, t.desc, t.stickToTop = column, true, true }

// Preview draws the first rows as a table without a cursor.
func Preview(r *Rows, w, h int, st *Theme) string {
	t := NewTable(r, 1)
	t.hidesCursor = true
	return t.ViewTable(w, h, st)
}

// Unmatched returns the text of a filter that leaves no row, if it is one that could also be searched for in records.
func (t *Table) Unmatched() string {
	if t.activeFilter == nil || t.arranging || t.Len() > 0 {
		return ""
	}
	var texts []string
	for i, w := range splitWords(t.activeFilter.text) {
		if w.not || i >= len(t.activeFilter.terms) || t.activeFilter.terms[i].pattern == nil {
			return ""
		}
		texts = append(texts, w.text)
	}
	return strings.Join(texts, " ")
}
