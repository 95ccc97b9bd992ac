package indexes

import (
	"cmp"
	"io"
	"slices"
	"sort"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/readfile"
	"kafsck/segment"
)

// Skip implements watch.Watcher. It resumes with the first entries after the range.
func (w *Watcher) Skip(u *logdir.UnreadRange) error {
	if u.Segment != w.seg {
		return nil // the entire segment is skipped
	}
	if w.hasPending {
		w.hasPending = false
		if err := w.checkPending(u.From); err != nil {
			return err
		}
	}
	w.batches++
	w.hole = true // the largest timestamp and the distance between entries are unknown from here on
	w.lastPos, w.prevEnd, w.prevLast = u.End(), u.End(), u.To-1
	if err := cmp.Or(w.index.seek(u.End()), w.times.seek(u.To)); err != nil {
		return err
	}
	return cmp.Or(w.nextIndex(), w.nextTime())
}

// seek positions the cursor so that advance moves to the first entry with at least this key.
func (c *cursor) seek(key int64) error {
	if !c.ok {
		return nil
	}
	c.chunk, c.next, c.isHeld, c.anyGood, c.chunkSize = c.chunk[:0], 0, false, false, firstQuickChunk
	return readfile.With(c.file, func(f rofs.File) (err error) {
		first := c.cur.number
		c.read = first + int64(sort.Search(int(c.shape.Entries-first), func(i int) (reached bool) {
			at := (first + int64(i)) * c.width
			err = cmp.Or(err, readfile.Shift(c.scan(io.NewSectionReader(f, at, c.width), c.width, func(k, _ int64) { reached = k >= key }), at))
			return reached
		}))
		return cmp.Or(err, c.fill(f))
	})
}

// searchShape finds where the entries of an index end by binary search. segment.ShapeOfIndex reads all
// preallocated zeros instead, which are 10 MiB for each index of an active segment.
func searchShape(r io.ReaderAt, size, width int64) (s segment.IndexShape, err error) {
	entry, total := make([]byte, width), max(size, 0)/width
	isZero := func(i int) bool {
		if n, failed := r.ReadAt(entry, int64(i)*width); n < len(entry) && err == nil {
			err = &segment.ReadError{Op: "read", Pos: int64(i) * width, Len: width, Err: cmp.Or(failed, io.ErrUnexpectedEOF)}
		}
		return !slices.ContainsFunc(entry, func(b byte) bool { return b != 0 })
	}
	s = segment.IndexShape{Entries: total, Remainder: max(size, 0) % width}
	if total > 0 && isZero(int(total-1)) {
		s.Entries = int64(sort.Search(int(total), isZero))
	}
	s.ZeroEntries = total - s.Entries
	return s, err
}
