package search

import (
	"iter"

	"kafsck/batch"
	"kafsck/records/dumprecord"
	"kafsck/records/query"
	"kafsck/segment"
)

// Result is what a query finds in one frame.
type Result struct {
	// Hits are the indexes of the matching records in the batch, in ascending order.
	Hits []int32
	// Measures are those of the hits, if the query asks for them.
	Measures Measures
	// Searched counts the records within the ranges of the Log.
	Searched int64
	Doubts
	// Err says why the rest of the batch cannot be decoded.
	Err error

	badMessage  bool   // a message inside a compressed one has a wrong CRC
	needsLookup bool   // a worker has met a record whose transaction the condition asks about
	payload     []byte // the decompressed records; nil if they were not kept
}

// Part is a frame with its result. It is valid until the next one is requested. The frame may lack its Raw if the
// result has nothing to report, or if its file has OnlyMeasures.
type Part struct {
	Frame *segment.Frame
	Result
	// IsSummary is set if the frame stands for intact ones without a selected match. Only its kind, position, length and
	// offsets are meaningful.
	IsSummary    bool
	decompressor *batch.Decompressor
}

// Matches yields the matching records with their indexes in the batch. Each is valid until the next iteration.
func (p *Part) Matches() iter.Seq2[int, *segment.Record] {
	return func(yield func(int, *segment.Record) bool) {
		hits := p.Hits
		if len(hits) == 0 {
			return
		}
		index := -1
		for r := range recordsOf(p.Frame, p.payload, p.decompressor) { // Any error comes after the last hit.
			index++
			if index < int(hits[0]) {
				continue
			}
			hits = hits[1:]
			if !yield(index, r) || len(hits) == 0 {
				return
			}
		}
	}
}

func (p *Part) keepHits(accepts func(*segment.Record) bool) {
	var kept []int32
	var measures []Measure
	nth := 0
	for index, r := range p.Matches() {
		if accepts(r) {
			kept = append(kept, int32(index))
			measures = append(measures, p.measureOf(nth)...)
		}
		nth++
	}
	p.Hits = kept
	p.Measures.List = measures
}

// measureOf returns the measure of the nth hit, or none if the query has not asked for it.
func (p *Part) measureOf(nth int) []Measure {
	if len(p.Measures.List) == 0 {
		return nil
	}
	return p.Measures.List[nth : nth+1]
}

// recordsOf is records.Of, but uses the decompressed payload unless that is nil.
func recordsOf(f *segment.Frame, payload []byte, d *batch.Decompressor) iter.Seq2[*segment.Record, error] {
	if payload == nil {
		return segment.StoredRecords(f, d)
	}
	return func(yield func(*segment.Record, error) bool) {
		r := &segment.Record{Frame: f}
		for inner, err := range f.Batch.RecordsIn(payload) {
			r.Record = inner
			if !yield(r, err) {
				return
			}
		}
	}
}

// Matcher applies a query. It is for one goroutine.
type Matcher struct {
	query        *Query
	filter       *filter
	where        *query.Matcher
	decompressor *batch.Decompressor
	// needsSchemas means that the query looks into every key or value. readsShown means that it uses them in
	// the form that Log.ShowsDecoded selects.
	needsSchemas, readsShown bool
	// searchesKey and searchesValue say in which of the two it looks for a text, both as stored and as decoded.
	searchesKey, searchesValue bool
	whereSearches              bool // the condition is among the reasons for those
	comparesTime               bool // the condition does
	needsTransactions          bool
	isWorker                   bool // it runs beside the goroutine that reads the results

	grouper *query.Grouper // nil without Query.GroupBy
	// These are for Query.GroupBy what the fields above are for the condition.
	groupNeedsSchemas, groupReadsShown, groupNeedsTransactions bool

	// These are reused, to avoid allocations for each record.
	part    Part
	decoded dumprecord.Record
	line    query.Line
	sized   []batch.Sized
}

// Matcher returns a matcher for frames or records that the caller reads itself.
func (s *Search) Matcher() *Matcher { return s.newMatcher(batch.DefaultLimit) }

func (s *Search) newMatcher(limit int64) *Matcher {
	m := &Matcher{query: &s.query, filter: &s.filter, decompressor: batch.NewDecompressor(limit)}
	m.searchesKey = s.query.readsText()
	m.searchesValue = s.query.Pattern != nil
	if where := s.query.Where; where != nil {
		m.where = where.Matcher()
		m.needsSchemas = where.NeedsSchemas()
		m.needsTransactions = where.NeedsTransactions()
		m.readsShown = where.ReadsKeyOrValue()
		m.comparesTime = where.ComparesTime(query.Record) || where.ComparesTime(query.LegacyRecord)
		key, value := where.SearchesText()
		m.whereSearches = key || value
		m.searchesKey = m.searchesKey || key
		m.searchesValue = m.searchesValue || value
	}
	if by := s.query.GroupBy; by != nil {
		m.grouper = by.Grouper()
		m.groupNeedsSchemas = by.NeedsSchemas()
		m.groupReadsShown = by.ReadsKeyOrValue()
		m.groupNeedsTransactions = by.NeedsTransactions()
	}
	return m
}

// Frame tests the records of a frame.
func (m *Matcher) Frame(log *Log, f *segment.Frame) *Part {
	p := &m.part
	*p = Part{Frame: f, Result: Result{Hits: p.Hits[:0], Measures: p.Measures.emptied()}, decompressor: m.decompressor}
	switch {
	case f.Kind == segment.Batch && f.Damage == nil && f.Raw != nil:
		m.intactBatch(log, p)
	case f.Kind == segment.Batch || f.Kind == segment.Legacy || f.Kind == segment.Embedded:
		m.eachRecord(log, p, true, true)
	}
	return p
}

// intactBatch rules out as much of a batch as it can without decoding its records.
func (m *Matcher) intactBatch(log *Log, p *Part) {
	h := &p.Frame.Batch.Header
	if log.excludes(h) {
		return
	}
	if log.includes(h) && m.rejectsHeader(log, p.Frame) {
		p.Searched = int64(max(h.RecordCount, 0))
		return
	}
	payload, err := m.decompressor.Decompress(h.Attributes.Codec(), p.Frame.Batch.Payload())
	if err != nil || h.RecordCount <= 0 {
		m.eachRecord(log, p, true, true) // The decoder gives the records before the damage, and names it.
		return
	}
	p.payload = payload
	if m.measuresAll() && log.includes(h) && m.measureAll(p) {
		return
	}
	hasLiterals := m.filter.accepts(payload)
	mayDecode := m.mayDecode(log, payload)
	if hasLiterals || mayDecode || !log.includes(h) {
		m.eachRecord(log, p, hasLiterals, mayDecode)
		return
	}
	p.Searched = int64(h.RecordCount)
}

// rejectsHeader reports whether the condition is false for a batch whatever its records are.
func (m *Matcher) rejectsHeader(log *Log, f *segment.Frame) bool {
	if m.where == nil || !m.query.Where.OfBatch() {
		return false
	}
	m.line = query.Line{Kind: query.Record, At: log.At, Frame: f}
	return !m.where.Match(&m.line)
}

// mayDecode reports whether a record that lacks the literal texts may still match, or have to be reported.
func (m *Matcher) mayDecode(log *Log, payload []byte) bool {
	if m.needsSchemas || m.readsOwnText(log) {
		return true
	}
	return m.usesSchemas(log) && mayNeedDecoding(payload)
}

func (m *Matcher) usesSchemas(log *Log) bool {
	isWanted := m.needsSchemas || m.searchesText() || (m.readsShown && log.ShowsDecoded)
	return isWanted && !log.isOwn()
}

func (m *Matcher) readsOwnText(log *Log) bool {
	return log.isOwn() && m.searchesText()
}

func (m *Matcher) searchesText() bool { return m.searchesKey || m.searchesValue }

// eachRecord decodes and tests the records of a frame. hasLiterals is false if none of them has the literal texts, and
// mayDecode if none can match without them.
func (m *Matcher) eachRecord(log *Log, p *Part, hasLiterals, mayDecode bool) {
	index := int32(-1)
	for r, err := range recordsOf(p.Frame, p.payload, m.decompressor) {
		if err != nil {
			p.Err = err
			return
		}
		index++
		p.badMessage = p.badMessage || r.BadCRC
		if m.query.Measures {
			p.Measures.countStored(r)
		}
		log.CountUnjudged(r, &p.Caveats)
		if !log.Selects(r.Offset, r.Timestamp, EpochOf(r)) {
			continue
		}
		p.Searched++
		mayMatch := hasLiterals && (p.payload == nil || m.filter.accepts(p.payload[r.Pos:r.Pos+r.Len]))
		if (mayMatch || mayDecode) && m.test(log, r, mayMatch, &p.Doubts) {
			p.Hits = append(p.Hits, index)
			if m.query.Measures {
				m.measure(log, r, p)
			}
		}
		if p.needsLookup {
			return
		}
	}
}
