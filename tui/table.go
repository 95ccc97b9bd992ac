package tui

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"kafsck/internal/visible"
	"kafsck/internal/words"
)

// table shows rows in a window: only what is visible is asked for. Screens embed it.
type table struct {
	fixed int // columns at the left that do not scroll away
	// unsortableWhy says why rows cannot be sorted or filtered; "" if they can.
	unsortableWhy string

	rows   *rows
	order  []int32 // rows shown, in their order; nil: all as they are
	cursor int     // in what is shown
	first  int     // first visible one
	col    int     // column under the cursor
	left   int     // first visible column after the fixed ones
	widths []int   // widest cell seen
	height int     // visible rows at the last view

	sortCol int // -1: as read
	desc    bool
	// stickToTop keeps a cursor that is on the first line there when rows are reordered.
	stickToTop   bool
	activeFilter *filter
	onlyFaults   bool
	marks        map[int]bool

	arrangement atomic.Int64 // counts changes of sort and filter
	arranging   bool
	stale       bool // rows came while arranging
	cancelled   bool // the user stopped it: everything is shown, as read
}

// newTable returns a table whose first fixed columns do not scroll away.
func newTable(r *rows, fixed int) *table {
	return &table{rows: r, fixed: fixed, sortCol: -1, marks: map[int]bool{}, height: 10}
}

// len is how many rows are shown.
func (t *table) len() int {
	if t.order != nil {
		return len(t.order)
	}
	return t.rows.count
}

// at is the index in rows of the i-th shown one.
func (t *table) at(i int) int {
	if t.order != nil {
		return int(t.order[i])
	}
	return i
}

// row is the index in rows of the selected one, -1 if there is none.
func (t *table) row() int {
	if t.cursor < 0 || t.cursor >= t.len() {
		return -1
	}
	return t.at(t.cursor)
}

// selectRow puts the cursor on a row, if it is shown.
func (t *table) selectRow(row int) bool {
	if t.order == nil {
		if row < 0 || row >= t.rows.count {
			return false
		}
		t.moveTo(row)
		return true
	}
	for i, r := range t.order {
		if int(r) == row {
			t.moveTo(i)
			return true
		}
	}
	return false
}

// visible is the part of what is shown that is on the screen: [from, to).
func (t *table) visible() (from, to int) {
	return t.first, min(t.first+t.height, t.len())
}

// moveTo moves the cursor and keeps it in sight.
func (t *table) moveTo(i int) {
	t.cursor = max(min(i, t.len()-1), 0)
	t.scroll()
}

func (t *table) scroll() { t.first = keepVisible(t.first, t.cursor, t.height, t.len()) }

// reset replaces the content by unrelated rows: it drops the order and the marks.
func (t *table) reset(r *rows) {
	t.rows, t.order = r, nil
	clear(t.marks)
}

// setRows gives new content, with sort, filter and cursor as they are.
func (t *table) setRows(r *rows) task {
	if r.count < t.rows.count {
		t.reset(r)
	}
	t.rows, t.col = r, min(t.col, len(r.columns)-1)
	w := t.arrange()
	t.moveTo(t.cursor)
	return w
}

// bindings returns no keys: those of a table are global.
func (t *table) bindings() []binding { return nil }

// marked returns the marked rows among those shown, in their order.
func (t *table) marked() (out []int32) {
	for i := 0; i < t.len() && len(out) < len(t.marks); i++ {
		if t.marks[t.at(i)] {
			out = append(out, int32(t.at(i)))
		}
	}
	return out
}

// handle takes the intents of tables; false: it is not one of them.
func (t *table) handle(in intent, ctl control) task {
	t.stickToTop = false
	t.moveTo(moveCursor(in, t.cursor, t.height, t.len()))
	switch in {
	case left:
		t.col = max(t.col-1, 0)
	case right:
		t.col = min(t.col+1, len(t.rows.columns)-1)
	case next:
		t.nextFault(1, ctl)
	case previous:
		t.nextFault(-1, ctl)
	case mark:
		if r := t.row(); r >= 0 {
			if t.marks[r] {
				delete(t.marks, r)
			} else {
				t.marks[r] = true
			}
			t.moveTo(t.cursor + 1)
		}
	case nextMark:
		t.toMark(ctl)
	case faults:
		if t.unsortableWhy != "" {
			ctl.notify("%s", t.unsortableWhy)
			return nil
		}
		t.onlyFaults = !t.onlyFaults
		if t.onlyFaults {
			ctl.notify("only faults; z shows all again")
		}
		return t.rearrange()
	case sortBy:
		return t.sort(ctl)
	}
	return nil
}

// nextFault goes to the next row with a fault. It looks at so many rows that it stays below
// a frame's time, and says where it gave up.
func (t *table) nextFault(by int, ctl control) {
	const most = 200_000
	for i, n := t.cursor+by, 0; i >= 0 && i < t.len(); i, n = i+by, n+1 {
		if n == most {
			t.moveTo(i)
			ctl.notify("no fault in %s rows; again to go on", words.Comma(most))
			return
		}
		if t.rows.levelOf(t.at(i)).fault() {
			t.moveTo(i)
			return
		}
	}
	ctl.notify("no further fault in this direction")
}

func (t *table) toMark(ctl control) {
	if len(t.marks) == 0 {
		ctl.notify("no row is marked; space marks one")
		return
	}
	for i := range t.len() {
		k := (t.cursor + 1 + i) % t.len()
		if t.marks[t.at(k)] {
			t.moveTo(k)
			return
		}
	}
	ctl.notify("the marked rows are not among those shown")
}

// filter is the text of the filter.
func (t *table) filter() string {
	if t.activeFilter == nil {
		return ""
	}
	return t.activeFilter.text
}

// setFilter takes what is typed after "/".
func (t *table) setFilter(text string, ctl control) (task, error) {
	if t.unsortableWhy != "" && text != "" {
		return nil, fmt.Errorf("%s", t.unsortableWhy)
	}
	f, err := parseFilter(text, t.rows)
	if err != nil {
		return nil, err
	}
	t.activeFilter = f
	if f.empty() {
		t.activeFilter = nil
	}
	return t.rearrange(), nil
}

// sort goes through ascending, descending and as read for the selected column.
func (t *table) sort(ctl control) task {
	if t.unsortableWhy != "" {
		ctl.notify("%s", t.unsortableWhy)
		return nil
	}
	switch {
	case t.sortCol != t.col:
		t.sortCol, t.desc = t.col, false
	case !t.desc:
		t.desc = true
	default:
		t.sortCol = -1
	}
	return t.rearrange()
}

// unsortable says why rows cannot be sorted, "" if they can.
func (t *table) unsortable() string { return t.unsortableWhy }

// columnNames are the heads of the columns without spaces, as ":sort" and filters take
// them.
func (t *table) columnNames() []string {
	var out []string
	for _, c := range t.rows.columns {
		out = append(out, strings.ReplaceAll(c.name, " ", ""))
	}
	return out
}

// sortByName is ":sort COLUMN".
func (t *table) sortByName(name string, ctl control) (task, error) {
	if name == "" {
		t.sortCol = -1
		return t.rearrange(), nil
	}
	c := columnOf(t.rows.columns, name)
	if c < 0 {
		return nil, fmt.Errorf("there is no column %s", name)
	}
	if t.unsortableWhy != "" {
		return nil, fmt.Errorf("%s", t.unsortableWhy)
	}
	if t.col = c; t.sortCol == c && t.desc {
		t.desc = false
		return t.rearrange(), nil
	}
	return t.sort(ctl), nil
}

// position says where the cursor is.
func (t *table) position() string {
	n, all := t.len(), t.rows.count
	text := "none"
	if n > 0 {
		text = words.Comma(t.cursor+1) + "/" + words.Comma(n)
	}
	if n != all {
		text += " of " + words.Comma(all)
	}
	if t.onlyFaults {
		text = "z faults only  " + text
	}
	if len(t.marks) > 0 {
		text = words.Count(len(t.marks), "mark", "marks") + "  " + text
	}
	if t.arranging {
		text = "… " + text
	}
	if t.cancelled {
		text = "stopped: neither sorted nor filtered  " + text
	}
	return text
}

// copyText gives what is selected; of rows: all marked ones, else the one under the
// cursor.
func (t *table) copyText(kind copyKind) (string, error) {
	if t.row() < 0 || kind == copyPath && t.rows.path == nil {
		return "", errNothingToCopy
	}
	if kind == copyCell {
		return t.rows.cells(t.row())[t.col], nil
	}
	var lines []string
	for _, row := range t.selection() {
		switch r := int(row); {
		case kind == copyRow:
			lines = append(lines, strings.Join(t.rows.cells(r), "\t"))
		case kind == copyJSON:
			lines = append(lines, jsonLine(t.rows.object(r)))
		case t.rows.path(r) != "":
			lines = append(lines, visible.Command(t.rows.path(r)))
		}
	}
	return strings.Join(lines, "\n"), nil
}

// selection are the marked rows in the order shown, else the selected one.
func (t *table) selection() []int32 {
	if marked := t.marked(); marked != nil || t.row() < 0 {
		return marked
	}
	return []int32{int32(t.row())}
}

// save writes what is shown: the marked rows, or all that pass the filter.
func (t *table) save(format string) (func(io.Writer) error, error) {
	order := t.order
	if len(t.marks) > 0 {
		if order = t.marked(); order == nil {
			return nil, errMarksHidden
		}
	}
	return t.rows.saver(format, order), nil
}

var errMarksHidden = errors.New("the marked rows are not among those shown")

// restarted is told that the works of the screen were given up, an arrangement among
// them.
func (t *table) restarted() task {
	if !t.arranging {
		return nil
	}
	return t.rearrange()
}

// sortDescending sets the initial order. The cursor stays on the top row until a key is pressed.
func (t *table) sortDescending(column int) { t.sortCol, t.desc, t.stickToTop = column, true, true }
