package dump

import (
	"context"

	"kafsck/export"
	"kafsck/internal/base/exit"
	"kafsck/internal/base/parse"
	"kafsck/internal/logs/records"
	"kafsck/internal/logs/visibility"
	"kafsck/internal/search"
	"kafsck/query"
	"kafsck/replica"
)

// RecordFilter is --where for the commands that have only records. A nil filter keeps all records.
type RecordFilter = whereFilter

// exportedRecords is what a RecordFilter reuses from one exported record to the next.
type exportedRecords struct {
	matcher *search.Matcher
	log     search.Log
	record  records.Record
	state   visibility.TransactionState
	// transactionOf returns state.
	transactionOf func(*records.Record) visibility.TransactionState
}

// NewRecordFilter compiles the expression, or returns nil if it is empty. values is how keys and values are printed.
func NewRecordFilter(expr Expression, values ValueFormat) (*RecordFilter, error) {
	f, err := newWhereFilter(&Options{Selectors: Selectors{Where: expr}, Values: values, Records: true})
	if f == nil || err != nil {
		return nil, err
	}
	if !f.asksRecords() {
		return nil, exit.Usagef("--where uses a field that records do not have: %s", f.Lacks(query.Record)).Hint("kafsck export --help-all lists all fields, with examples")
	}
	f.exported.matcher = f.search.Matcher()
	f.exported.transactionOf = func(*records.Record) visibility.TransactionState { return f.exported.state }
	return f, nil
}

// Keeps reports whether a record matches.
func (w *RecordFilter) Keeps(r *export.Record) bool {
	if w == nil {
		return true
	}
	x := &w.exported
	x.log = w.logOfExport(r.Place, r.File)
	x.state = r.State
	x.record = records.Record{Record: *r.Origin.Record, Frame: r.Origin.Frame, Legacy: r.Origin.Legacy}
	return x.matcher.Record(&x.log, &x.record, &w.doubts)
}

func (w *RecordFilter) logOfExport(p export.Place, file string) search.Log {
	at := query.Place{Partition: p.Partition, TopicID: p.TopicID, Broker: p.Broker, BrokerKnown: p.Broker >= 0, File: file}
	log := w.schemas.logAt(at, decoderOf(parse.Topic(p.Partition)))
	log.TransactionOf = w.exported.transactionOf
	return log
}

// SearchAhead lets the sources leave out the records that a search on all cores has ruled out, and adds their number to
// dropped. The caller still has to ask Keeps about the others, and to call stop at the end.
func (w *RecordFilter) SearchAhead(ctx context.Context, sources []*export.Source, dropped *int64) (stop func()) {
	if w == nil {
		return func() {}
	}
	reader := w.search.Reader(ctx, 1)
	for _, s := range sources {
		if s.Log.Partition.Collected != nil {
			continue // A bundle has single batches instead of segments.
		}
		var file *search.File
		s.Select = func(b *replica.Block) ([]int32, bool) {
			if content := s.Log.Segments[b.Segment].Log; file == nil || file.Content != content {
				file = &search.File{Log: w.logOfExport(s.At, content.Path), Content: content}
			}
			header, result, found := reader.At(file, b.Position)
			isSame := found && header.CRC == b.CRC // A running broker may have replaced the file.
			if !isSame || result.Err != nil || len(result.Untested) > 0 {
				return nil, false
			}
			w.doubts.Caveats.Add(result.Caveats)
			*dropped += result.Searched - int64(len(result.Hits))
			return result.Hits, true
		}
	}
	return reader.Close
}

// needsTransactions reports whether the condition uses transactionState.
func (w *RecordFilter) needsTransactions() bool { return w != nil && w.NeedsTransactions() }
