package logseek

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/segment"
)

// Log holds the segments of one log and marks one of them as the current segment.
type Log struct {
	Segments []*logdir.Segment // ascending, each with a .log
	At       int               // index of the current segment
	// ReadAhead lets long reads use a second core.
	ReadAhead bool
	// SeekBytes, unless it is 0, is how much a seek reads at once.
	SeekBytes int
	// Progress, if set, is called before a read of up to total bytes. The function that it returns
	// is called with the size of each piece read.
	Progress func(total int64) (add func(n int64))
}

// File returns the .log of the current segment.
func (l Log) File() *logdir.File { return l.Segments[l.At].Log }

// SegmentOf returns the index of the only segment that can hold an offset.
func (l Log) SegmentOf(offset int64) int {
	return max(sort.Search(len(l.Segments), func(i int) bool { return l.Segments[i].BaseOffset > offset })-1, 0)
}

// segmentOfTime returns the first segment whose .timeindex does not end below ms.
func (l Log) segmentOfTime(ctx context.Context, ms int64) int {
	for i, s := range l.Segments[:len(l.Segments)-1] {
		if last := timeEntryUpTo(ctx, s, math.MaxInt64).Timestamp; last < 0 || last >= ms {
			return i
		}
	}
	return len(l.Segments) - 1
}

func (l Log) track(f *File, total int64) {
	if l.Progress != nil {
		f.OnRead = l.Progress(max(total, 1))
	}
}

// Target is a place in a log. The zero value is the start of the current segment.
type Target struct {
	Kind Kind
	N    int64
}

// Kind says what the number in a Target means.
type Kind uint8

// Offset and Time search the whole log, the other kinds the current segment.
const (
	Position Kind = iota // the frame that holds this byte
	Offset               // the first batch that ends at or after this offset
	Time                 // the first batch with this timestamp in ms, or a later one
	Epoch                // the first batch of this leader epoch
	End                  // the last frame
)

// At returns the target of this kind at n.
func (k Kind) At(n int64) Target { return Target{k, n} }

// Matches reports whether a seek for t stops at f.
func (t Target) Matches(f *Frame) bool {
	_, last := f.Offsets()
	return (f.InLog() || t.Kind == Position) && t.matches(f.End(), last, f.MaxTimestamp(), f.Epoch())
}

func (t Target) matches(end, lastOffset, ms int64, epoch int32) bool {
	return t.Kind == Position && end > t.N || t.Kind == Offset && lastOffset >= t.N ||
		t.Kind == Time && ms >= t.N || t.Kind == Epoch && int64(epoch) == t.N
}

// matchesAny reports whether t matches any batch in a run of intact batches.
func (t Target) matchesAny(run []segment.SoundBatch) bool {
	for i := range run {
		if h := &run[i].Header; t.matches(run[i].Pos+h.Size(), h.LastOffset(), h.MaxTimestamp, h.PartitionLeaderEpoch) {
			return true
		}
	}
	return false
}

// How many frames a seek reads around its target.
const (
	FramesBefore = 64
	FramesAfter  = 192
	// enoughBytes limits a read of large batches: it ends after this many bytes, provided that it
	// has FramesAfter/4 frames.
	enoughBytes = 8 << 20
)

// Window holds consecutive frames of one segment.
type Window struct {
	Segment int   // index into Log.Segments
	Size    int64 // size of the segment's .log
	Frames  []Frame
	// Selected is the index of the frame that Seek found, or of the last frame if none matched. It
	// is -1 for an empty file.
	Selected int
	// Bounds are ascending frame boundaries. Passing them to later calls saves reading.
	Bounds []int64
}

// AtStart reports whether the window begins with the file.
func (w *Window) AtStart() bool { return len(w.Frames) == 0 || w.Frames[0].Pos == 0 }

// AtEnd reports whether the window ends with the file.
func (w *Window) AtEnd() bool { return len(w.Frames) == 0 || lists.LastOrNil(w.Frames).End() >= w.Size }

// slide appends a frame. It drops earlier ones to keep the window consecutive and within limit.
func (w *Window) slide(f *Frame, limit int) {
	switch n := len(w.Frames); {
	case n > 0 && w.Frames[n-1].End() != f.Pos: // a run was skipped
		w.Frames = w.Frames[:0]
	case n >= limit:
		w.Frames = slices.Delete(w.Frames, 0, n-FramesBefore)
	}
	w.Frames = append(w.Frames, *f)
}

// extend appends a frame and reports whether more are wanted after the selected one.
func (w *Window) extend(f *Frame, limit int) bool {
	w.Frames = append(w.Frames, *f)
	n := len(w.Frames) - w.Selected
	return n < limit && (n < FramesAfter/4 || f.End()-w.Frames[w.Selected].End() < enoughBytes)
}

// Seek reads the frames around a target. bounds are known frame boundaries of the current segment.
func (l Log) Seek(ctx context.Context, t Target, bounds []int64) (*Window, error) {
	if l.moveTo(ctx, t) {
		bounds = nil
	}
	f, err := Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return l.readAround(f, l.startFor(f, t, bounds), t)
}

// startFor returns a frame boundary that should lie shortly before the target.
func (l Log) startFor(f *File, t Target, bounds []int64) int64 {
	s := l.Segments[l.At]
	var known, indexed int64
	switch t.Kind {
	case Offset:
		indexed = max(positionForOffset(f.ctx, s, t.N), lastBound(bounds, func(pos int64) bool {
			head, err := f.Bytes(pos, batch.HeaderSize)
			h, _ := batch.ParseHeader(head) // the error is ignored because batch.Plausible checks the header
			return err == nil && batch.Plausible(head) && h.BaseOffset > t.N
		}))
	case Time:
		indexed = positionForOffset(f.ctx, s, timeEntryUpTo(f.ctx, s, t.N-1).Offset)
	case End:
		return l.startFor(f, Position.At(f.Size), bounds)
	case Position:
		last := min(t.N, f.Size-1)
		known, indexed = lastBound(bounds, func(pos int64) bool { return pos > last }), positionBelow(f.ctx, s, last)
	}
	if indexed > known && f.canStartAt(indexed) {
		return indexed
	}
	return known
}

// lastBound returns the last boundary for which tooFar is false, or 0 if there is none.
func lastBound(bounds []int64, tooFar func(pos int64) bool) int64 {
	if i := sort.Search(len(bounds), func(i int) bool { return tooFar(bounds[i]) }); i > 0 {
		return bounds[i-1]
	}
	return 0
}

// readAround reads from a boundary to the target and a little further.
func (l Log) readAround(f *File, from int64, t Target) (*Window, error) {
	l.track(f, f.Size-from)
	w, out, overshot := newWalker(f), &Window{Segment: l.At, Size: f.Size, Selected: -1}, false
	skip := func(run []segment.SoundBatch) bool { return out.Selected < 0 && !t.matchesAny(run) }
	err := w.run(l, from, from == 0 && t.Kind != Position || t.Kind == End, skip, func(fr *Frame) bool {
		if out.Selected >= 0 {
			return out.extend(fr, FramesAfter)
		}
		if out.slide(fr, 2*FramesBefore); t.Matches(fr) {
			out.Selected, overshot = len(out.Frames)-1, overshoots(from, fr, t)
		}
		return !overshot
	})
	if overshot { // the index may be wrong
		return l.readAround(f, 0, t)
	}
	if out.Selected < 0 {
		out.Selected = len(out.Frames) - 1
	}
	out.Bounds = w.bounds
	return out, err
}

// After reads the frames that follow last.
func (l Log) After(ctx context.Context, last Frame) (*Window, error) {
	f, err := Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	w, out := &walker{f: f, next: last.nextOffset(), epoch: last.Epoch()}, &Window{Segment: l.At, Size: f.Size}
	err = w.run(l, last.End(), false, nil, func(fr *Frame) bool { return out.extend(fr, 2*FramesAfter) })
	out.Bounds = w.bounds
	return out, err
}

// ErrNoBoundary means that no frame ends at the position given to Before: an index has pointed at
// a batch inside other bytes.
var ErrNoBoundary = errors.New("no batch ends at this position")

// Before reads the frames that precede pos. A .log can only be read forwards, so Before tries
// earlier and earlier starting points until it has enough frames.
func (l Log) Before(ctx context.Context, pos int64, bounds []int64) (*Window, error) {
	f, err := Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	skip := func(run []segment.SoundBatch) bool { return !Position.At(pos - 1).matchesAny(run) }
	for distance := int64(64 << 10); ; distance *= 16 {
		from := l.startFor(f, Position.At(max(pos-distance, 0)), bounds)
		l.track(f, pos-from)
		w, out, end := newWalker(f), &Window{Segment: l.At, Size: f.Size}, from
		err := w.run(l, from, from == 0 && pos > enoughBytes, skip, func(fr *Frame) bool {
			out.slide(fr, 32*FramesBefore)
			end = fr.End()
			return end < pos
		})
		out.Bounds = w.bounds
		if err != nil || end == pos && (from == 0 || len(out.Frames) >= FramesBefore || pos-from >= enoughBytes) {
			return out, err
		}
		if from == 0 {
			return nil, ErrNoBoundary
		}
	}
}
