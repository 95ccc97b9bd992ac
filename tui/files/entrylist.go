package files

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/logdir/logseek"
	"kafsck/segment/indexrows"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// maxEntries limits the number of entries in memory. The screen says so when a file has more.
const maxEntries = 1_000_000

// entryLayout selects the fields of package indexrows that the browser shows for one kind of file.
type entryLayout struct {
	kind    indexrows.Kind
	columns []entryColumn
}

// entryColumn gives a field a heading that is short enough for a narrow terminal.
type entryColumn struct{ heading, field string }

var entryLayouts = map[logdir.Kind]entryLayout{
	logdir.KindIndex:     {indexrows.OffsetIndex, []entryColumn{{"entry", "entry"}, {"offset", "offset"}, {"position", "logPosition"}}},
	logdir.KindTimeIndex: {indexrows.TimeIndex, []entryColumn{{"entry", "entry"}, {"offset", "offset"}, {"time", "timestamp"}}},
	logdir.KindTxnIndex: {indexrows.TxnIndex, []entryColumn{
		{"entry", "entry"}, {"producer", "producerId"}, {"first", "firstOffset"}, {"last", "lastOffset"}, {"stable", "lastStableOffset"},
	}},
	logdir.KindProducerSnapshot: {indexrows.Snapshot, []entryColumn{
		{"producer", "producerId"}, {"epoch", "producerEpoch"}, {"first", "firstOffset"}, {"last", "lastOffset"},
		{"sequence", "lastSequence"}, {"time", "timestamp"}, {"coordinator", "coordinatorEpoch"}, {"open from", "openFrom"},
	}},
}

// entryList is the content of an index file or a producer snapshot.
type entryList struct {
	entries   []entry
	entrySize int64 // 0 for a snapshot, where no finding points at a single entry
	summary   string
	warning   string
}

// entry holds the parts of a row that the screen needs.
type entry struct {
	cells [8]int64       // in the order of the columns; -1 if the row has no value
	flaw  *entryFlaw     // the worst flaw; never nil
	batch logseek.Target // the batch that the entry points at, or noBatch
}

// entryFlaw holds the severity and the description of a flaw.
type entryFlaw struct {
	level narrate.Level
	text  string
}

var (
	flawNone       = &entryFlaw{}
	flawNegative   = &entryFlaw{narrate.LevelDamage, "damaged: contains a negative value"}
	flawVersion    = &entryFlaw{narrate.LevelDamage, "unknown version: Kafka rejects this entry and all later ones"}
	flawZeroFilled = &entryFlaw{narrate.LevelWarning, "zero-filled, although used entries follow"}
	flawOutOfOrder = &entryFlaw{narrate.LevelWarning, "out of order: not greater than the previous entry"}
	flawBeyondLog  = &entryFlaw{narrate.LevelWarning, "points beyond the end of the .log"}
)

// worstFlaw returns the most serious flaw of a row, because the table has room for only one.
func worstFlaw(row *indexrows.Row) *entryFlaw {
	switch {
	case row.Refused:
		return flawVersion
	case row.Damage != "":
		return flawNegative
	case row.ZeroFilled:
		return flawZeroFilled
	case row.OutOfOrder:
		return flawOutOfOrder
	case row.BeyondLog:
		return flawBeyondLog
	}
	return flawNone
}

// noBatch is the target of a producer that has neither a batch nor an open transaction.
var noBatch = logseek.Position.At(-1)

// batchOf returns the batch that Enter opens on a row.
func batchOf(row *indexrows.Row) logseek.Target {
	switch {
	case row.Kind == indexrows.OffsetIndex:
		return logseek.Position.At(max(row.Offset.Position, 0))
	case row.Kind == indexrows.TimeIndex:
		return logseek.Offset.At(row.Time.Offset)
	case row.Kind == indexrows.TxnIndex:
		return logseek.Offset.At(row.Aborted.FirstOffset)
	case row.Producer.HasBatch():
		return logseek.Offset.At(row.Producer.LastOffset)
	case row.Producer.CurrentTxnFirstOffset >= 0:
		return logseek.Offset.At(row.Producer.CurrentTxnFirstOffset)
	}
	return noBatch
}

// fields returns the field of each column.
func (l entryLayout) fields() (list []indexrows.Field) {
	all := l.kind.Fields()
	for _, c := range l.columns {
		list = append(list, all[slices.IndexFunc(all, func(f indexrows.Field) bool { return f.Name == c.field })])
	}
	return list
}

// read loads up to maxEntries entries. After a failed read it returns the entries before the failure.
func (l entryLayout) read(r io.ReaderAt, size, baseOffset, logSize int64) (*entryList, error) {
	list := &entryList{}
	file, err := indexrows.Open(l.kind, r, size, baseOffset)
	if err != nil {
		return list, err
	}
	file.LogSize = logSize
	list.describe(file, baseOffset)
	fields := l.fields()
	for row, err := range file.Rows() {
		if err != nil || len(list.entries) == maxEntries {
			return list, err
		}
		e, line := entry{flaw: worstFlaw(row), batch: batchOf(row)}, row.Line()
		for i := range fields {
			e.cells[i], _ = fields[i].Number(line)
		}
		list.entries = append(list.entries, e)
	}
	return list, nil
}

// describe sets the summary and the warning that appear above the table.
func (list *entryList) describe(file *indexrows.File, baseOffset int64) {
	var warnings []string
	count := file.Shape.Entries
	if s := file.Snapshot; s != nil {
		count = int64(len(s.Producers))
		list.summary = fmt.Sprintf("version %d, %s", s.Version, words.Count(s.Count, "producer", "producers"))
		if baseOffset >= 0 {
			list.summary += ", taken at offset " + ui.Itoa(baseOffset)
		}
		if p := s.Problem; p != nil {
			warnings = append(warnings, p.Error()+words.If(p.Limit(), "", ". Kafka deletes this snapshot and rebuilds the producer state from an older one and the log"))
		}
	} else {
		list.entrySize, list.summary = file.Kind.EntrySize(), words.Count(count, "entry", "entries")
		if unused := file.Shape.ZeroEntries; unused > 0 {
			list.summary += ", followed by " + words.Count(unused, "unused entry", "unused entries") + " (preallocated zeros)"
		}
		if rest := file.Shape.Remainder; rest > 0 {
			warnings = append(warnings, "the file ends with an incomplete entry of "+words.ExactBytes(rest)+", which Kafka ignores")
		}
	}
	if count > maxEntries {
		warnings = append(warnings, "only the first "+words.Comma(maxEntries)+" of "+words.Comma(count)+" entries are listed; press x for a command that prints all")
	}
	list.warning = strings.Join(warnings, "; ")
}

// rows returns the table for a list of entries.
func (l entryLayout) rows(entries []entry) *ui.Rows {
	rows := &ui.Rows{Count: len(entries), Severity: func(i int) narrate.Level { return entries[i].flaw.level }}
	for k, field := range l.fields() {
		cell := func(i int) int64 { return entries[i].cells[k] }
		column := ui.NumberColumn(l.columns[k].heading, func(n int64) string { return words.If(n == -1, "-", ui.Itoa(n)) }, cell)
		if field.Type == indexrows.Time {
			column = ui.TimeColumn(l.columns[k].heading, ui.Timestamp, cell)
		}
		rows.Columns = append(rows.Columns, column)
	}
	if l.kind != indexrows.Snapshot { // The producers of a snapshot have no flaws of their own.
		rows.Columns = append(rows.Columns, ui.TextColumn("what", 80, func(i int) string { return entries[i].flaw.text }).Growing())
	}
	return rows
}
