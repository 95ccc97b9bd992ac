package logseek

import (
	"cmp"
	"context"

	"kafsck/segment"
)

// walker reads consecutive frames of a .log and sets their Order.
type walker struct {
	f      *File
	next   int64 // offset after the previous batch, -1 if unknown
	epoch  int32
	bounds []int64 // a sample of the frame boundaries passed
}

func newWalker(f *File) *walker { return &walker{f: f, next: -1, epoch: -1} }

// run calls each for every frame from pos on, until each returns false. If skip returns true for a
// run of intact batches, only the last FramesBefore of them are visited. long selects a buffer
// suited to a long read.
func (w *walker) run(l Log, pos int64, long bool, skip func([]segment.SoundBatch) bool, each func(*Frame) bool) error {
	opt := segment.ScanOptions{From: pos, NextOffset: w.next, BufferSize: cmp.Or(l.SeekBytes, 256<<10)}
	if long {
		opt.BufferSize, opt.ReadAhead = 0, l.ReadAhead
	}
	var raw segment.Frame
	var f Frame
	visit := func(raw *segment.Frame) bool {
		f = FrameOf(raw)
		f.setOrder(w.next, w.epoch)
		if n := f.nextOffset(); n >= 0 {
			w.next = n
		}
		if f.InLog() && f.Epoch() >= 0 && !f.BadCRC() {
			w.epoch = f.Epoch()
		}
		return each(&f)
	}
	for run, err := range segment.Runs(w.f, w.f.Size, opt) {
		switch {
		case err != nil:
			return w.f.Wrap(err)
		case run.Odd != nil:
			w.addBound(run.Odd.Pos)
			w.addBound(run.Odd.End())
			if !visit(run.Odd) {
				return nil
			}
		case len(run.Sound) > 0:
			w.addBound(run.Sound[0].Pos)
			first := 0
			if len(run.Sound) > FramesBefore && skip != nil && skip(run.Sound) {
				first = len(run.Sound) - FramesBefore
				h := &run.Sound[first-1].Header
				w.next, w.epoch = h.NextOffset(), h.PartitionLeaderEpoch
			}
			for i := first; i < len(run.Sound); i++ {
				if run.Frame(i, &raw); !visit(&raw) {
					return nil
				}
			}
		}
	}
	return nil
}

func (w *walker) addBound(pos int64) {
	if n := len(w.bounds); n == 0 || pos >= w.bounds[n-1]+max(w.f.Size/16384, 256<<10) {
		w.bounds = append(w.bounds, pos)
	}
}

// inOrder reports whether every batch of a run directly follows the previous one.
func (w *walker) inOrder(run []segment.SoundBatch) bool {
	next, epoch := w.next, w.epoch
	for i := range run {
		h := &run[i].Header
		if next >= 0 && h.BaseOffset != next || h.PartitionLeaderEpoch < epoch || h.LastOffsetDelta < 0 {
			return false
		}
		next, epoch = h.NextOffset(), h.PartitionLeaderEpoch
	}
	return true
}

// Scan calls each for every frame of the current segment, until each returns false. The frame is
// valid only during the call. With skipRegular, Scan may leave out batches that are intact and in
// order. It returns frame boundaries for a later Seek.
func (l Log) Scan(ctx context.Context, skipRegular bool, each func(*Frame) bool) (bounds []int64, err error) {
	f, err := Open(ctx, l.File())
	if err != nil {
		return nil, err
	}
	defer f.Close()
	l.track(f, f.Size)
	w := newWalker(f)
	err = w.run(l, 0, true, func(run []segment.SoundBatch) bool { return skipRegular && w.inOrder(run) }, each)
	return w.bounds, err
}
