package logseek

import (
	"context"
	"math"

	"kafsck/batch"
	"kafsck/logdir"
)

// Summary holds what can be learned from reading only the two ends of a segment. Unknown values are
// -1.
type Summary struct {
	FirstMs, LastMs int64
	Batches         int64
	// IndexEntries and TimeEntries leave out the preallocated tail.
	IndexEntries, TimeEntries int64
}

// A .log of up to smallLog bytes is read in full. From a larger one, Summarize reads the first
// header, and the bytes after the last index entry if there are at most maxTail of them.
const (
	smallLog = 64 << 10
	maxTail  = 1 << 20
)

// Summarize reads the ends of a segment. With an error it returns what it had found until then.
func Summarize(ctx context.Context, s *logdir.Segment) (Summary, error) {
	out := Summary{-1, -1, -1, -1, -1}
	entries := []*int64{&out.IndexEntries, &out.TimeEntries}
	for i, file := range []*logdir.File{s.Index, s.TimeIndex} {
		if file != nil {
			x, err := openIndex(ctx, file, Open)
			if err != nil {
				return out, err
			}
			x.Close()
			*entries[i] = x.Entries
		}
	}
	f, err := Open(ctx, s.Log)
	if err != nil {
		return out, err
	}
	defer f.Close()
	head, err := f.Bytes(0, min(f.Size, batch.HeaderSize))
	if err != nil {
		return out, err
	}
	out.FirstMs = firstTimestamp(head)
	var from, batches int64
	if f.Size > smallLog {
		out.LastMs, from = timeEntryUpTo(ctx, s, math.MaxInt64).Timestamp, positionBelow(ctx, s, f.Size-1)
		if f.Size-from > maxTail || !f.canStartAt(from) {
			return out, nil
		}
	}
	err = newWalker(f).run(Log{}, from, false, nil, func(fr *Frame) bool {
		if fr.InLog() {
			batches, out.LastMs = batches+1, max(out.LastMs, fr.MaxTimestamp())
		}
		return true
	})
	if from == 0 && err == nil {
		out.Batches = batches
	}
	return out, err
}

// firstTimestamp returns the time of the first record if its header has it, else -1.
func firstTimestamp(head []byte) int64 {
	switch h, err := batch.ParseHeader(head); {
	case err != nil:
		if old, err := batch.ParseLegacyHeader(head); err == nil && old.Magic > 0 {
			return old.Timestamp
		}
	case h.Attributes.TimestampType() == batch.LogAppendTime:
		return h.MaxTimestamp
	case !h.Attributes.DeleteHorizon():
		return h.BaseTimestamp
	}
	return -1
}
