package txnindex

import (
	"io"
	"math"

	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/replica/readfile"
	"kafsck/segment"
)

// chunkEntries is the number of entries in one read. It is large because each read reopens the file.
const chunkEntries = 8192

// Cursor steps through the entries of a .txnindex, which are ordered by the offset of their ABORT marker.
type Cursor struct {
	Entry segment.AbortedTxn // the current entry, if OK
	OK    bool
	At    int64 // Entry.LastOffset, or math.MaxInt64 if there is no current entry

	File     *logdir.File // nil if the segment has no .txnindex
	Base     int64        // base offset of the segment
	Read     int64        // number of entries read from the file so far
	Accepted int64        // set by the caller to the LastOffset of the last valid entry; initially Base - 1
	Stopped  bool         // Stop was called

	chunk []segment.AbortedTxn
	next  int // index of the next entry in chunk
}

// Open resets the cursor to the start of a file, which may be nil. Take then loads the first entry.
func (c *Cursor) Open(file *logdir.File, base int64) {
	*c = Cursor{At: math.MaxInt64, File: file, Base: base, Accepted: base - 1, chunk: c.chunk[:0]}
}

func (c *Cursor) fill(f rofs.File) error {
	from := c.Read * segment.TxnEntrySize
	n := min(c.File.Size-from, chunkEntries*segment.TxnEntrySize)
	c.chunk, c.next = c.chunk[:0], 0
	for t, err := range segment.ScanTxnIndex(io.NewSectionReader(f, from, n), n) {
		if err != nil {
			return readfile.Shift(err, from)
		}
		t.Number = c.Read + int64(len(c.chunk))
		c.chunk = append(c.chunk, t)
	}
	c.Read += int64(len(c.chunk))
	return nil
}

// Take moves to the next entry, and reports whether there is one. It returns an error only if the
// file cannot be read.
func (c *Cursor) Take() (bool, error) {
	c.At, c.OK = math.MaxInt64, false
	if c.File == nil || c.Stopped {
		return false, nil
	}
	if c.next == len(c.chunk) {
		if c.File.Size-c.Read*segment.TxnEntrySize < segment.TxnEntrySize {
			return false, nil
		}
		if err := readfile.With(c.File, c.fill); err != nil || len(c.chunk) == 0 {
			return false, err
		}
	}
	c.Entry = c.chunk[c.next]
	c.next++
	c.At, c.OK = c.Entry.LastOffset, true
	return true, nil
}

// Stop discards the remaining entries.
func (c *Cursor) Stop() { c.At, c.OK, c.Stopped = math.MaxInt64, false, true }
