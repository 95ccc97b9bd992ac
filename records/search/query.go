package search

import (
	"kafsck/batch"
	"kafsck/format/internaltopic"
	"kafsck/records/jsonescape"
	"kafsck/records/literal"
	"kafsck/records/pattern"
	"kafsck/records/query"
	"kafsck/records/registry"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// Query is what to look for. A record must satisfy every part that is set.
type Query struct {
	// Pattern is looked for in keys, values, and the names and values of headers, both as stored and as decoded. It
	// matches no control record and no secret.
	Pattern *pattern.Pattern
	// Invert selects the records in which Pattern has no match, apart from control records.
	Invert bool
	// Keys are the forms that the key may have, as stored or as decoded.
	Keys  [][]byte
	Where *query.Condition

	// Measures asks for Result.Measures. They have the value of GroupBy, unless that is nil.
	Measures bool
	GroupBy  *query.Grouping
}

// readsText reports whether the query looks at whatever text a record is decoded to.
func (q *Query) readsText() bool { return q.Pattern != nil || q.Keys != nil }

// filter rules out stored bytes that have no match, unless it is one in the decoded form.
type filter struct {
	literals literal.Filter
	escapes  *jsonescape.Filter // those that may hide the literals; may be nil
	pattern  *pattern.Pattern   // may be nil
}

func (f *filter) accepts(b []byte) bool {
	mayHaveLiterals := f.literals.Accepts(b) || (f.escapes != nil && f.escapes.Accepts(b))
	return mayHaveLiterals && (f.pattern == nil || f.pattern.MayContain(b))
}

func (q *Query) filter() (f filter) {
	var need literal.Need
	for i, key := range q.Keys {
		if i == 0 {
			need = literal.Text(string(key))
		}
		need = need.Or(literal.Text(string(key)))
	}
	if q.Where != nil {
		need = need.And(q.Where.Literals())
		if key, value := q.Where.SearchesText(); key || value {
			f.escapes = new(jsonescape.Filter)
			need.EachText(f.escapes.Add)
		}
	}
	f.literals = need.Filter()
	if !q.Invert {
		f.pattern = q.Pattern
	}
	return f
}

// Range includes both of its ends. The zero value contains every number.
type Range struct {
	Given       bool
	First, Last int64
}

// Overlaps reports whether the range has any of the numbers from first to last.
func (r Range) Overlaps(first, last int64) bool {
	return !r.Given || first <= r.Last && last >= r.First
}

// Contains reports whether n is in the range.
func (r Range) Contains(n int64) bool { return r.Overlaps(n, n) }

// Log says how the records of a file are decoded, and which of them are searched.
type Log struct {
	At       query.Place
	Topic    string
	Metadata bool                // the file belongs to the metadata log
	Internal internaltopic.Topic // 0 unless it belongs to one of Kafka's own topics
	// Recognised means that only the content of the file shows that it is one of Kafka's own.
	Recognised bool
	Schemas    *registry.Registry // nil if none are known
	// ShowsDecoded means that the user sees keys and values as their schemas decode them.
	ShowsDecoded bool
	// Describes, if set, lets one of Kafka's own records satisfy Query.Pattern or Query.Keys by the way in which the caller
	// shows it. It is called from several goroutines.
	Describes func(*segment.Record) bool
	// TransactionOf, if set, gives the state of a transactional record to a condition that uses it. It is called only from the
	// goroutine that reads the results.
	TransactionOf func(*segment.Record) visibility.TransactionState
	// KeyEffect is that field of the one lost record that is being tested.
	KeyEffect string

	Offsets, Times, Epochs Range
}

func (l *Log) isOwn() bool { return l.Metadata || l.Internal != 0 }

// excludes reports whether the header of an intact batch puts all its records outside the ranges.
func (l *Log) excludes(h *batch.Header) bool {
	isOlder := l.Times.Given && h.MaxTimestamp < l.Times.First
	inOffsets := l.Offsets.Overlaps(h.BaseOffset, max(h.BaseOffset, h.LastOffset()))
	isOutside := isOlder || !l.Epochs.Contains(int64(h.PartitionLeaderEpoch))
	return !inOffsets || (isOutside && !l.CannotJudge(h))
}

// CannotJudge reports whether a header shows that some of its records lack what a range tests.
func (l *Log) CannotJudge(h *batch.Header) bool {
	return (l.Times.Given && min(h.BaseTimestamp, h.MaxTimestamp) < 0) || (l.Epochs.Given && h.PartitionLeaderEpoch < 0)
}

// includes reports whether all records of a batch that is not excluded are within the ranges. No header has the lowest
// timestamp.
func (l *Log) includes(h *batch.Header) bool {
	inOffsets := l.Offsets.Contains(h.BaseOffset) && l.Offsets.Contains(h.LastOffset())
	return inOffsets && !l.Times.Given && !l.CannotJudge(h)
}

// Selects reports whether a record is within the ranges.
func (l *Log) Selects(offset, timestamp int64, epoch int32) bool {
	return l.Epochs.Contains(int64(epoch)) && l.Offsets.Contains(offset) && l.Times.Contains(timestamp)
}

// EpochOf returns the leader epoch of a record, or -1 in the old formats, which have none.
func EpochOf(r *segment.Record) int32 {
	if r.Legacy != nil {
		return -1
	}
	return r.Frame.Batch.PartitionLeaderEpoch
}

// CountUnjudged counts a data record within the offsets if it lacks what another range tests.
func (l *Log) CountUnjudged(r *segment.Record, c *Caveats) {
	if !l.Offsets.Contains(r.Offset) || isControl(r) {
		return
	}
	c.CountUnjudged(l.Times, l.Epochs, r.Timestamp, EpochOf(r))
}
