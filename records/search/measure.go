package search

import (
	"slices"

	"kafsck/batch"
	"kafsck/records/query"
	"kafsck/records/registry"
	"kafsck/segment"
)

// Measure is what a summary needs of a matching record. The workers take it while they decode the record, so that the
// goroutine that adds up the results does not decode it again.
type Measure struct {
	Offset, Timestamp int64
	// KeyBytes and ValueBytes are -1 for null. HeaderBytes counts the names and the values.
	KeyBytes, ValueBytes, HeaderBytes int32

	// Measures.text has the key from start on, and then the group up to end.
	start, end uint32
}

// Measures has a Measure for each hit of a frame.
type Measures struct {
	List []Measure
	// Records and PlainBytes are those of the entire frame. PlainBytes is its size if it were not compressed.
	Records, PlainBytes int64

	text []byte
}

// Key returns the key of a record, which is empty if it is null.
func (m *Measures) Key(r *Measure) []byte { return m.text[r.start:r.keyEnd()] }

// Group returns the value of Query.GroupBy for a record.
func (m *Measures) Group(r *Measure) query.Group { return m.text[r.keyEnd():r.end] }

func (r *Measure) keyEnd() uint32 { return r.start + uint32(max(r.KeyBytes, 0)) }

// measureBytes is the size of a Measure.
const measureBytes = 40

// size returns the bytes that the measures take in memory.
func (m *Measures) size() int { return len(m.List)*measureBytes + len(m.text) }

// emptied returns no measures, with the memory of m.
func (m *Measures) emptied() Measures { return Measures{List: m.List[:0], text: m.text[:0]} }

// keep appends a copy of other to the memory of m, and returns that copy.
func (m *Measures) keep(other Measures) Measures {
	list, text := len(m.List), len(m.text)
	m.List = append(m.List, other.List...)
	m.text = append(m.text, other.text...)
	other.List = slices.Clip(m.List[list:])
	other.text = slices.Clip(m.text[text:])
	return other
}

// countStored counts any record of the frame, whether or not it matches.
func (m *Measures) countStored(r *segment.Record) {
	if m.Records == 0 && r.Legacy == nil {
		m.PlainBytes = batch.HeaderSize
	}
	m.Records++
	m.PlainBytes += r.Len
}

// measure adds the Measure of a hit to its part.
func (m *Matcher) measure(log *Log, r *segment.Record, p *Part) {
	all := &p.Measures
	x := Measure{Offset: r.Offset, Timestamp: r.Timestamp, KeyBytes: sizeOrNull(r.Key), ValueBytes: sizeOrNull(r.Value), start: uint32(len(all.text))}
	for _, h := range r.Headers {
		x.HeaderBytes += int32(len(h.Key) + len(h.Value))
	}
	all.text = append(all.text, r.Key...)
	if m.grouper != nil && !isControl(r) {
		all.text = m.appendGroup(all.text, log, r, &p.Doubts)
	}
	x.end = uint32(len(all.text))
	all.List = append(all.List, x)
}

// measuresAll reports whether every record within the ranges matches, and only its sizes are needed.
func (m *Matcher) measuresAll() bool {
	testsRecords := m.where != nil || m.query.readsText()
	return m.query.Measures && m.grouper == nil && !testsRecords
}

// measureAll makes each record of a decompressed batch a hit. It changes nothing and reports false if one is not sound.
func (m *Matcher) measureAll(p *Part) (isSound bool) {
	if m.sized, isSound = p.Frame.Batch.AppendSizes(m.sized[:0], p.payload); !isSound {
		return false
	}
	all := &p.Measures
	for i := range m.sized {
		r := &m.sized[i]
		start := uint32(len(all.text))
		all.text = append(all.text, r.Key...)
		all.List = append(all.List, Measure{r.Offset, r.Timestamp, sizeOrNull(r.Key), int32(r.ValueBytes), int32(r.HeaderBytes), start, uint32(len(all.text))})
		p.Hits = append(p.Hits, int32(i))
	}
	p.Searched = int64(len(m.sized))
	all.Records = p.Searched
	all.PlainBytes = batch.HeaderSize + int64(len(p.payload))
	return true
}

func sizeOrNull(b []byte) int32 {
	if b == nil {
		return -1
	}
	return int32(len(b))
}

// causeNotGrouped is the cause for a record on which Query.GroupBy ended with an error.
const causeNotGrouped registry.Cause = "a value for which the group cannot be evaluated"

// secretValue stands for a value that holds a password or a key, because groups are printed.
var secretValue = []byte("(secret)")

// appendGroup appends the group of a record. If that is unreliable, it counts the record in doubts.
func (m *Matcher) appendGroup(b []byte, log *Log, r *segment.Record, doubts *Doubts) []byte {
	rec := &m.decoded
	log.decode(r, m.groupNeedsSchemas || (m.groupReadsShown && log.ShowsDecoded), rec)
	if m.groupNeedsSchemas {
		rec.MakeReadable(log.Topic)
	}
	if rec.Secret {
		rec.Record = new(r.Record)
		rec.Value = secretValue
	}
	m.describe(log)
	if m.groupNeedsTransactions {
		m.line.Transaction = string(m.transactionOf(log, r))
	}
	b, ok := m.grouper.Append(b, &m.line)
	cause := registry.Cause(m.query.GroupBy.UndecodableCause(&m.line))
	if !ok {
		cause = causeNotGrouped
	}
	if cause != "" {
		doubts.Untested.Add(cause, log.At, r.Offset, rec.Schema)
	}
	return b
}
