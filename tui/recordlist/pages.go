package recordlist

import (
	"context"
	"slices"

	"kafsck/logdir/logseek"
	"kafsck/report/record"
)

// A page ends after pageRows rows or pageBytes bytes, whichever comes first.
const (
	pageRows  = 200
	pageBytes = 128 << 10
	// keptBytes is the size up to which a row of a page holds its record.
	keptBytes = 8 << 10
)

// pageSize is where a page ends.
type pageSize struct {
	rows  int
	bytes int64
}

var fullPage = pageSize{pageRows, pageBytes}

// page is consecutive rows of a list.
type page struct {
	rows []*row
	// last means that the list has no more rows in the direction of reading.
	last bool
	err  error
	// merger is what the logs of a topic have left after this page. It is nil for other lists.
	merger merger
}

// sources are the parts of a list, in order.
type sources []*source

// after reads a page of rows, starting at a place in one source. If wanted is set, the page starts with the first
// record that wanted accepts, even if the source hides it.
func (list sources) after(ctx context.Context, index int, from place, wanted func(*record.Record) bool, size pageSize) (p page) {
	var read int64
	add := func(r *row) bool {
		if len(p.rows) == 0 {
			read = 0
		}
		// The size limit never ends a page inside a batch, because the next page would read that batch again.
		if len(p.rows) == size.rows || read > size.bytes && r.at.nth == 0 {
			return false
		}
		p.rows = append(p.rows, r)
		return true
	}
	w := &walker{bufferSize: size.bytes / 2, onRead: func(n int64) { read += n }}
	w.gap = func(at place, g gap) bool { return add(gapRow(w.source, at, g)) }
	w.record = func(at place, r *record.Record) bool {
		if wanted == nil && w.source.hides(r) {
			return true
		}
		if wanted != nil && !wanted(r) {
			p.rows = nil
			return true
		}
		wanted = nil
		return add(recordRow(w.source, at, r, keptBytes))
	}
	for i := index; i < len(list); i++ {
		if w.source = list[i]; i > index {
			if from, p.err = w.source.start(ctx); p.err != nil {
				return p
			}
		}
		var ended bool
		if ended, p.err = w.walk(ctx, from); !ended {
			return p
		}
	}
	p.last = true
	return p
}

// before reads the rows that precede a place in one source. A log can only be read forwards, so
// it steps back and reads up to the place, with ever longer steps.
func (list sources) before(ctx context.Context, index int, end place, size pageSize) (p page) {
	w := &walker{bufferSize: size.bytes / 2}
	var found []*row
	dropped := false
	add := func(r *row) bool {
		if found = append(found, r); len(found) == 2*size.rows {
			found, dropped = slices.Delete(found, 0, size.rows), true
		}
		return true
	}
	w.gap = func(at place, g gap) bool { return at.compare(end) < 0 && add(gapRow(w.source, at, g)) }
	w.record = func(at place, r *record.Record) bool {
		switch {
		case at.compare(end) >= 0:
			return false
		case w.source.hides(r):
			return true
		case w.source.showsAll() && followersOf(at, r, end) >= size.rows: // It is not worth a row, which would be dropped.
			found, dropped = nil, true
			return true
		}
		return add(recordRow(w.source, at, r, keptBytes))
	}
	for distance := size.bytes / 2; index >= 0; index, end = index-1, logEnd {
		w.source = list[index]
		var first, from place
		if first, p.err = w.source.start(ctx); p.err != nil {
			return p
		}
		for atStart := false; !atStart; distance = min(distance*4, 16<<20) {
			if from, p.err = w.source.stepBack(ctx, end, distance); p.err != nil {
				return p
			}
			if atStart = from.compare(first) <= 0; atStart {
				from = first
			}
			found = nil
			if _, p.err = w.walk(ctx, from); p.err != nil {
				return p
			}
			p.rows, end = append(found, p.rows...), from
			if dropped || len(p.rows) >= max(size.rows/8, 1) && !(atStart && index == 0) {
				return p
			}
		}
	}
	p.last = true
	return p
}

// followersOf returns how many records of an intact batch come after one and before end, or 0 if that is not certain.
func followersOf(at place, r *record.Record, end place) int {
	switch {
	case at.batch() == end.batch():
		return end.nth - at.nth - 1
	case r.Legacy != nil || r.Frame.Damage != nil:
		return 0
	}
	return int(r.Header().RecordCount) - at.nth - 1
}

// target is where a list opens.
type target struct {
	logseek.Target
	segment int // the segment that a position or an epoch refers to
	// offset selects a record in the batch at a position; -1 selects the first.
	offset int64
}

// The targets of a list's first and last row.
var (
	listStart = target{offset: -1}
	listEnd   = target{Target: logseek.End.At(0), offset: -1}
)

func timeTarget(ms int64) target { return target{Target: logseek.Time.At(ms), offset: -1} }

func offsetTarget(offset int64) target {
	return target{Target: logseek.Offset.At(offset), offset: offset}
}

// accepts reports whether a record is the target's or comes after it.
func (t target) accepts(r *record.Record) bool {
	isLateEnough := t.Kind != logseek.Time || r.Timestamp >= t.N
	return isLateEnough && (t.offset < 0 || r.Offset >= t.offset)
}

// opened is the first page of a list.
type opened struct {
	page
	sources sources
	// atStart and atEnd say whether the page holds the list's first and last row.
	atStart, atEnd bool
	// missed means that no record lies at or after the target, so the page ends the list.
	missed bool
}

// open reads the page at a target in one source. For an index of -1, see listScreen.open.
func (list sources) open(ctx context.Context, index int, t target) opened {
	o := opened{sources: list}
	if len(list) == 0 {
		o.atStart, o.atEnd = true, true
		return o
	}
	if index < 0 {
		index = max(slices.IndexFunc(list, func(s *source) bool { return t.offset < s.to }), 0)
	}
	if t.Kind != logseek.End {
		var from place
		wanted := t.accepts
		if t == listStart {
			wanted = nil
			from, o.err = list[index].start(ctx)
		} else {
			from, o.err = list[index].locate(ctx, t.segment, t.Target)
		}
		if o.err != nil {
			return o
		}
		o.page = list.after(ctx, index, from, wanted, fullPage)
		if o.atStart, o.atEnd = t == listStart && index == 0, o.last; len(o.rows) > 0 || o.err != nil || o.atStart {
			return o
		}
	}
	o.page = list.before(ctx, len(list)-1, logEnd, fullPage)
	o.atStart, o.atEnd, o.missed = o.last, true, true
	return o
}

// read returns the whole record at a place, or nil if the file no longer has it.
func (s *source) read(ctx context.Context, at place) (found *record.Record, err error) {
	w := &walker{source: s, gap: func(place, gap) bool { return false }}
	w.record = func(here place, r *record.Record) bool {
		if here == at {
			found = r.Clone()
		}
		return false
	}
	_, err = w.walk(ctx, at)
	return found, err
}
