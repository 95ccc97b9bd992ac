package cli

import (
	"fmt"
	"math"
	"strings"
	"time"

	"kafsck/internal/parse"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/segment"
)

// bounds is a range with both ends included. The zero value is everything.
type bounds struct {
	given       bool
	first, last int64
}

// The values of --offsets, --positions, --times and --epochs.
type (
	offsetRange struct{ bounds }
	byteRange   struct{ bounds } // in a .log
	timeRange   struct{ bounds } // milliseconds since 1970
	epochRange  struct{ bounds }
)

func (r *byteRange) Set(s string) error { return r.take(parse.Numbers(s, "position", math.MaxInt64)) }
func (r *timeRange) Set(s string) error { return r.take(parse.Times(s)) }

func (r *offsetRange) Set(s string) error {
	err := r.take(parse.Numbers(s, "offset", math.MaxInt64))
	r.given = r.given && (r.first > math.MinInt64 || r.last < math.MaxInt64)
	return err
}

func (r *epochRange) Set(s string) error {
	err := r.take(parse.Numbers(s, "leader epoch", math.MaxInt32))
	r.first = max(r.first, 0) // -1 means unknown, and is in no range
	return err
}

func (r *bounds) take(span parse.Span, err error) error {
	if err == nil {
		*r = bounds{true, span.First, span.Last}
	}
	return err
}

// meets reports whether the range overlaps first..last.
func (r *bounds) meets(first, last int64) bool { return !r.given || first <= r.last && last >= r.first }

// contains reports whether n is in the range.
func (r *bounds) contains(n int64) bool { return r.meets(n, n) }

func (r *bounds) Type() string   { return "range" }
func (r *bounds) String() string { return r.format(func(n int64) string { return fmt.Sprint(n) }) }

func (r *timeRange) String() string {
	return r.format(func(ms int64) string { return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z") })
}

func (r *bounds) format(show func(int64) string) string {
	switch {
	case !r.given:
		return ""
	case r.first == r.last:
		return show(r.first)
	}
	return words.If(r.first == math.MinInt64, "", show(r.first)) + ".." + words.If(r.last == math.MaxInt64, "", show(r.last))
}

// inEpochs reports whether a batch has an epoch that was asked for. Messages of the old formats
// have none.
func (l *logDump) inEpochs(f *segment.Frame) bool {
	if f.Kind == segment.Legacy {
		return !l.d.opt.epochs.given
	}
	return l.d.opt.epochs.contains(int64(f.Batch.PartitionLeaderEpoch))
}

// ranged tells that only a part of a file was asked for by a range.
func (o *dumpOptions) ranged() bool {
	return o.offsets.given || o.positions.given || o.times.given || o.epochs.given
}

// partial tells that only a part of a file was asked for.
func (o *dumpOptions) partial() bool { return o.ranged() || o.where != "" }

// ranges are the ranges asked for, as they are typed.
func (o *dumpOptions) ranges() string {
	return strings.TrimSpace(words.Prefixed(" --offsets ", o.offsets.String()) + words.Prefixed(" --positions ", o.positions.String()) +
		words.Prefixed(" --times ", o.times.String()) + words.Prefixed(" --epochs ", o.epochs.String()) +
		words.If(o.where == "", "", " --where "+visible.Word(string(o.where))))
}

// hasValues tells whether what a file of a kind holds has what the ranges ask for: an
// offset, a position in the .log, a time, a leader epoch. Where not, nothing of it can be in them.
func (o *dumpOptions) hasValues(k dumpKind) bool {
	if k.isLog() {
		return true
	}
	if k.isIndex() && o.epochs.given {
		return false
	}
	switch k {
	case dumpIndex:
		return !o.times.given
	case dumpTimeIndex, dumpSnapshot:
		return !o.positions.given
	case dumpTxnIndex:
		return !o.positions.given && !o.times.given
	}
	return !o.ranged() // text
}
