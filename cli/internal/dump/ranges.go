package dump

import (
	"fmt"
	"math"
	"strings"
	"time"

	"kafsck/internal/base/parse"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/internal/logs/indexrows"
	"kafsck/segment"
)

// bounds is a range with both ends included. The zero value is everything.
type bounds struct {
	Given       bool
	First, Last int64
}

// The values of --offsets, --positions, --times and --epochs.
type (
	OffsetRange struct{ bounds }
	ByteRange   struct{ bounds } // in a .log
	TimeRange   struct{ bounds } // milliseconds since 1970
	EpochRange  struct{ bounds }
)

func (r *ByteRange) Set(s string) error { return r.take(parse.Numbers(s, "position", math.MaxInt64)) }
func (r *TimeRange) Set(s string) error { return r.take(parse.Times(s)) }

func (r *OffsetRange) Set(s string) error {
	err := r.take(parse.Numbers(s, "offset", math.MaxInt64))
	r.Given = r.Given && (r.First > math.MinInt64 || r.Last < math.MaxInt64)
	return err
}

func (r *EpochRange) Set(s string) error {
	err := r.take(parse.Numbers(s, "leader epoch", math.MaxInt32))
	r.First = max(r.First, 0) // -1 means unknown, and is in no range
	return err
}

func (r *bounds) take(span parse.Span, err error) error {
	if err == nil {
		*r = bounds{true, span.First, span.Last}
	}
	return err
}

// overlaps reports whether the range overlaps first..last.
func (r *bounds) overlaps(first, last int64) bool {
	return !r.Given || first <= r.Last && last >= r.First
}

// Contains reports whether n is in the range.
func (r *bounds) Contains(n int64) bool { return r.overlaps(n, n) }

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

// inEpochs reports whether a batch has an epoch that was asked for. Messages of the old formats
// have none.
func (l *logDump) inEpochs(f *segment.Frame) bool {
	if f.Kind == segment.Legacy {
		return !l.d.opt.Epochs.Given
	}
	return l.d.opt.Epochs.Contains(int64(f.Batch.PartitionLeaderEpoch))
}

// rowInRanges reports whether a row of an index file or snapshot is in all the ranges that apply to it.
func (o *Options) rowInRanges(row *indexrows.Row) bool {
	switch row.Kind {
	case indexrows.OffsetIndex:
		return o.Offsets.Contains(row.Offset.Offset) && o.Positions.Contains(row.Offset.Position)
	case indexrows.TimeIndex:
		return o.Offsets.Contains(row.Time.Offset) && o.Times.Contains(row.Time.Timestamp)
	case indexrows.TxnIndex:
		return o.Offsets.overlaps(row.Aborted.FirstOffset, row.Aborted.LastOffset)
	}
	p := row.Producer
	lastBatchMatches := p.HasBatch() && o.Offsets.overlaps(p.FirstOffset(), p.LastOffset)
	openTxnMatches := p.CurrentTxnFirstOffset >= 0 && o.Offsets.overlaps(p.CurrentTxnFirstOffset, max(p.LastOffset, p.CurrentTxnFirstOffset))
	return (!o.Offsets.Given || lastBatchMatches || openTxnMatches) && o.Times.Contains(p.Timestamp)
}

// hasRange reports whether any range was given.
func (o *Options) hasRange() bool {
	return o.Offsets.Given || o.Positions.Given || o.Times.Given || o.Epochs.Given
}

// partial reports whether a range or --where was given.
func (o *Options) hasFilter() bool { return o.hasRange() || o.Where != "" }

// ranges formats the filters as they are typed.
func (o *Options) filterFlags() string {
	return strings.TrimSpace(words.Prefixed(" --offsets ", o.Offsets.String()) + words.Prefixed(" --positions ", o.Positions.String()) +
		words.Prefixed(" --times ", o.Times.String()) + words.Prefixed(" --epochs ", o.Epochs.String()) +
		words.If(o.Where == "", "", " --where "+visible.Word(string(o.Where))))
}

// canMatch reports whether files of kind k have every value that the ranges test: offset, position, time or
// leader epoch. Otherwise nothing in them can match.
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
	return !o.hasRange() // text
}
