package logseek

import (
	"context"
	"math"

	"kafsck/batch"
	"kafsck/logdir"
	"kafsck/segment"
)

// Summary holds what can be learned from reading only the two ends of a segment. Unknown values are
// -1.
type Summary struct {
	FirstMs, LastMs int64
	Batches         int64
	// IndexEntries and TimeEntries leave out the preallocated tail.
	IndexEntries, TimeEntries int64
	Contents
}

// Contents describes the intact batches that were read of a segment. The zero value has none.
type Contents struct {
	// End is the offset after the last batch, or 0 if that was not read.
	End int64
	// FirstEpoch and LastEpoch are valid if HasEpochs is set.
	FirstEpoch, LastEpoch int32
	HasEpochs             bool
	// Formats and Codecs have a bit for each magic and each batch.Codec. Markers are never compressed, so they add no codec.
	Formats, Codecs uint8
}

// Add adds the next frame of the segment.
func (c *Contents) Add(f *Frame) {
	if !f.InLog() || f.Damage != nil {
		return
	}
	c.End = max(f.nextOffset(), 0)
	if f.IsMessage() {
		c.Formats |= 1 << (f.Legacy.Magic & 1)
		c.Codecs |= 1 << f.Legacy.Codec()
		return
	}
	c.Formats |= 1 << 2
	if !f.Batch.Attributes.Control() {
		c.Codecs |= 1 << f.Batch.Attributes.Codec()
	}
	if f.Epoch() >= 0 && !c.HasEpochs {
		c.FirstEpoch = f.Epoch()
		c.HasEpochs = true
	}
	c.LastEpoch = max(c.LastEpoch, f.Epoch())
}

// addHeader adds the first batch of a segment whose end is read separately.
func (c *Contents) addHeader(head []byte) {
	var f Frame
	if h, err := batch.ParseHeader(head); err == nil {
		f.Kind, f.Batch.Header = segment.Batch, h
	} else if old, err := batch.ParseLegacyHeader(head); err == nil {
		f.Kind, f.Legacy = segment.Legacy, old
	} else {
		return
	}
	c.Add(&f)
	c.End = 0
}

// A .log of up to smallLog bytes is read in full. From a larger one, Summarize reads the first
// header, and the bytes after the last index entry if there are at most maxTail of them.
const (
	smallLog = 64 << 10
	maxTail  = 1 << 20
)

// Summarize reads the ends of a segment. With an error it returns what it had found until then.
func Summarize(ctx context.Context, s *logdir.Segment) (Summary, error) {
	out := Summary{FirstMs: -1, LastMs: -1, Batches: -1, IndexEntries: -1, TimeEntries: -1}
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
		out.addHeader(head)
		out.LastMs, from = timeEntryUpTo(ctx, s, math.MaxInt64).Timestamp, positionBelow(ctx, s, f.Size-1)
		if f.Size-from > maxTail || !f.canStartAt(from) {
			return out, nil
		}
	}
	err = newWalker(f).run(Log{}, from, false, nil, func(fr *Frame) bool {
		out.Add(fr)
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
