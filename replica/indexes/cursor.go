package indexes

import (
	"bytes"
	"io"
	"math"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/readfile"
	"kafsck/replica/watch"
	"kafsck/segment"
)

// entry is an entry of a .index or a .timeindex. In a .index the key is a position and the value an offset. In a
// .timeindex the key is an offset and the value a timestamp. In an intact file both ascend.
type entry struct {
	number, key, val int64
}

// cursor steps through the entries of one index file in key order, while the walk reads the .log.
//
// When two keys are out of order, the index alone does not show which is wrong: in 10, 20, 90, 30, 40 one key is
// too high, and in 10, 20, 5, 30 one is too low. A key at or below the last confirmed key is too low. Otherwise
// the cursor makes the lower entry current and holds back the higher one. If the batches confirm the lower entry,
// the higher one is wrong. If they do not, the lower one is wrong.
type cursor struct {
	at int64 // key of cur, or math.MaxInt64 if there is no current entry

	cur, held  entry
	ok, isHeld bool

	file   *logdir.File // reopened for each chunk, so that an aborted walk leaves no file open
	width  int64
	strict bool // equal keys are out of order
	shape  segment.IndexShape
	log    *watch.Log
	scan   func(r io.ReaderAt, size int64, add func(key, val int64)) error

	chunkSize int64   // number of entries in the next read
	chunk     []entry // entries that were read ahead
	next      int     // index of the next entry in chunk
	read      int64   // entries read so far

	good    entry // the last entry that the batches confirmed
	anyGood bool
	bad     int64 // number of wrong entries
	stale   entry // the first wrong entry of an active segment
}

// chunkEntries is the number of entries in one read. It is large because each read reopens the file.
const chunkEntries = 8192

// largeIndex is the size in bytes above which the unused end of an index may be left unread. See
// watch.Log.TrustPreallocation.
const largeIndex = 1 << 20

// firstQuickChunk is the number of entries in the first read of a quick pass. Later reads double in size.
const firstQuickChunk = 32

// open resets the cursor to the start of a file, which may be nil. It keeps scan, width, strict and log.
func (c *cursor) open(file *logdir.File, shape func(io.ReaderAt, int64) (segment.IndexShape, error)) error {
	*c = cursor{at: math.MaxInt64, file: file, width: c.width, strict: c.strict, scan: c.scan, log: c.log, chunk: c.chunk[:0], chunkSize: chunkEntries}
	if file == nil {
		return nil
	}
	return readfile.With(file, func(f rofs.File) error {
		var err error
		var content io.ReaderAt = f
		if c.log.Quick && file.Size > firstQuickChunk*c.width || c.log.TrustPreallocation && file.Size > largeIndex {
			c.chunkSize = firstQuickChunk
			c.shape, err = searchShape(f, file.Size, c.width)
		} else {
			content = inMemory(f, file.Size)
			c.shape, err = shape(content, file.Size)
		}
		if err != nil {
			return err
		}
		return c.fill(content)
	})
}

// inMemory loads a small file with one read, because both its start and its end are needed.
func inMemory(f io.ReaderAt, size int64) io.ReaderAt {
	if size <= 0 || size > 16<<10 {
		return f
	}
	data := make([]byte, size)
	if n, _ := f.ReadAt(data, 0); n < len(data) {
		return f // a later read will report the error with its exact position
	}
	return bytes.NewReader(data)
}

// stop discards the remaining entries.
func (c *cursor) stop() {
	c.ok, c.isHeld, c.at = false, false, math.MaxInt64
	c.next, c.chunk, c.read = 0, c.chunk[:0], c.shape.Entries
}

// peek returns the entry after the current one, or nil at the end of the file.
func (c *cursor) peek() (*entry, error) {
	if c.next == len(c.chunk) {
		if c.read == c.shape.Entries {
			return nil, nil
		}
		if err := readfile.With(c.file, func(f rofs.File) error { return c.fill(f) }); err != nil {
			return nil, err
		}
	}
	return &c.chunk[c.next], nil
}

func (c *cursor) fill(f io.ReaderAt) error {
	c.chunk, c.next = c.chunk[:0], 0
	n := min(c.shape.Entries-c.read, c.chunkSize)
	c.chunkSize = min(2*c.chunkSize, chunkEntries)
	if n <= 0 {
		return nil
	}
	if cap(c.chunk) == 0 {
		c.chunk = make([]entry, 0, n)
	}
	from := c.read * c.width
	err := c.scan(io.NewSectionReader(f, from, n*c.width), n*c.width, func(key, val int64) {
		c.chunk = append(c.chunk, entry{c.read + int64(len(c.chunk)), key, val})
	})
	if err != nil {
		return readfile.Shift(err, from)
	}
	c.read += n
	return nil
}

func (c *cursor) above(e, last *entry) bool {
	return e.key > last.key || e.key == last.key && !c.strict
}

// advance makes the next entry current. It skips entries whose key is too low and passes them to outOfOrder, which
// returns false to stop the cursor.
func (c *cursor) advance(outOfOrder func(e entry) bool) error {
	for {
		e, err := c.take()
		if err != nil {
			return err
		}
		if e == nil {
			c.stop()
			return nil
		}
		cur := *e
		if c.anyGood && !c.above(&cur, &c.good) {
			if !outOfOrder(cur) {
				c.stop()
				return nil
			}
			continue
		}
		c.cur, c.ok, c.at = cur, true, cur.key
		if c.isHeld {
			return nil // only one entry is held back at a time
		}
		n, err := c.peek()
		if err != nil {
			return err
		}
		if n != nil && n.key < cur.key && (!c.anyGood || c.above(n, &c.good)) {
			c.held, c.isHeld = cur, true
			c.cur, c.at = *n, n.key
			c.next++
		}
		return nil
	}
}

// canStep reports whether the next two entries are in memory and in order, so that step can replace advance.
func (c *cursor) canStep() bool {
	if !c.ok || c.isHeld || c.next+1 >= len(c.chunk) {
		return false
	}
	next := c.chunk[c.next : c.next+2]
	return next[0].key > c.cur.key && next[1].key > next[0].key
}

// step confirms the current entry and moves to the next. It requires canStep.
func (c *cursor) step() {
	c.good, c.anyGood = c.cur, true
	c.cur = c.chunk[c.next]
	c.at = c.cur.key
	c.next++
}

// take consumes the entry that was held back or, if there is none, the next entry of the file.
func (c *cursor) take() (*entry, error) {
	if c.isHeld {
		c.isHeld = false
		return &c.held, nil
	}
	e, err := c.peek()
	if e != nil {
		c.next++
	}
	return e, err
}

// scanOffsets returns a function that decodes a chunk of a .index, and scanTimes does the same for a .timeindex.
// The segment package drops zero entries at the end of its input. At the end of a chunk they are real entries, so
// both functions add them back.
func scanOffsets(base *int64) func(io.ReaderAt, int64, func(key, val int64)) error {
	return func(r io.ReaderAt, size int64, add func(key, val int64)) error {
		var n int64
		for e, err := range segment.ScanIndex(r, size, *base) {
			if err != nil {
				return err
			}
			add(e.Position, e.Offset)
			n++
		}
		for ; n < size/segment.IndexEntrySize; n++ {
			add(0, *base)
		}
		return nil
	}
}

func scanTimes(base *int64) func(io.ReaderAt, int64, func(key, val int64)) error {
	return func(r io.ReaderAt, size int64, add func(key, val int64)) error {
		var n int64
		for e, err := range segment.ScanTimeIndex(r, size, *base) {
			if err != nil {
				return err
			}
			add(e.Offset, e.Timestamp)
			n++
		}
		for ; n < size/segment.TimeEntrySize; n++ {
			add(*base, 0)
		}
		return nil
	}
}
