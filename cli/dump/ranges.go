package dump

import (
	"fmt"
	"math"
	"strings"
	"time"

	"kafsck/internal/lists"
	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/records/search"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

// bounds is a range that includes both ends. The zero value contains every number.
type bounds struct{ search.Range }

func between(first, last int64) bounds {
	return bounds{search.Range{Given: true, First: first, Last: last}}
}

// The values of --offsets, --positions, --times and --epochs.
type (
	OffsetRange struct{ bounds }
	ByteRange   struct{ bounds } // positions in a .log file
	// TimeRange has milliseconds since 1970. doubtful is its text if only the logs show what it means.
	TimeRange struct {
		bounds
		doubtful string
		// mayBePeriod is set if the zone of a single time looks like the end of a range.
		mayBePeriod bool
	}
	EpochRange struct{ bounds }
)

func (r *ByteRange) Set(s string) error {
	return r.setSpan(parse.Numbers(s, "position", math.MaxInt64))
}
func (r *TimeRange) Set(s string) error {
	r.doubtful = words.When(parse.IsUndated(s) || parse.RefuseClockDigits(s) != nil, s)
	r.mayBePeriod = parse.MayBePeriod(s)
	return r.setSpan(parse.TimesOn(s, time.Now()))
}

func (r *OffsetRange) Set(s string) error {
	err := r.setSpan(parse.Numbers(s, "offset", math.MaxInt64))
	r.Given = r.Given && (r.First > math.MinInt64 || r.Last < math.MaxInt64)
	return err
}

func (r *EpochRange) Set(s string) error {
	err := r.setSpan(parse.Numbers(s, "leader epoch", math.MaxInt32))
	r.First = max(r.First, 0) // Epoch -1 means unknown, so no range may contain it.
	return err
}

func (r *bounds) setSpan(span parse.Span, err error) error {
	if err == nil {
		*r = between(span.First, span.Last)
	}
	return err
}

func (r *bounds) Type() string   { return "range" }
func (r *bounds) String() string { return r.format(func(n int64) string { return fmt.Sprint(n) }) }

func (r *TimeRange) String() string {
	return r.format(func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") })
}

func (r *bounds) format(show func(int64) string) string {
	switch {
	case !r.Given:
		return ""
	case r.First == r.Last:
		return show(r.First)
	}
	return words.If(r.First == math.MinInt64, "", show(r.First)) + ".." + words.If(r.Last == math.MaxInt64, "", show(r.Last))
}

// inEpochs reports whether a batch matches --epochs. Messages of formats 0 and 1 have no leader
// epoch and never match.
func (l *logDump) inEpochs(f *segment.Frame) bool {
	if f.Kind == segment.Legacy {
		return !l.Epochs.Given
	}
	return l.Epochs.Contains(int64(f.Batch.PartitionLeaderEpoch))
}

// rowInRanges reports whether a row of an index file or snapshot is in all the ranges that apply to it.
func (o *Options) rowInRanges(row *indexrows.Row) bool {
	offsets := &o.Offsets
	switch row.Kind {
	case indexrows.OffsetIndex:
		return offsets.Contains(row.Offset.Offset) && o.Positions.Contains(row.Offset.Position)
	case indexrows.TimeIndex:
		return offsets.Contains(row.Time.Offset) && o.Times.Contains(row.Time.Timestamp)
	case indexrows.TxnIndex:
		return offsets.Overlaps(row.Aborted.FirstOffset, row.Aborted.LastOffset)
	}
	p := row.Producer
	lastBatchMatches := p.HasBatch() && offsets.Overlaps(p.FirstOffset(), p.LastOffset)
	openTxnMatches := p.CurrentTxnFirstOffset >= 0 && offsets.Overlaps(p.CurrentTxnFirstOffset, max(p.LastOffset, p.CurrentTxnFirstOffset))
	return (!offsets.Given || lastBatchMatches || openTxnMatches) && o.Times.Contains(p.Timestamp)
}

// hasRange reports whether any range was given.
func (o *Options) hasRange() bool {
	return o.Offsets.Given || o.Positions.Given || o.Times.Given || o.Epochs.Given
}

// hasFilter reports whether any selector of records was given.
func (o *Options) hasFilter() bool { return o.hasRange() || o.testsContent() || o.picksRecords() }

// filterFlags returns the selectors as they would appear on a command line.
func (o *Options) filterFlags() string {
	keys := ""
	for _, key := range lists.Head(o.Keys, maxKeyNotes) {
		keys += " --key " + visible.Word(key)
	}
	if more := len(o.Keys) - maxKeyNotes; more > 0 {
		keys += " and " + words.Count(more, "more key", "more keys")
	}
	return strings.TrimSpace(words.Prefixed(" --offsets ", o.Offsets.String()) + words.Prefixed(" --positions ", o.Positions.String()) +
		words.Prefixed(" --times ", o.Times.String()) + words.Prefixed(" --epochs ", o.Epochs.String()) +
		words.When(o.Lost, " --lost") + words.When(o.Committed, " --committed") + keys + words.If(o.Where == "", "", " --where "+visible.Word(string(o.Where))))
}

// canMatch reports whether files of kind k have every value that the given ranges test: offset,
// position, time or leader epoch. If they lack one, nothing in them can match.
func (o *Options) canMatch(k Kind) bool {
	if k.isLog() {
		return true
	}
	if k.isIndex() && o.Epochs.Given {
		return false
	}
	switch k {
	case kindIndex:
		return !o.Times.Given
	case kindTimeIndex, kindSnapshot:
		return !o.Positions.Given
	case kindTxnIndex:
		return !o.Positions.Given && !o.Times.Given
	}
	return !o.hasRange() // Text files have none of these values.
}
