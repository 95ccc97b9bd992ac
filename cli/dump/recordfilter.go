package dump

import (
	"context"

	"kafsck/batch"
	"kafsck/internal/exit"
	"kafsck/internal/parse"
	"kafsck/records/export"
	"kafsck/records/query"
	"kafsck/records/search"
	"kafsck/replica/block"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// RecordFilter is --where and --key for the commands that have only records. A nil filter keeps all records.
type RecordFilter = whereFilter

// exportedRecords is what a RecordFilter reuses from one exported record to the next.
type exportedRecords struct {
	matcher *search.Matcher
	log     search.Log
	record  segment.Record
	state   visibility.TransactionState
	// transactionOf returns state.
	transactionOf func(*segment.Record) visibility.TransactionState
}

// NewRecordFilter compiles --where and --key, or returns nil without them. values is how keys and values are printed.
func NewRecordFilter(s Selectors, values ValueFormat) (*RecordFilter, error) {
	f, err := newWhereFilter(&Options{Selectors: s, Values: values, Records: true})
	if f == nil || err != nil {
		return nil, err
	}
	if !f.asksRecords() {
		return nil, exit.Usagef("--where uses a field that records do not have: %s", f.Lacks(query.Record)).Hint("kafsck export --help-all lists all fields, with examples")
	}
	f.exported.matcher = f.search.Matcher()
	f.exported.transactionOf = func(*segment.Record) visibility.TransactionState { return f.exported.state }
	return f, nil
}

// ErrKeyEffect refuses a condition that no record could satisfy.
var ErrKeyEffect error = exit.Usagef("--where: only kafsck export --lost knows the field %s", query.KeyEffect)

// AsksKeyEffect reports whether the condition uses that field.
func (w *RecordFilter) AsksKeyEffect() bool { return w != nil && w.Uses(query.KeyEffect) }

// Keeps reports whether a record matches.
func (w *RecordFilter) Keeps(r *export.Record) bool {
	if w == nil {
		return true
	}
	x := &w.exported
	x.log = w.logOfExport(r.Place, r.File)
	x.state = r.State
	if r.Lost != nil {
		x.log.KeyEffect = r.Lost.KeyEffect
	}
	x.record = segment.Record{Record: *r.Origin.Record, Frame: r.Origin.Frame, Legacy: r.Origin.Legacy}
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
		s.Select = func(b *block.Block) ([]int32, bool) {
			if content := s.Log.Segments[b.Segment].Log; file == nil || file.Content != content {
				file = &search.File{Log: w.logOfExport(s.At, content.Path), Content: content}
			}
			header, result, found := reader.At(file, b.Position)
			if !found || header.CRC != b.CRC { // A running broker may have replaced the file.
				return nil, false
			}
			return w.hitsOf(&result, dropped)
		}
	}
	return reader.Close
}

// SearchInTurn is SearchAhead on one core. It tests the bytes that the source has just read, and so reads nothing twice.
func (w *RecordFilter) SearchInTurn(s *export.Source, dropped *int64) {
	if w == nil || w.needsTransactions() || s.Log.Partition.Collected != nil {
		return
	}
	matcher := w.search.Matcher()
	var frame segment.Frame
	var log search.Log
	s.Select = func(b *block.Block) ([]int32, bool) {
		raw, err := s.Log.ReadBlock(b, frame.Raw)
		if err != nil {
			return nil, false // The source meets the error too.
		}
		view, err := batch.ParseView(raw)
		if err != nil {
			return nil, false
		}
		if file := s.Log.Segments[b.Segment].Log.Path; log.At.File != file {
			log = w.logOfExport(s.At, file)
		}
		frame = segment.Frame{Kind: segment.Batch, Pos: b.Position, Len: b.Length, Claimed: b.Length, Batch: view, Raw: raw}
		return w.hitsOf(&matcher.Frame(&log, &frame).Result, dropped)
	}
}

// hitsOf returns false unless a search has tested all records of a batch.
func (w *RecordFilter) hitsOf(result *search.Result, dropped *int64) ([]int32, bool) {
	if result.Err != nil || len(result.Untested) > 0 {
		return nil, false
	}
	w.doubts.Caveats.Add(result.Caveats)
	*dropped += result.Searched - int64(len(result.Hits))
	return result.Hits, true
}

// needsTransactions reports whether the condition uses transactionState.
func (w *RecordFilter) needsTransactions() bool { return w != nil && w.NeedsTransactions() }
