package logseek

import (
	"context"

	"kafsck/segment"
)

// Location is where a target lies in a log.
type Location struct {
	Segment int // index into Log.Segments
	// Position is where the target's frame begins, or the size of the .log if the segment ends
	// before the target.
	Position int64
	// Bounds are ascending frame boundaries that were passed on the way.
	Bounds []int64
}

// Locate finds a target like Seek, but returns only its position, for callers that read the batches
// themselves. bounds are known frame boundaries of the current segment.
func (l Log) Locate(ctx context.Context, t Target, bounds []int64) (Location, error) {
	if l.moveTo(ctx, t) {
		bounds = nil
	}
	f, err := Open(ctx, l.File())
	if err != nil {
		return Location{}, err
	}
	defer f.Close()
	return l.locateFrom(f, l.startFor(f, t, bounds), t)
}

func (l Log) locateFrom(f *File, from int64, t Target) (Location, error) {
	l.track(f, f.Size-from)
	w, found, wrongIndex := newWalker(f), Location{Segment: l.At, Position: f.Size}, false
	skip := func(run []segment.SoundBatch) bool { return !t.matchesAny(run) }
	err := w.run(l, from, false, skip, func(fr *Frame) bool {
		if !t.Matches(fr) {
			return true
		}
		found.Position, wrongIndex = fr.Pos, overshoots(from, fr, t)
		return false
	})
	if wrongIndex {
		return l.locateFrom(f, 0, t)
	}
	found.Bounds = w.bounds
	return found, err
}

// overshoots reports whether the index may have skipped an earlier frame that also matches t. That
// is possible if the very first frame read, fr, matches.
func overshoots(from int64, fr *Frame, t Target) bool {
	first, _ := fr.Offsets()
	return from > 0 && fr.Pos == from && (t.Kind == Time || t.Kind == Offset && first > t.N)
}

// moveTo selects the segment that has the target, and reports whether that is another one.
func (l *Log) moveTo(ctx context.Context, t Target) (moved bool) {
	current := l.At
	switch t.Kind {
	case Offset:
		l.At = l.SegmentOf(t.N)
	case Time:
		l.At = l.segmentOfTime(ctx, t.N)
	}
	return l.At != current
}

// StartFor returns a frame boundary of the current segment that no batch with an offset, or a higher one, precedes. It is 0
// unless the index points to an intact batch that begins at or below the offset.
func (l Log) StartFor(ctx context.Context, offset int64) (int64, error) {
	f, err := Open(ctx, l.File())
	if err != nil {
		return 0, err
	}
	defer f.Close()
	position := l.startFor(f, Offset.At(offset), nil)
	if position == 0 {
		return 0, nil
	}
	frame, err := f.FrameAt(position)
	if first, _ := frame.Offsets(); err != nil || first > offset {
		return 0, err
	}
	return position, nil
}
