package indexrows

import (
	"io"
	"iter"
	"math"

	"kafsck/segment"
)

// Kind is the extension of a file that this package reads, without the dot.
type Kind string

// The kinds of files.
const (
	OffsetIndex Kind = "index"
	TimeIndex   Kind = "timeindex"
	TxnIndex    Kind = "txnindex"
	Snapshot    Kind = "snapshot"
)

// EntrySize returns the size of one entry in bytes.
func (k Kind) EntrySize() int64 {
	switch k {
	case OffsetIndex:
		return segment.IndexEntrySize
	case TimeIndex:
		return segment.TimeEntrySize
	case TxnIndex:
		return segment.TxnEntrySize
	}
	return segment.SnapshotEntrySize
}

// File is an open index file or producer snapshot.
type File struct {
	Kind Kind
	// Shape counts the entries of an index file. It is zero for a snapshot.
	Shape segment.IndexShape
	// Snapshot is the content of a producer snapshot. It is nil for an index file.
	Snapshot *segment.ProducerSnapshot
	// LogSize is the size of the segment's .log file. Open sets it to -1, which means unknown.
	// A caller that sets it gets Row.BeyondLog.
	LogSize int64

	reader     io.ReaderAt
	size       int64
	baseOffset int64
}

// Open reads the summary of a file. baseOffset comes from the file's name. If it is negative, the
// name has none and offsets count from 0.
func Open(kind Kind, r io.ReaderAt, size, baseOffset int64) (f *File, err error) {
	f = &File{Kind: kind, LogSize: -1, reader: r, size: size, baseOffset: max(baseOffset, 0)}
	switch kind {
	case OffsetIndex:
		f.Shape, err = segment.ShapeOfIndex(r, size)
	case TimeIndex:
		f.Shape, err = segment.ShapeOfTimeIndex(r, size)
	case TxnIndex: // Kafka does not preallocate this file, so it has no unused entries.
		f.Shape = segment.IndexShape{Entries: size / segment.TxnEntrySize, Remainder: size % segment.TxnEntrySize}
	default:
		f.Snapshot, err = segment.ReadSnapshot(r, size)
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Flaw describes what is wrong with an entry of a .index or .timeindex.
type Flaw struct {
	// OutOfOrder means that the entry is not greater than the previous one. Either a truncation
	// left an old entry in the file, or one of the two is damaged.
	OutOfOrder bool
	// Damage names a value that no broker writes. It is empty if there is none.
	Damage string
}

// Row is one entry of a file. Only the entry field for the file's kind is set.
type Row struct {
	Kind   Kind
	Number int64 // counted from 0

	Offset   segment.OffsetEntry
	Time     segment.TimeEntry
	Aborted  segment.AbortedTxn
	Producer *segment.ProducerEntry

	Flaw
	// ZeroFilled means that the entry consists of zero bytes although used entries follow it.
	// The first entry of a file is exempt, because zero is a valid value there.
	ZeroFilled bool
	// BeyondLog means that the entry points at or after the end of the .log file.
	BeyondLog bool
	// Refused means that Kafka does not know the entry's version and stops reading the file.
	Refused bool
}

// Damaged reports whether the row proves damage. A crash or a truncation can cause the other flaws.
func (r *Row) Damaged() bool { return r.Damage != "" || r.Refused }

// Line returns a pointer to the struct from lines.go that holds the fields of the row.
func (r *Row) Line() any {
	switch r.Kind {
	case OffsetIndex:
		return new(NewOffsetLine(&r.Offset, r.Flaw))
	case TimeIndex:
		return new(NewTimeLine(&r.Time, r.Flaw))
	case TxnIndex:
		return new(NewAbortedLine(&r.Aborted))
	}
	return new(NewProducerLine(r.Number, r.Producer))
}

// Rows yields the entries in the order of the file, without the unused ones at its end. A row is
// valid only until the next one is yielded. A failed read ends the sequence. Call Rows again for
// each pass over the file.
func (f *File) Rows() iter.Seq2[*Row, error] {
	switch f.Kind {
	case OffsetIndex:
		return f.offsetRows()
	case TimeIndex:
		return f.timeRows()
	case TxnIndex:
		return rowsOf(f.Kind, segment.ScanTxnIndex(f.reader, f.size), func(row *Row, e segment.AbortedTxn) {
			row.Number, row.Aborted, row.Refused = e.Number, e, e.Refused()
		})
	}
	return func(yield func(*Row, error) bool) {
		row := &Row{Kind: f.Kind}
		for i := range f.Snapshot.Producers {
			row.Number, row.Producer = int64(i), &f.Snapshot.Producers[i]
			if !yield(row, nil) {
				return
			}
		}
	}
}

const negativeOffset = "the relative offset is below 0"

func (f *File) offsetRows() iter.Seq2[*Row, error] {
	previous := segment.OffsetEntry{Offset: math.MinInt64, Position: math.MinInt64}
	return rowsOf(f.Kind, segment.ScanIndex(f.reader, f.size, f.baseOffset), func(row *Row, e segment.OffsetEntry) {
		row.Number, row.Offset, row.Flaw, row.BeyondLog = e.Number, e, Flaw{}, false
		if row.ZeroFilled = e.Number > 0 && e.Relative == 0 && e.RawPosition == 0; row.ZeroFilled {
			return // The next entry is compared with the last used one.
		}
		row.OutOfOrder = e.Offset <= previous.Offset || e.Position <= previous.Position
		row.BeyondLog = f.LogSize >= 0 && e.Position >= f.LogSize
		switch {
		case e.Relative < 0:
			row.Damage = negativeOffset
		case e.RawPosition < 0:
			row.Damage = "the position is below 0"
		}
		previous = e
	})
}

func (f *File) timeRows() iter.Seq2[*Row, error] {
	previous := segment.TimeEntry{Timestamp: math.MinInt64, Offset: math.MinInt64}
	return rowsOf(f.Kind, segment.ScanTimeIndex(f.reader, f.size, f.baseOffset), func(row *Row, e segment.TimeEntry) {
		row.Number, row.Time, row.Flaw = e.Number, e, Flaw{}
		if row.ZeroFilled = e.Number > 0 && e.Relative == 0 && e.Timestamp == 0; row.ZeroFilled {
			return // The next entry is compared with the last used one.
		}
		// Kafka requires a higher timestamp for each entry, but allows the offset to repeat.
		row.OutOfOrder = e.Timestamp <= previous.Timestamp || e.Offset < previous.Offset
		switch {
		case e.Relative < 0:
			row.Damage = negativeOffset
		case e.Timestamp < 0:
			row.Damage = "the timestamp is below 0"
		}
		previous = e
	})
}

// rowsOf calls fill for each entry and yields the result. It reuses one Row, because an index can
// have more than a million entries.
func rowsOf[E any](kind Kind, entries iter.Seq2[E, error], fill func(*Row, E)) iter.Seq2[*Row, error] {
	return func(yield func(*Row, error) bool) {
		row := &Row{Kind: kind}
		for e, err := range entries {
			if err != nil {
				yield(nil, err)
				return
			}
			if fill(row, e); !yield(row, nil) {
				return
			}
		}
	}
}
