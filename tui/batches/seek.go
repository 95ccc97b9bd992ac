package batches

import (
	"context"
	"errors"
	"fmt"

	"kafsck/logdir/logseek"
	"kafsck/tui/ui"
)

type seekResult struct {
	*logseek.Window
	log    *Log // at the window's segment
	target logseek.Target
	note   string // set if the target was not found
}

// seekTask reads the frames around a target. bounds are known boundaries in the current segment.
func seekTask(l *Log, t logseek.Target, bounds []int64) ui.Task {
	return func(ctx context.Context) any { return ui.Result(locate(ctx, l, t, bounds)) }
}

func locate(ctx context.Context, l *Log, t logseek.Target, bounds []int64) (*seekResult, error) {
	w, err := l.reader(ctx, "reading").Seek(ctx, t, bounds)
	if err != nil {
		return nil, err
	}
	r := &seekResult{Window: w, target: t, log: l.AtSegment(w.Segment), note: "the file is empty"}
	if w.Selected >= 0 {
		r.note = missNote(t, &w.Frames[w.Selected])
	}
	return r, nil
}

// missNote explains why a seek ended at f and not at its target; "" if f is the target.
func missNote(t logseek.Target, f *logseek.Frame) string {
	switch first, _ := f.Offsets(); {
	case t.Kind == logseek.Offset && !t.Matches(f):
		return fmt.Sprintf("offset %d is not in this log; this is the last batch before it", t.N)
	case t.Kind == logseek.Offset && first > t.N:
		return fmt.Sprintf("no batch holds offset %d; this is the next one", t.N)
	case t.Kind == logseek.Time && !t.Matches(f):
		return fmt.Sprintf("no batch is as new as %s; this is the last one", ui.Timestamp(t.N))
	case t.Kind == logseek.Epoch && !t.Matches(f):
		return fmt.Sprintf("no batch of this segment has leader epoch %d", t.N)
	}
	return ""
}

const noFurtherFault = "no further fault in this direction in this segment"

// seekFault goes to the nearest fault after or before pos. It scans from the start of the segment,
// because a gap shows only in comparison with the previous batch.
func seekFault(l *Log, pos int64, ahead bool) ui.Task {
	return func(ctx context.Context) any {
		at := pos
		bounds, err := l.reader(ctx, "looking for a fault").Scan(ctx, true, func(f *logseek.Frame) bool {
			if frameLevel(f, l.Gaps).Fault() && (ahead && f.Pos > pos || !ahead && f.Pos < pos) {
				at = f.Pos
				return !ahead
			}
			return ahead || f.Pos < pos
		})
		if err != nil {
			return err
		}
		r, err := locate(ctx, l, logseek.Position.At(at), bounds)
		if err != nil {
			return err
		}
		if r.Bounds = bounds; at == pos {
			r.note = noFurtherFault
		}
		return r
	}
}

// extension holds frames that follow or precede those in memory.
type extension struct {
	*logseek.Window
	back bool
}

// readForward reads the frames after last.
func readForward(l *Log, last logseek.Frame) ui.Task {
	return func(ctx context.Context) any {
		w, err := l.After(ctx, last)
		return ui.Result(&extension{w, false}, err)
	}
}

// readBackward reads the frames before pos. If pos turns out to be no boundary, the index was wrong,
// and the frames around the cursor are read again without it.
func readBackward(l *Log, pos, cursor int64, bounds []int64) ui.Task {
	return func(ctx context.Context) any {
		w, err := l.reader(ctx, "reading back").Before(ctx, pos, bounds)
		if errors.Is(err, logseek.ErrNoBoundary) {
			return ui.Result(locate(ctx, l.withoutIndex(), logseek.Position.At(cursor), nil))
		}
		return ui.Result(&extension{w, true}, err)
	}
}
