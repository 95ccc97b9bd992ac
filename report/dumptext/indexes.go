package dumptext

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"

	"kafsck/internal/words"
	"kafsck/report/recordtext"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

// rowTable prints the entries of an index file or snapshot one at a time, so that the file never
// has to fit in memory. A column widens when a longer cell arrives, which keeps most rows aligned.
type rowTable struct {
	columns       []rowColumn
	headerPrinted bool
	fields        []indexrows.Field // the field that each column shows; nil for a snapshot
	cells         []string          // reused for each row
}

type rowColumn struct {
	heading   string
	alignLeft bool
	width     int
}

// timeColumn returns a column that is wide enough for a timestamp from the start.
func timeColumn(heading string) rowColumn {
	return rowColumn{heading: heading, alignLeft: true, width: len(recordtext.Time(0))}
}

// newIndexTable returns a table of the fields that have a heading in package indexrows.
func newIndexTable(kind indexrows.Kind) (table rowTable) {
	for _, f := range kind.Fields() {
		if f.Heading == "" {
			continue
		}
		column := rowColumn{heading: f.Heading}
		if f.Type == indexrows.Time {
			column = timeColumn(f.Heading)
		}
		table.columns, table.fields = append(table.columns, column), append(table.fields, f)
	}
	return table
}

// indexRow prints an entry of an index file. line points at a struct of package indexrows.
func (t *dumpText) indexRow(line any) {
	cells := t.rows.cells[:0]
	for _, f := range t.rows.fields {
		if n, _ := f.Number(line); f.Type == indexrows.Time {
			cells = append(cells, recordtext.Time(n))
		} else {
			cells = append(cells, decimal(n))
		}
	}
	t.rows.cells = cells
	t.tableRow(cells...)
}

// tableRow prints one row, and the header before the first one.
func (t *dumpText) tableRow(cells ...string) {
	columns := t.rows.columns
	if !t.rows.headerPrinted {
		t.rows.headerPrinted = true
		headings := make([]string, len(columns))
		for i := range columns {
			headings[i], columns[i].width = columns[i].heading, max(columns[i].width, utf8.RuneCountInString(cells[i]))
		}
		t.tableRow(headings...)
	}
	b := t.buf[:0]
	for i, cell := range cells {
		// Cells hold only numbers, times and fixed words, so each rune is one column wide.
		c, width := &columns[i], utf8.RuneCountInString(cell)
		c.width = max(c.width, width)
		if b = append(b, "  "...); c.alignLeft {
			b = appendSpaces(append(b, cell...), c.width-width)
		} else {
			b = append(appendSpaces(b, c.width-width), cell...)
		}
	}
	t.writeBuffer(bytes.TrimRight(b, " "))
}

func appendSpaces(b []byte, count int) []byte {
	for range count {
		b = append(b, ' ')
	}
	return b
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }

func (t *dumpText) Index(x *DumpIndex) {
	t.rows = newIndexTable(indexrows.Kind(x.Kind))
	t.rows.columns[0].width = len(decimal(x.Entries - 1))
	line := "  " + words.Count(x.Entries, "entry", "entries")
	if x.Entries == 0 {
		line = "  no entries"
	}
	if x.ZeroEntries > 0 {
		line += ", followed by " + words.Count(x.ZeroEntries, "unused entry", "unused entries") + " (preallocated zeros)"
	}
	t.line(line)
	if x.Remainder > 0 {
		t.linef("  MALFORMED: the file ends with an incomplete entry of %s, which Kafka ignores", words.ExactBytes(x.Remainder))
	}
}

func (t *dumpText) IndexEntry(e *segment.OffsetEntry, flaw EntryFlaw) {
	t.indexRow(new(indexrows.NewOffsetLine(e, flaw)))
	t.flaw(flaw, e.Pos())
}

func (t *dumpText) TimeEntry(e *segment.TimeEntry, flaw EntryFlaw) {
	t.indexRow(new(indexrows.NewTimeLine(e, flaw)))
	t.flaw(flaw, e.Pos())
}

func (t *dumpText) flaw(f EntryFlaw, pos int64) {
	if f.Damage != "" {
		t.linef("      DAMAGED at position %d: %s", pos, f.Damage)
	}
	if f.OutOfOrder {
		t.linef("      out of order at position %d: not greater than the previous entry. One of the two is damaged or left over from a truncation.", pos)
	}
}

func (t *dumpText) ZeroEntries(number, n, width int64) {
	t.linef("      %s at position %d, before used entries; a crash or disk damage can cause this", words.Count(n, "zero-filled entry", "zero-filled entries"), number*width)
}

func (t *dumpText) AbortedTxn(e *segment.AbortedTxn) {
	t.indexRow(new(indexrows.NewAbortedLine(e)))
	if e.Refused() {
		t.linef("      MALFORMED at position %d: unknown version %d; Kafka rejects this entry and all later ones", e.Pos(), e.Version)
	}
}

const producerTimeColumn = 4

func (t *dumpText) Snapshot(s *DumpSnapshot) {
	// These columns are declared here because some of them combine two fields.
	t.rows = rowTable{columns: []rowColumn{
		{heading: "producer"}, {heading: "epoch"}, {heading: "last batch", alignLeft: true}, {heading: "sequences", alignLeft: true},
		timeColumn("last timestamp"), {heading: "coordinator epoch"}, {heading: "open transaction", alignLeft: true},
	}}
	if t.opt.Narrow {
		t.rows.columns = slices.Delete(t.rows.columns, producerTimeColumn, producerTimeColumn+1)
	}
	as := ""
	if s.Offset >= 0 {
		as = fmt.Sprintf(", taken at offset %d", s.Offset)
	}
	if s.Problem == nil || s.Problem.Kind != "short" {
		t.linef("  version %d, %s%s", s.Version, words.Quantity(s.Count, "producer"), as)
	}
	switch p := s.Problem; {
	case p == nil && s.TrailingBytes > 0:
		t.linef("  %s after the last producer; Kafka ignores %s", words.ExactBytes(s.TrailingBytes), words.Plural(s.TrailingBytes, "it", "them"))
	case p == nil:
	case p.Limit():
		t.linef("  NOT READ: the snapshot has %s, but kafsck reads %s", p.Got, p.Want)
	default:
		t.linef("  MALFORMED: %s", p)
		if indexrows.NewSnapshotLine(s.ProducerSnapshot, s.Offset).LeftBehind {
			t.linef("    the snapshot is valid except for the last %s, left over from an older and longer file", words.ExactBytes(s.TrailingBytes))
		}
		t.line("    Kafka deletes this snapshot and rebuilds the producer state from an older one and the log")
	}
}

func (t *dumpText) Producer(_ int, e *segment.ProducerEntry) {
	batch, sequences, open := "-", "-", "-"
	if e.HasBatch() {
		batch = words.Inclusive(e.FirstOffset(), e.LastOffset)
		sequences = words.Inclusive(int64(e.FirstSequence()), int64(e.LastSequence))
	}
	if e.CurrentTxnFirstOffset != -1 {
		open = "from offset " + decimal(e.CurrentTxnFirstOffset)
	}
	cells := []string{decimal(e.ProducerID), strconv.Itoa(int(e.ProducerEpoch)), batch, sequences, recordtext.Time(e.Timestamp), idOr(e.CoordinatorEpoch, "-"), open}
	if t.opt.Narrow {
		cells = slices.Delete(cells, producerTimeColumn, producerTimeColumn+1)
	}
	t.tableRow(cells...)
}
