package dump

import (
	"context"

	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/records/query"
	"kafsck/report/dumptext"
	"kafsck/segment/indexrows"
	"kafsck/verdict"
)

// indexDump prints one index file or producer snapshot.
type indexDump struct {
	*Dumper
	t              *target
	size           int64
	file           *indexrows.File
	headingPrinted bool
	zeros          query.Zeros // consecutive zero-filled entries that have not been printed yet
}

// dumpIndex prints the rows of an index file or producer snapshot that match the filters.
func (d *Dumper) dumpIndex(ctx context.Context, t *target, f rofs.File, size int64) error {
	if !d.canMatch(t.kind) {
		d.out.Note("%s: no entry of a .%s can match %s", t.path, t.kind, d.filterFlags())
		return nil
	}
	file, err := indexrows.Open(indexrows.Kind(t.kind), f, size, t.baseOffset)
	if err != nil {
		d.printFileName(t, size)
		return err
	}
	x := &indexDump{Dumper: d, t: t, size: size, file: file}
	// With a filter, the heading waits for the first match, so that files without one are not listed.
	if problem := x.fileProblem(); !d.hasFilter() || x.summaryMatches() || problem != 0 {
		x.printHeading()
		d.Fail(problem)
	}
	for row, err := range file.Rows() {
		if err != nil || row.Number%1024 == 0 && d.stopped(ctx) {
			return err
		}
		x.addRow(row)
	}
	return nil
}

// fileProblem returns the exit code for a problem of the file as a whole, or 0 if there is none.
func (x *indexDump) fileProblem() verdict.Status {
	switch s := x.file.Snapshot; {
	case s != nil && s.Problem != nil && s.Problem.Limit():
		return exit.Incomplete
	case s != nil && s.Problem != nil, x.file.Shape.Remainder > 0:
		return exit.Findings
	}
	return 0
}

// summaryMatches reports whether --where selects the line that summarises the file.
func (x *indexDump) summaryMatches() bool {
	switch {
	case x.hasRange():
		return false // Ranges select only entries.
	case x.file.Snapshot != nil:
		return x.where.match(query.Line{Kind: query.Snapshot, Snapshot: x.file.Snapshot, SnapshotAt: x.t.baseOffset})
	}
	return x.where.match(query.Line{Kind: query.IndexFile, IndexKind: string(x.t.kind), Index: x.file.Shape})
}

// printHeading prints the file's name and summary, unless they have been printed already.
func (x *indexDump) printHeading() {
	if x.headingPrinted {
		return
	}
	x.headingPrinted = true
	t := x.t
	x.printFileName(t, x.size)
	if hasRelativeOffsets := t.kind == kindIndex || t.kind == kindTimeIndex; hasRelativeOffsets && t.baseOffset < 0 {
		x.out.Note("  the file's name has no base offset: offsets count from 0")
	}
	if x.file.Snapshot != nil {
		x.out.Snapshot(&dumptext.DumpSnapshot{ProducerSnapshot: x.file.Snapshot, Offset: t.baseOffset})
	} else {
		x.out.Index(&dumptext.DumpIndex{Kind: string(t.kind), IndexShape: x.file.Shape})
	}
}

// addRow prints and counts a row if it matches the filters.
func (x *indexDump) addRow(row *indexrows.Row) {
	if row.ZeroFilled {
		x.addZeroFilled(row)
		return
	}
	x.printZeroFilled()
	// An entry that Kafka refuses is shown despite the filters, because it hides all later entries.
	if selected := row.Refused || x.rowInRanges(row) && x.where.matchRow(row); !selected {
		return
	}
	x.printHeading()
	x.sum.Entries++
	if row.Damaged() {
		x.Fail(exit.Findings)
	}
	switch row.Kind {
	case indexrows.OffsetIndex:
		x.out.IndexEntry(&row.Offset, row.Flaw)
	case indexrows.TimeIndex:
		x.out.TimeEntry(&row.Time, row.Flaw)
	case indexrows.TxnIndex:
		x.out.AbortedTxn(&row.Aborted)
	case indexrows.Snapshot:
		x.out.Producer(int(row.Number), row.Producer)
	}
}

// addZeroFilled counts a zero-filled entry. Consecutive ones are printed as one line.
func (x *indexDump) addZeroFilled(row *indexrows.Row) {
	if !x.rowInRanges(row) {
		return
	}
	if x.zeros.Count == 0 {
		x.zeros = query.Zeros{Number: row.Number, Width: row.Kind.EntrySize()}
	}
	x.zeros.Count++
}

// printZeroFilled prints the zero-filled entries that were counted since the last used entry.
func (x *indexDump) printZeroFilled() {
	zeros := &x.zeros
	if zeros.Count > 0 && x.where.match(query.Line{Kind: query.ZeroEntries, Zeros: x.zeros}) {
		x.printHeading()
		x.out.ZeroEntries(zeros.Number, zeros.Count, zeros.Width)
	}
	zeros.Count = 0
}
