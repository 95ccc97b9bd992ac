package search

import (
	"bytes"
	"errors"
	"hash/crc32"

	"kafsck/batch"
	"kafsck/logdir/logseek"
	"kafsck/segment"
)

// These limits bound the memory and the time for a chunk. What exceeds them is left to the Reader's goroutine.
const (
	// maxStored and maxDecompressed limit one batch. Kafka's default limit is 1 MiB as stored.
	maxStored       = 2 << 20
	maxDecompressed = 8 << 20
	maxHits         = 256 << 10
	// maxWasted limits the bytes whose CRC is computed for headers that turn out to be none.
	maxWasted = 4 * maxStored
)

// readBytes is the size of one read. The bytes are then still in the processor's cache when they are searched.
const readBytes = 256 << 10

// briefReadBytes takes its place for a File that IsBrief.
const briefReadBytes = 8 << 10

// worker searches one chunk at a time.
type worker struct {
	matcher *Matcher
	frame   segment.Frame
	buffer  []byte

	file         *logseek.File
	position, to int64
	unseen       []byte // the part of buffer that has the file from position on
	// hasLiterals is the result of the filter for the bytes up to the position filteredTo.
	hasLiterals bool
	filteredTo  int64
}

// search finds and tests the batches of a chunk. It ignores a failed read, which the scanner will meet and report.
func (w *worker) search(c *chunk) {
	file, err := c.source.open()
	if err != nil {
		return
	}
	w.file = file
	w.position = c.from
	w.to = min(c.to, file.Size)
	w.unseen = nil
	w.filteredTo = 0
	view := &w.frame.Batch
	joins := c.joins && w.matcher.decidesByBytes(&c.source.file.Log)
	for wasted := 0; wasted <= maxWasted && c.hits <= maxHits && c.measures.size() <= maxMeasured; {
		if w.position >= w.to || !w.load(batch.HeaderSize) {
			return
		}
		view.Header.Decode((*[batch.HeaderSize]byte)(w.unseen))
		if size := int(view.Size()); isLikely(&view.Header) && w.load(size) {
			view.Raw = w.unseen[:size:size]
			if crc32.Checksum(view.Raw[attributesField:], castagnoli) == view.CRC {
				isQuiet := w.test(c)
				w.advance(size)
				if isQuiet && joins {
					w.joinQuiet(c)
				}
				continue
			}
			wasted += size
		}
		w.advanceToMagic()
	}
}

// isLikely reports whether a header is worth computing its CRC.
func isLikely(h *batch.Header) bool {
	sizeFits := h.Size() >= batch.HeaderSize && h.Size() <= maxStored
	countFits := h.RecordCount >= 0 && h.RecordCount-1 <= h.LastOffsetDelta
	fieldsFit := h.Magic == 2 && uint16(h.Attributes) < 1<<8 && h.ProducerID >= -1
	return sizeFits && countFits && fieldsFit
}

func (w *worker) advance(n int) {
	w.position += int64(n)
	w.unseen = w.unseen[n:]
}

// advanceToMagic moves on to the next position at which the loaded bytes do not rule out a header.
func (w *worker) advanceToMagic() {
	w.advance(1)
	if i := bytes.IndexByte(w.unseen[magicField:], 2); i >= 0 {
		w.advance(i)
	} else {
		w.advance(len(w.unseen) - magicField)
	}
}

// load reads until there are n unseen bytes, and reports whether it could.
func (w *worker) load(n int) bool {
	if n <= len(w.unseen) {
		return true
	}
	if int64(n) > w.file.Size-w.position {
		return false
	}
	want := max(n, int(min(readBytes, w.to-w.position)))
	if want > len(w.buffer) {
		w.buffer = make([]byte, max(want, min(2*len(w.buffer), maxStored)))
	}
	have := copy(w.buffer, w.unseen)
	read, _ := w.file.ReadAt(w.buffer[have:want], w.position+int64(have))
	w.unseen = w.buffer[:have+read]
	return n <= len(w.unseen)
}

// test applies the query to the intact batch in w.frame.Batch, and reports whether the chunk has got nothing but its header.
func (w *worker) test(c *chunk) (isQuiet bool) {
	f := &w.frame
	f.Pos = w.position
	f.Len = f.Batch.Size()
	f.Claimed = f.Len
	f.Raw = f.Batch.Raw
	p := w.matcher.Frame(&c.source.file.Log, f)
	if p.needsLookup || errors.Is(p.Err, batch.ErrTooLarge) {
		return false
	}
	c.add(p)
	return c.batches[len(c.batches)-1].found == nil
}
