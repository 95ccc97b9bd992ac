package walk

import (
	"io"

	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/readfile"
	"kafsck/replica/records"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// ProgressBytes is about how many bytes the fast path takes between two calls of Counter.Progress.
const ProgressBytes = 1 << 22

// Counter accumulates the facts of a log during its first walk.
type Counter interface {
	// Frame counts the bytes of a frame on the general path. It returns false to stop the walk.
	Frame(f *segment.Frame) bool
	// Block counts a block on the general path. prevEnd and prevEpoch describe the blocks before it.
	Block(b *block.Block, prevEnd int64, prevEpoch int32)
	// Batches counts intact batches on the fast path. Each continues the offsets and the leader epoch of the
	// batch before it. The list is never empty.
	Batches(seg int, list []segment.SoundBatch)
	// Progress is called regularly on the fast path. It returns false to stop the walk.
	Progress() bool
}

// Start is the place at which a walk begins.
type Start struct {
	Segment  int
	Position int64 // must be the start of a batch
	Offset   int64 // end offset of the blocks before it; -1 if unknown
	Epoch    int32 // leader epoch of the block before it; -1 if unknown
}

// SegmentStart returns the start of a segment, with no knowledge of the blocks before it.
func SegmentStart(seg int) Start { return Start{Segment: seg, Offset: -1, Epoch: -1} }

// Walker reads a log once. Only Segments and Corrector are required.
type Walker struct {
	Segments  []*logdir.Segment
	Corrector *headers.Corrector
	// Skip lists ranges to leave out, in file order and after the start. Each becomes one block with Summary set.
	Skip []logdir.UnreadRange
	// Anomalies receives everything that is not an intact batch.
	Anomalies *anomaly.List
	// Counter enables the fast path, whose batches are passed to it and not to Run's yield function. A
	// walker with a Counter must have Anomalies too.
	Counter  Counter
	Watchers []watch.Watcher
	Records  *records.Checker
	// Frames is called for every frame. The frame is valid only during the call.
	Frames func(seg int, f *segment.Frame)
	// Wrap replaces the reader of each .log, for example to count the bytes.
	Wrap      func(seg int, r io.ReaderAt) io.ReaderAt
	ReadAhead bool // read on a second core
	FirstRead int  // size of the first read at each new position; 0 selects the default
	// NoFastPath makes every batch wait for its successor, so that tests can compare both paths.
	NoFastPath bool

	yield        func(*block.Block) bool
	seg          int // index of the segment being read
	fast         fastPath
	bulkWatchers []watch.BulkWatcher // nil unless every watcher is one

	prevEnd   int64 // end offset of the blocks emitted so far; -1 if unknown
	prevEpoch int32 // leader epoch of the last intact block; -1 if unknown
	prevMagic int8  // message format of that block

	pending    block.Block // waits for its successor, if hasPending
	hasPending bool
	holes      []hole // unreadable bytes after the pending block

	// These buffers are fields so that the walk allocates nothing for a batch.
	frame               segment.Frame
	incoming, holeBlock block.Block
	bulk                watch.Bulk
}

// Run reads from start to the end of the log. It passes each block to yield, and stops early if yield returns
// false. A block is valid only during that call. The error is a *segment.ReadError.
func (w *Walker) Run(start Start, yield func(*block.Block) bool) error {
	w.yield, w.prevEnd, w.prevEpoch = yield, start.Offset, start.Epoch
	w.bulkWatchers = asBulkWatchers(w.Watchers)
	position := start.Position
	for w.seg = start.Segment; w.seg < len(w.Segments); w.seg++ {
		if goOn, err := w.readSegment(position); err != nil || !goOn {
			return err
		}
		position = 0
	}
	w.push(nil)
	return nil
}

// readSegment reads the current segment from a position to its end.
func (w *Walker) readSegment(position int64) (goOn bool, err error) {
	s := w.Segments[w.seg]
	if w.prevEnd < 0 && !w.hasPending {
		w.prevEnd = s.BaseOffset
	}
	if w.skipsHere() && w.Skip[0].Length == s.Log.Size {
		return w.skip()
	}
	f, err := s.Log.Open()
	if err != nil {
		return false, s.Log.OpenError(err)
	}
	defer f.Close()
	for _, x := range w.Watchers {
		if err := x.Begin(w.seg); err != nil {
			return false, err
		}
	}
	for w.skipsHere() {
		u := w.Skip[0]
		if goOn, err := w.readBytes(f, position, u.Position); err != nil || !goOn {
			return false, readfile.WithPath(err, s.Log.Path)
		}
		if goOn, err := w.skip(); err != nil || !goOn {
			return false, err
		}
		position = u.End()
	}
	if goOn, err := w.readBytes(f, position, s.Log.Size); err != nil || !goOn {
		return false, readfile.WithPath(err, s.Log.Path)
	}
	for _, x := range w.Watchers {
		if err := x.End(w.seg); err != nil {
			return false, err
		}
	}
	return true, nil
}

func (w *Walker) skipsHere() bool { return len(w.Skip) > 0 && w.Skip[0].Segment == w.seg }

// skip leaves out the next range of w.Skip. Its summary block is checked against its neighbours like any other.
func (w *Walker) skip() (goOn bool, err error) {
	u := &w.Skip[0]
	w.Skip = w.Skip[1:]
	for _, x := range w.Watchers {
		if err := x.Skip(u); err != nil {
			return false, err
		}
	}
	w.incoming = block.FromUnread(u)
	return w.push(&w.incoming), nil
}

// readBytes reads the positions [from, to) of the current segment.
func (w *Walker) readBytes(r io.ReaderAt, from, to int64) (goOn bool, err error) {
	if w.Wrap != nil {
		r = w.Wrap(w.seg, r)
	}
	w.enterFastPath()
	for run, err := range segment.Runs(r, to, segment.ScanOptions{From: from, NextOffset: w.expectedOffset(), ReadAhead: w.ReadAhead, FirstRead: w.FirstRead, Reuse: true}) {
		if err != nil {
			return false, err
		}
		if goOn, err := w.takeRun(run); err != nil || !goOn {
			return false, err
		}
	}
	w.flushFastPath()
	return true, nil
}

// takeRun sends each frame of a run down the fast path if possible, and down the general path otherwise.
func (w *Walker) takeRun(run *segment.Run) (goOn bool, err error) {
	if w.Frames != nil {
		w.showFrames(run)
	}
	if run.Odd != nil {
		return w.takeFrame(run.Odd)
	}
	for i := 0; i < len(run.Sound); i++ {
		n, err := w.takeFast(run, i)
		if err != nil {
			return false, err
		}
		if i += n; i == len(run.Sound) {
			break
		}
		run.Frame(i, &w.frame)
		if goOn, err := w.takeFrame(&w.frame); err != nil || !goOn {
			return false, err
		}
	}
	if w.fast.bytes >= ProgressBytes {
		w.flushFastPath()
		w.enterFastPath()
		return w.Counter.Progress(), nil
	}
	return true, nil
}

func (w *Walker) showFrames(run *segment.Run) {
	if run.Odd != nil {
		w.Frames(w.seg, run.Odd)
	}
	for i := range run.Sound {
		run.Frame(i, &w.frame)
		w.Frames(w.seg, &w.frame)
	}
}

// takeFrame handles one frame on the general path.
func (w *Walker) takeFrame(f *segment.Frame) (goOn bool, err error) {
	w.flushFastPath()
	defer w.enterFastPath()
	if w.Records != nil {
		w.Records.Frame(w.seg, f, w.expectedOffset())
	}
	intactBatch := f.Kind == segment.Batch && f.Damage == nil
	if w.Anomalies != nil && intactBatch && headers.Unusual(&f.Batch.Header) {
		headers.ReportImpossible(w.Anomalies, w.seg, f.Pos, &f.Batch.Header)
	}
	if err := w.notifyWatchers(f); err != nil {
		return false, err
	}
	return (w.Counter == nil || w.Counter.Frame(f)) && w.addFrame(f), nil
}

// notifyWatchers passes a frame to every watcher, if it is an intact batch or message. One whose offset is unknown
// counts as damage, because a marker would otherwise end the wrong transaction.
func (w *Walker) notifyWatchers(f *segment.Frame) (err error) {
	if w.Corrector.IsAstrayAt(w.seg, f.Pos) {
		return nil
	}
	for _, x := range w.Watchers {
		switch {
		case f.Damage != nil:
		case f.Kind == segment.Batch:
			err = x.Batch(f.Pos, &f.Batch.Header, f.Raw)
		case f.Kind == segment.Legacy:
			err = x.Message(f.Pos, f.Len, &f.Legacy)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// expectedOffset returns the base offset that the next batch has if there is no gap, or -1 if unknown.
func (w *Walker) expectedOffset() int64 {
	if w.hasPending {
		return w.pending.Next()
	}
	return w.prevEnd
}

func (w *Walker) report(a anomaly.Anomaly) {
	if w.Anomalies != nil {
		w.Anomalies.Add(a)
	}
}
