package recordlist

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"math"

	"kafsck/batch"
	"kafsck/format/bundle"
	"kafsck/internal/words"
	"kafsck/logdir/logseek"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/batches"
	"kafsck/tui/logmap"
	"kafsck/tui/ui"
	"kafsck/verdict/narrate"
)

// place is where a record lies in a log. Offsets would not do: damage can repeat or reorder them.
type place struct {
	segment  int
	position int64 // byte position of the record's batch
	nth      int   // index of the record in that batch
}

func (a place) compare(b place) int {
	return cmp.Or(a.segment-b.segment, cmp.Compare(a.position, b.position), cmp.Compare(a.nth, b.nth))
}

func (a place) batch() place { return place{a.segment, a.position, 0} }
func (a place) next() place  { return place{a.segment, a.position, a.nth + 1} }

// logEnd lies after every record.
var logEnd = place{segment: math.MaxInt32}

// gap is a range of bytes that yields no records, with the reason.
type gap struct {
	level narrate.Level
	text  string
}

// walker reads the records of a source in file order.
type walker struct {
	source *source
	// bufferSize is how much is read at once. 0 means that of a full page.
	bufferSize int64
	// onRead, if set, receives the number of bytes read.
	onRead func(n int64)
	// record and gap return false to end the walk. The record is valid only during the call.
	record func(place, *record.Record) bool
	gap    func(place, gap) bool
	// skips, if set, reports whether the records of an intact batch need not be decoded.
	skips func(place, *segment.Frame) bool

	decompressor *batch.Decompressor
	surveyed     *logmap.Walk // nil unless the source has a map
	beyond       int          // consecutive batches after the source's offsets
}

// walk reads records, starting at from, and reports whether it reached the end of the source.
func (w *walker) walk(ctx context.Context, from place) (ended bool, err error) {
	if w.decompressor == nil {
		w.decompressor = batch.NewDecompressor(batch.DefaultLimit)
	}
	w.beyond = 0
	frames, stopped := w.filedFrames, false
	if w.source.inBundle() {
		frames = w.bundledFrames
	} else if w.source.survey != nil {
		w.surveyed = w.source.survey.Walk()
	}
	err = frames(ctx, from, func(at place, f *segment.Frame) bool {
		if w.surveyed != nil {
			w.surveyed.Add(at.segment, f)
		}
		if w.leftRange(f) {
			return false
		}
		stopped = !w.frame(at, from, f)
		return !stopped
	}, func(g gap) bool {
		stopped = !w.gap(place{nth: -1}, g)
		return !stopped
	})
	return err == nil && !stopped, err
}

// leftRange reports whether the walk has passed the source's offsets. It requires two such batches, because no CRC
// covers the base offset and a single one may be wrong.
func (w *walker) leftRange(f *segment.Frame) bool {
	switch {
	case f.Kind == segment.Batch && f.Batch.BaseOffset >= w.source.to, f.Kind == segment.Legacy && f.Legacy.Offset >= w.source.to:
		w.beyond++
	case f.Kind == segment.Batch || f.Kind == segment.Legacy:
		w.beyond = 0
	}
	return w.beyond >= 2
}

// frame reports the records of one frame, leaving out those before from.
func (w *walker) frame(at, from place, f *segment.Frame) bool {
	if f.Kind != segment.Batch && f.Kind != segment.Legacy && f.Kind != segment.Embedded {
		if at.compare(from) < 0 || w.beyond > 0 {
			return true
		}
		frame := logseek.FrameOf(f)
		level, text := batches.DescribeFrame(&frame)
		return w.gap(at, gap{level, text + " (" + ui.HumanBytes(f.Len) + ")"})
	}
	if w.skips != nil && f.Damage == nil && w.skips(at, f) {
		return true
	}
	more := true
	err := record.Each(f, w.decompressor, func(r *record.Record) bool {
		if at.compare(from) >= 0 && w.source.covers(r.Offset) {
			more = w.record(at, r)
		}
		at.nth++
		return more
	})
	if err == nil || at.compare(from) < 0 || w.beyond > 0 {
		return more
	}
	level := narrate.LevelDamage
	if errors.Is(err, batch.ErrTooLarge) {
		level = narrate.LevelUnread
	} else if w.surveyed != nil {
		w.surveyed.AddUndecodable(at.segment, f)
	}
	return w.gap(at, gap{level, "the rest of this batch cannot be decoded: " + err.Error()})
}

// filedFrames reads the frames in the segment files.
func (w *walker) filedFrames(ctx context.Context, from place, yield func(place, *segment.Frame) bool, _ func(gap) bool) error {
	segments := w.source.log.Segments
	for i, position := from.segment, from.position; i < len(segments); i, position = i+1, 0 {
		file, err := logseek.Open(ctx, segments[i].Log)
		if err != nil {
			return err
		}
		file.OnRead = w.onRead
		opt := segment.ScanOptions{From: position, NextOffset: segments[i].BaseOffset, BufferSize: int(cmp.Or(w.bufferSize, pageBytes/2))}
		more := true
		for f, failed := range segment.Walk(file, file.Size, opt) {
			if err = file.Wrap(failed); err != nil {
				break
			}
			if more = yield(place{i, f.Pos, 0}, f); !more {
				break
			}
		}
		if file.Close(); err != nil || !more {
			return err
		}
	}
	return nil
}

// bundledFrames reads the batches that a bundle has saved, which are the newest of the log.
func (w *walker) bundledFrames(ctx context.Context, from place, yield func(place, *segment.Frame) bool, lacks func(gap) bool) error {
	s := w.source
	_, c, err := s.analysed(ctx)
	if err != nil {
		return err
	}
	first, end := max(s.from, c.Log.LogStartOffset), min(s.to, c.Log.LogEndOffset)
	if missing := c.Log.Lacks(first, end, bundle.Records); missing != nil {
		text := "the bundle has no records of " + words.Offsets(first, min(missing.To, end)) + "; collect it with --with-records"
		if first = missing.To; from == (place{}) && !lacks(gap{narrate.LevelUnread, text}) || first >= end {
			return nil
		}
	}
	var raw []byte
	for b, err := range c.Log.Blocks(first, end) {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		// Add one so that the place after the bundle's note differs from the start of the source.
		at := place{b.Segment, b.Position + 1, 0}
		if at.compare(from.batch()) < 0 {
			continue
		}
		if raw, err = c.Log.ReadBlock(&b, raw); err != nil {
			return err
		}
		for f, err := range segment.Scan(bytes.NewReader(raw), int64(len(raw)), segment.ScanOptions{BufferSize: len(raw)}) {
			if f.Pos += b.Position; err != nil || !yield(at, &f) {
				return err
			}
			break
		}
	}
	return nil
}

func (s *source) inBundle() bool { return s.log.Dir().Collected != nil }

// locate returns the place of the batch at a target, which may be relative to a segment. A bundle
// has no index, so there it returns the start.
func (s *source) locate(ctx context.Context, inSegment int, t logseek.Target) (place, error) {
	if s.inBundle() {
		return place{}, nil
	}
	log := s.log.Log
	log.SeekBytes = s.seekBytes
	if log.At = inSegment; t.Kind == logseek.Offset {
		log.At = log.SegmentOf(t.N)
	}
	s.boundsLock.Lock()
	known := s.bounds[log.At]
	s.boundsLock.Unlock()
	found, err := log.Locate(ctx, t, known)
	if err != nil {
		return place{}, err
	}
	if len(found.Bounds) > 1 { // a single boundary came from an index
		s.boundsLock.Lock()
		defer s.boundsLock.Unlock()
		s.bounds[found.Segment] = batches.MergeBounds(s.bounds[found.Segment], found.Bounds)
	}
	return place{found.Segment, found.Position, 0}, nil
}

// start returns the place of the source's first batch.
func (s *source) start(ctx context.Context) (place, error) {
	if !s.bounded() {
		return place{}, nil
	}
	return s.locate(ctx, 0, logseek.Offset.At(s.from))
}

// stepBack returns the start of a batch at least distance bytes before a place, or of its segment.
// From the start of a segment it steps into the previous one.
func (s *source) stepBack(ctx context.Context, from place, distance int64) (place, error) {
	switch {
	case s.inBundle() || from.batch() == place{}:
		return place{}, nil
	case from == logEnd && s.bounded():
		return s.locate(ctx, 0, logseek.Offset.At(s.to-1))
	case from == logEnd:
		from.segment = len(s.log.Segments)
	}
	if from.position == 0 {
		from.segment--
		from.position = s.log.Segments[from.segment].Log.Size
	}
	if from.position <= distance {
		return place{segment: from.segment}, nil
	}
	return s.locate(ctx, from.segment, logseek.Position.At(from.position-distance))
}
