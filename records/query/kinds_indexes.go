package query

import "kafsck/segment/indexrows"

// The kinds of lines of index files and producer snapshots. Package indexrows declares their fields.
var (
	IndexFile = indexKind("index-file", "a .index, .timeindex or .txnindex; its entries follow",
		func(l *Line) indexrows.FileLine { return indexrows.NewFileLine(l.IndexKind, l.Index) })

	IndexEntry = indexKind("index-entry", "an entry of a .index",
		func(l *Line) indexrows.OffsetLine { return indexrows.NewOffsetLine(l.Offset, l.flaw()) })

	TimeEntry = indexKind("time-index-entry", "an entry of a .timeindex",
		func(l *Line) indexrows.TimeLine { return indexrows.NewTimeLine(l.Time, l.flaw()) })

	ZeroEntries = indexKind("zero-entries", "zero-filled entries that are followed by others",
		func(l *Line) indexrows.ZerosLine {
			return indexrows.NewZerosLine(l.Zeros.Number, l.Zeros.Count, l.Zeros.Width)
		})

	AbortedTxn = indexKind("aborted-transaction", "an entry of a .txnindex",
		func(l *Line) indexrows.AbortedLine { return indexrows.NewAbortedLine(l.Aborted) })

	Snapshot = indexKind("producer-snapshot", "a .snapshot; its producers follow",
		func(l *Line) indexrows.SnapshotLine { return indexrows.NewSnapshotLine(l.Snapshot, l.SnapshotAt) })

	Producer = indexKind("producer", "a producer of a .snapshot",
		func(l *Line) indexrows.ProducerLine { return indexrows.NewProducerLine(l.Number, l.Producer) })
)

func (l *Line) flaw() indexrows.Flaw {
	return indexrows.Flaw{OutOfOrder: l.OutOfOrder, Damage: l.Damage}
}

// indexKind returns a kind that has the fields of the struct T.
func indexKind[T any](name, doc string, convert func(*Line) T) *Kind {
	var fields []Field
	for _, source := range indexrows.FieldsOf[T]() {
		f := Field{Name: source.Name, Doc: source.Doc, Maybe: source.Optional}
		switch source.Type {
		case indexrows.Bool:
			f.Type, f.get = Bool, func(l *Line) value { return truth(source.Bool(new(convert(l)))) }
		case indexrows.Text:
			f.Type, f.get = Text, func(l *Line) value {
				s := source.Text(new(convert(l)))
				return value{s: s, ok: s != "" || !source.Optional}
			}
		default:
			f.Type, f.get = Number, func(l *Line) value {
				n, present := source.Number(new(convert(l)))
				return value{n: n, ok: present}
			}
		}
		if source.Type == indexrows.Time {
			f.Type = Time
			fields = append(fields, alias("time", f.Name, []Field{f}))
		}
		fields = append(fields, f)
	}
	return fileKind(name, doc, fields...)
}
