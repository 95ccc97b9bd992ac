package recordlist

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"

	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/batches"
	"kafsck/tui/state"
	"kafsck/tui/ui"
)

// table holds what all record lists share: rows, marks, the preview, and the key bindings for a record.
type table struct {
	*ui.Table
	session *state.Session
	scope   state.Scope
	with    columns
	rows    []*row
	marked  map[rowID]*row
	preview preview
	// showsBatches is set if the rows follow each other in their logs.
	showsBatches bool
	// lastSearch has the matches that n and N go to in a log; nil means that they go to faults.
	lastSearch *searchScreen

	loading    bool  // a large record is being read for the preview
	lookingUp  bool  // the facts of some rows are being looked up
	noOutcomes bool  // the user stopped the lookup
	unread     error // the last failed read
}

func newTable(w *state.Session, scope state.Scope, with columns) table {
	return table{Table: ui.NewTable(tableRows(nil, with, nil), 1), session: w, scope: scope, with: with, marked: map[rowID]*row{}}
}

// selected returns the row under the cursor, or nil.
func (t *table) selected() *row {
	if i := t.Row(); i >= 0 {
		return t.rows[i]
	}
	return nil
}

// selectedTime returns the timestamp of the selected record or the nearest before it, or -1.
func (t *table) selectedTime() int64 {
	for _, r := range slices.Backward(t.rows[:t.Row()+1]) {
		if r.record != nil {
			return r.record.Timestamp
		}
	}
	return -1
}

// show hands rows to the table and marks them.
func (t *table) show(rows []*row) {
	t.rows = rows
	with := t.with
	with.details = true
	content := tableRows(rows, with, t.session.Quoted)
	if t.showsBatches {
		content.Bracket = func(i int) string { return rows[i].bracket() }
	}
	value := len(content.Columns) - 1
	content.Columns[value].FullText = func(i int) string { return t.longValue(rows[i]) }
	if t.Col == len(t.Rows.Columns)-1 { // the cursor stays on the value when other columns come or go
		t.Col = value
	}
	t.Reset(content)
	t.Col = min(t.Col, value)
	for i, r := range rows {
		if t.marked[r.id()] != nil {
			t.Marks[i] = true
		}
	}
}

// longValue returns the text through which the value of a row scrolls. Like the cell, it begins shortly before the match
// in the results of a search.
func (t *table) longValue(r *row) string {
	const lead = 12
	text := cmp.Or(r.valueStart, r.value)
	if whole := t.recordOf(r); whole != nil {
		text = r.source.decoder.LongCell(whole, keptBytes)
	}
	if t.Match() == nil || r.source.decoder.IsOwn() || !t.Match().Match([]byte(r.value)) {
		return text
	}
	at := t.Match().FindIndex([]byte(text))
	if at == nil {
		return r.value
	}
	return strings.ToValidUTF8(text[max(at[0]-lead, 0):], "")
}

// Restarted forgets the tasks that were cancelled.
func (t *table) Restarted() ui.Task {
	t.loading, t.lookingUp = false, false
	return t.Table.Restarted()
}

// loadedRecord is a record that was too large to keep in its row.
type loadedRecord struct {
	id     rowID
	record *record.Record
	err    error
}

// complete starts to read what the rows on the screen still lack.
func (t *table) complete(ctl ui.Control) {
	if r := t.selected(); r != nil && r.record != nil && !r.complete && t.preview.loaded.id != r.id() && !t.loading {
		t.loading = true
		ctl.Run(func(ctx context.Context) any {
			found, err := r.source.read(ctx, r.at)
			if found == nil && err == nil {
				err = errors.New("the file has changed, and this record is gone")
			}
			return loadedRecord{r.id(), found, err}
		})
	}
	if t.lookingUp || t.noOutcomes {
		return
	}
	var pending []*row
	for i := max(t.Cursor-t.Height, 0); i < min(t.Cursor+2*t.Height, t.Len()); i++ {
		if r := t.rows[t.At(i)]; r.needsFacts() {
			pending = append(pending, r)
		}
	}
	if t.lookingUp = len(pending) > 0; t.lookingUp {
		ctl.Run(lookUpOutcomes(pending))
	}
}

// deliver receives the results of the tasks started by the complete method.
func (t *table) deliver(v any) {
	switch v := v.(type) {
	case loadedRecord:
		t.loading, t.preview.loaded = false, v
	case outcomesFound:
		if t.lookingUp, t.noOutcomes = false, v.err == ui.ErrStopped; !t.noOutcomes {
			t.unread = cmp.Or(ui.CauseFirst(v.err), t.unread)
		}
	}
}

// recordOf returns the whole record of a row, or nil if it is not in memory.
func (t *table) recordOf(r *row) *record.Record {
	switch {
	case r.complete:
		return r.record
	case t.preview.loaded.id == r.id():
		return t.preview.loaded.record
	}
	return nil
}

// recordKeys returns the key bindings that all record lists share. A search covers the area in, or the scope if in is
// nil.
func (t *table) recordKeys(in *area) []ui.Binding {
	return []ui.Binding{
		searchKey(words.If(in == nil, t.session.Describe(t.scope), "this list"), t.selectedTime, func(q Query) ui.Screen { return t.search(q, in) }),
		state.FindKeyBinding,
		ui.Key("d", "compare", "compare with the leader, at this offset", t.onRow(t.compare)),
		{Keys: []string{"e", "w"}, Intent: ui.SaveRecords, Help: "save records: the marked ones, or else the list", Hint: "save"},
		ui.Key("b", "batch", "the record's batch, with its fields and bytes", t.onRow(t.openBatch)),
		ui.Key("K", "same key", "records with the same key, on every replica", t.onRow(t.openKeyHistory)),
	}
}

// enterKey is listed last, so that the status line has room for the keys that nobody would guess.
func (t *table) enterKey() ui.Binding {
	return ui.Enter(words.If(t.preview.wholeScreen, "list", "open"), "the record on the whole screen, or the list again")
}

// search returns the screen of a search that begins in this list.
func (t *table) search(q Query, in *area) ui.Screen {
	t.lastSearch = newSearch(t.session, t.scope, q, in)
	return t.lastSearch
}

// onRow returns an action on the selected row, which does nothing in an empty list.
func (t *table) onRow(do func(*row, ui.Control)) func(ui.Control) {
	return func(ctl ui.Control) {
		if r := t.selected(); r != nil {
			do(r, ctl)
		}
	}
}

// handle handles the intents that all record lists share.
func (t *table) handle(in ui.Intent, ctl ui.Control) ui.Task {
	if in.SwitchesPane() || in == ui.Open {
		t.switchPane(in)
		return nil
	}
	if t.preview.focused && t.preview.Scroll(in) {
		t.preview.followsMatch = false
		return nil
	}
	r := t.selected()
	switch {
	case r == nil:
	case in == ui.Mark && r.record == nil:
		ctl.Notify("this row is not a record")
		return nil
	case in == ui.Mark && t.marked[r.id()] != nil:
		delete(t.marked, r.id())
	case in == ui.Mark:
		marked := *r
		if whole := t.recordOf(r); whole != nil {
			marked.record, marked.complete = whole, true
		}
		t.marked[r.id()] = &marked
	}
	return t.Table.Handle(in, ctl)
}

func (t *table) openBatch(r *row, ctl ui.Control) {
	if r.source.inBundle() {
		ctl.Notify("a bundle has no segment files, so their bytes cannot be shown")
		return
	}
	log, target := r.source.log.AtSegment(r.at.segment), logseek.Position.At(r.at.position)
	ctl.Push(batches.NewBatchAtRecord(t.session, log, target, r.at.nth))
}

func (t *table) compare(r *row, ctl ui.Control) {
	if r.record == nil || r.source.partition == nil {
		ctl.Notify("only records of a topic can be compared with the leader's")
		return
	}
	ctl.Open(state.ScreenRoute{Screen: state.ToDiff, Partition: r.source.partition.index, Log: r.source.id(), Offset: &r.record.Offset})
}

func (t *table) openKeyHistory(r *row, ctl ui.Control) {
	switch whole := t.recordOf(r); {
	case whole == nil || whole.Key == nil || whole.IsControl():
		ctl.Notify("this row has no key")
	case r.source.partition == nil:
		ctl.Push(newSearch(t.session, t.scope, exactKey(whole.Key), &area{name: r.source.label(), logs: sources{r.source}}))
	default:
		ctl.Push(newSearch(t.session, t.session.ScopeOf(r.source.partition.index), exactKey(whole.Key), nil))
	}
}

// Scope is the partition or the topic that is listed or searched.
func (t *table) Scope() state.Scope { return t.scope }

// Partition returns the partition of the selected record.
func (t *table) Partition() int {
	if r := t.selected(); r != nil && r.source.partition != nil {
		return r.source.partition.index
	}
	return t.scope.Partition
}

// markedRows returns the marked rows in the order of their logs.
func (t *table) markedRows() []*row { return inLogOrder(maps.Values(t.marked)) }

func inLogOrder(rows iter.Seq[*row]) []*row {
	return slices.SortedFunc(rows, func(a, b *row) int {
		return cmp.Or(a.source.index-b.source.index, a.at.compare(b.at))
	})
}

// CopyText copies from the marked rows, or else the selected one. A cell is copied in full.
func (t *table) CopyText(kind ui.CopyKind) (string, error) {
	selected := t.selected()
	if selected == nil {
		return "", ui.ErrNothingToCopy
	}
	rows := t.markedRows()
	if len(rows) == 0 || kind == ui.CopyCell {
		rows = []*row{selected}
	}
	var lines []string
	for i, r := range rows {
		switch whole := t.recordOf(r); {
		case kind == ui.CopyCell:
			return t.cellText(r, whole), nil
		case kind == ui.CopyPath:
			lines = append(lines, t.session.Quoted(r.file()))
		case kind == ui.CopyRow:
			lines = append(lines, strings.Join(tableRows(rows, t.with, nil).Cells(i), "\t"))
		case whole == nil:
			return "", ui.ErrNothingToCopy
		default:
			lines = append(lines, ui.JSONLine(r.source.decoder.JSONWithText(whole, r.source.log.AtSegment(r.at.segment).Place())))
		}
	}
	return strings.Join(lines, "\n"), nil
}

func (t *table) cellText(r *row, whole *record.Record) string {
	if whole != nil {
		d := &r.source.decoder
		switch column := t.ColumnNames()[t.Col]; {
		case column == "key" && len(whole.Key) > 0 && d.DecodedKey(whole) == nil && visible.IsText(whole.Key):
			return visible.Escape(string(whole.Key))
		case column == "value" && d.DecodedValue(whole) != nil && visible.IsText(d.DecodedValue(whole)):
			return visible.Escape(string(d.DecodedValue(whole)))
		case column == "value" && len(whole.Value) > 0 && !d.IsSecret(&whole.Record) && visible.IsText(whole.Value):
			return visible.Escape(string(whole.Value))
		}
	}
	return t.Rows.Cells(t.Row())[t.Col]
}

// dumpCommand returns the command that prints the selected row.
func (t *table) dumpCommand() string {
	r := t.selected()
	if r == nil {
		return ""
	}
	command := slices.Concat([]string{"kafsck", "dump", "--records", "--full"}, t.session.SchemaFlags())
	if r.record != nil {
		f := r.record.Frame
		command = append(command, "--positions", ui.Itoa(f.Pos)+".."+ui.Itoa(f.End()-1))
		if f.Kind != segment.Embedded {
			command = append(command, "--offsets", ui.Itoa(r.record.Offset))
		}
	} else {
		command = append(command, "--positions", ui.Itoa(r.at.position))
	}
	return visible.Command(append(command, t.session.Typed(r.file()))...)
}
