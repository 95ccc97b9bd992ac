package replica

import (
	"io"
	"slices"
	"sync"

	"kafsck/internal/rofs"
	"kafsck/segment"
)

// maxRawAhead bounds how far ReadRaw reads ahead, in bytes.
const maxRawAhead = 256 << 10

// rawReader is the state of ReadRaw between calls.
type rawReader struct {
	file    rofs.File
	segment int
	// end is the position at which the last call ended. run counts the bytes that were requested sequentially up
	// to there, and determines how far to read ahead.
	end, run int64
	// recent caches the last two reads. They include the reads of Blocks, because callers usually ask for the
	// bytes of a block that Blocks has just yielded.
	recent [2]extent
}

// extent is a part of a segment in memory.
type extent struct {
	segment  int
	position int64
	data     []byte
}

// maxSpareExtent keeps a small log from holding the large buffer of another.
const maxSpareExtent = 64 << 10

// spareExtents has the buffers of released logs. For thousands of small logs, new ones are a tenth of all allocation.
var spareExtents = sync.Pool{New: func() any { return new([]byte) }}

// replace evicts the older cached extent, and returns a buffer for the new one.
func (r *rawReader) replace(seg int, position int64, size int) []byte {
	buffer := r.recent[0].data
	if buffer == nil {
		buffer = *spareExtents.Get().(*[]byte)
	}
	r.recent[0], r.recent[1] = r.recent[1], extent{seg, position, slices.Grow(buffer[:0], size)[:size]}
	return r.recent[1].data
}

// ReadRaw reads length bytes at a position of a segment's .log into buf (grown as
// needed). The file stays open for the next call; Release closes it. It may be called
// from several goroutines. The error is a *segment.ReadError.
func (l *Log) ReadRaw(seg int, position, length int64, buf []byte) ([]byte, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r, f := &l.raw, l.Segments[seg].Log
	if r.file == nil || r.segment != seg {
		r.close()
		file, err := f.Open()
		if err != nil {
			return buf, f.OpenError(err)
		}
		r.file, r.segment = file, seg
	}
	if int64(cap(buf)) < length {
		buf = make([]byte, length)
	}
	buf = buf[:length]
	n, err := r.read(buf, position, f.Size)
	l.reportReread(n)
	if err != nil {
		return buf, &segment.ReadError{Path: f.Path, Op: "read", Pos: position, Len: length, Err: err}
	}
	return buf, nil
}

// read fills p, from the cache where possible. It returns the number of bytes that it read from the file.
func (r *rawReader) read(p []byte, position, fileSize int64) (int, error) {
	if position != r.end {
		r.run = 0
	}
	r.end, r.run = position+int64(len(p)), r.run+int64(len(p))
	for _, e := range &r.recent {
		if at := position - e.position; e.segment == r.segment && at >= 0 && at < int64(len(e.data)) {
			n := copy(p, e.data[at:])
			p, position = p[n:], position+int64(n)
		}
	}
	if len(p) == 0 {
		return 0, nil
	}
	if ahead := int(min(r.run/4, maxRawAhead, fileSize-position)); ahead > len(p) {
		data := r.replace(r.segment, position, ahead)
		if n, _ := r.file.ReadAt(data, position); n == ahead {
			copy(p, data)
			return n, nil
		}
		r.recent[1].data, r.run = data[:0], 0 // a bad sector in the read-ahead must not fail this read
	}
	return r.file.ReadAt(p, position)
}

func (r *rawReader) close() {
	if r.file != nil {
		r.file.Close() // the file is read-only, so a failed close loses nothing
		r.file = nil
	}
}

// Release closes the file that ReadRaw keeps open, and frees its buffers.
func (l *Log) Release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.raw.close()
	for _, e := range l.raw.recent {
		if 0 < cap(e.data) && cap(e.data) <= maxSpareExtent {
			spareExtents.Put(&e.data)
		}
	}
	l.raw = rawReader{}
}

// Shrink frees what a log can do without while it waits with thousands of others. A later read may then begin about
// 1 MiB earlier.
func (l *Log) Shrink() {
	for len(l.Fingerprint.windows) > int(max(l.Bytes>>20, 2)) {
		l.Fingerprint.widen()
	}
	l.Coarsen()
	if l.collected != nil {
		clear(l.collected.cache[:])
	}
}

// rereader reads a segment after the first pass. It reports the bytes to Options.Reread and, while ReadRaw has a
// file open, copies them to ReadRaw's cache.
type rereader struct {
	file    io.ReaderAt
	log     *Log
	segment int
}

func (r rereader) ReadAt(p []byte, position int64) (int, error) {
	n, err := r.file.ReadAt(p, position)
	r.log.reportReread(n)
	r.log.mu.Lock()
	defer r.log.mu.Unlock()
	if r.log.raw.file != nil && n <= segment.DefaultBufferSize {
		copy(r.log.raw.replace(r.segment, position, n), p)
	}
	return n, err
}

func (l *Log) reportReread(bytes int) {
	if l.opt.Reread != nil && bytes > 0 {
		l.opt.Reread(int64(bytes))
	}
}
