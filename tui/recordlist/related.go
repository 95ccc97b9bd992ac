package recordlist

import (
	"context"
	"slices"

	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// wanted describes the records that a finder stops at.
type wanted struct {
	mayHave func(*segment.Frame) bool // nil if any batch may
	matches func(*record.Record) bool
}

// withKey wants the data records that have a key.
func withKey(key []byte) wanted {
	return wanted{matches: func(r *record.Record) bool { return r.Key != nil && !r.IsControl() && slices.Equal(r.Key, key) }}
}

// inTransactionsOf wants the transactional records of a producer, or only its markers.
func inTransactionsOf(producer int64, onlyMarkers bool) wanted {
	mayHave := func(f *segment.Frame) bool {
		h := &f.Batch.Header
		isOwn := f.Kind == segment.Batch && h.ProducerID == producer && h.Attributes.Transactional()
		return isOwn && (h.Attributes.Control() || !onlyMarkers)
	}
	return wanted{mayHave, func(r *record.Record) bool { return mayHave(r.Frame) }}
}

// hit is a record that a finder has found.
type hit struct {
	at     place
	offset int64
}

// finder reads a log from one record on, up to the nearest wanted one.
type finder struct {
	ctx      context.Context
	log      *source
	progress func(bytes int64)
	// hasGaps is set once it has passed bytes that yield no records, which may have had a nearer one.
	hasGaps bool
	err     error
}

// scan reports the wanted records in [from, end), until take returns false.
func (f *finder) scan(from, end place, want wanted, take func(hit) bool) {
	w := &walker{source: f.log, onRead: f.progress}
	w.skips = func(at place, frame *segment.Frame) bool {
		return at.compare(end) < 0 && want.mayHave != nil && !want.mayHave(frame)
	}
	w.gap = func(at place, g gap) bool {
		isInside := at.compare(end) < 0
		f.hasGaps = f.hasGaps || (isInside && g.level >= narrate.LevelDamage)
		return isInside
	}
	w.record = func(at place, r *record.Record) bool {
		if at.compare(end) >= 0 {
			return false
		}
		f.hasGaps = f.hasGaps || levelOf(r) == narrate.LevelDamage
		return r.Frame.Kind == segment.Embedded || !want.matches(r) || take(hit{at, r.Offset})
	}
	if f.err == nil {
		_, f.err = w.walk(f.ctx, from)
	}
}

// first returns the first wanted record in [from, end), or nil.
func (f *finder) first(from, end place, want wanted) (found *hit) {
	f.scan(from, end, want, func(h hit) bool {
		found = &h
		return false
	})
	return found
}

// last returns the last wanted record before end, or nil. A log can only be read forwards, so it takes ever longer steps back.
func (f *finder) last(end place, want wanted) (found *hit) {
	for distance := int64(pageBytes); found == nil && f.err == nil && end != (place{}); distance = min(distance*4, 16<<20) {
		var from place
		from, f.err = f.log.stepBack(f.ctx, end, distance)
		f.scan(from, end, want, func(h hit) bool {
			found = &h
			return true
		})
		end = from
	}
	return found
}

// firstOfTransaction returns the first record that a marker ends, or nil.
func (f *finder) firstOfTransaction(marker place, producer int64) *hit {
	var from place
	if previous := f.last(marker, inTransactionsOf(producer, true)); previous != nil {
		from = previous.at.next()
	}
	return f.first(from, marker, inTransactionsOf(producer, false))
}

// newFinder shows its progress under a label. It reads the log after a row, or before it if step is -1.
func newFinder(ctx context.Context, label string, from *row, step int) *finder {
	bytes, total := from.bytesBefore()
	if step > 0 {
		bytes = total - bytes
	}
	return &finder{ctx: ctx, log: from.source.entire(), progress: ui.Progress(ctx, label, bytes, true)}
}
