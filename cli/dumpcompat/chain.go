package dumpcompat

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"kafsck/batch"
	"kafsck/segment"
	"kafsck/segment/framing"
)

// batchReader reads the batches of a log as far as Kafka does, through a large buffer.
type batchReader struct {
	r    io.ReaderAt
	size int64 // the size of the file
	end  int64 // the position up to which Kafka reads
	pos  int64 // the position of the next batch

	buf []byte // buffered bytes of the file, starting at the position at
	at  int64
	mem []byte // the backing array of buf
}

const readSize = 1 << 20

func newBatchReader(r io.ReaderAt, size int64) *batchReader {
	return &batchReader{r: r, size: size, end: size}
}

// rawBatch is a batch with its bytes, which are valid until the next one is read.
type rawBatch struct {
	framing.Entry
	head []byte // the first 61 bytes, or fewer at the end of the file
	raw  []byte // all bytes of the batch; nil if not requested or larger than segment.MaxRaw
}

// exception is what Kafka throws at a position.
type exception struct {
	pos int64
	why string
}

func (e *exception) Error() string { return fmt.Sprintf("at position %d: %s", e.pos, e.why) }

// bytes returns n bytes from pos on, which the file must have.
func (c *batchReader) bytes(pos, n int64) ([]byte, error) {
	if pos < c.at || pos+n > c.at+int64(len(c.buf)) {
		if err := c.load(pos, n); err != nil {
			return nil, err
		}
	}
	b := c.buf[pos-c.at:]
	return b[:n:n], nil
}

func (c *batchReader) load(pos, n int64) error {
	want := min(max(n, readSize), c.size-pos)
	if int64(cap(c.mem)) < want || int64(cap(c.mem)) > 4*max(want, readSize) {
		c.mem = make([]byte, want)
	}
	kept := 0
	if pos >= c.at && pos < c.at+int64(len(c.buf)) {
		kept = copy(c.mem[:want], c.buf[pos-c.at:])
	}
	b := c.mem[:want]
	c.buf, c.at = nil, pos
	if read, err := c.r.ReadAt(b[kept:], pos+int64(kept)); read < len(b)-kept {
		if err == nil || err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return &segment.ReadError{Pos: pos + int64(kept), Err: err}
	}
	c.buf = b
	return nil
}

// next reads the batch at c.pos and advances past it. If whole is false, it loads only the header.
func (c *batchReader) next(b *rawBatch, whole bool) error {
	e, err := framing.Next(c.bytes, c.pos, c.end)
	if err == framing.ErrLength {
		return &exception{c.pos, fmt.Sprintf("the record size %d is below the minimum, %d", e.Length(), batch.LegacyMinSize)}
	} else if err != nil {
		return err
	}
	n := int64(batch.HeaderSize)
	if whole = whole && e.Size <= segment.MaxRaw; whole {
		n = max(n, e.Size)
	}
	data, err := c.bytes(c.pos, min(n, c.size-c.pos))
	if err != nil {
		return err
	}
	if *b = (rawBatch{Entry: e, head: data[:min(batch.HeaderSize, len(data))]}); whole {
		b.raw = data[:e.Size:e.Size]
	}
	c.pos = e.End()
	return nil
}

// lastOffset returns the batch's last offset as Kafka computes it. It fails if the file ends within
// the header of a v2 batch.
func (b *rawBatch) lastOffset() (int64, error) {
	if b.Legacy() {
		return b.Offset, nil
	}
	if len(b.head) < batch.HeaderSize {
		return 0, b.short()
	}
	return b.Offset + int64(int32At(b.head, 23)), nil
}

func (b *rawBatch) short() error {
	return &exception{b.Pos, "the file ends within the header of the batch"}
}

// maxTimestamp returns the largest timestamp according to the header, or -1 if the header has none.
func (b *rawBatch) maxTimestamp() int64 {
	switch {
	case b.Magic >= 2 && len(b.head) >= batch.HeaderSize:
		return int64(binary.BigEndian.Uint64(b.head[35:]))
	case b.Magic == 1:
		return int64(binary.BigEndian.Uint64(b.head[18:]))
	}
	return -1
}

// valid reports whether the batch passes its CRC check, as Kafka's RecordBatch.isValid does.
func (c *batchReader) valid(b *rawBatch) (bool, error) {
	if !b.Legacy() && b.Size < batch.HeaderSize {
		return false, nil
	}
	read := func(pos, n int64) ([]byte, error) { return b.raw[pos-b.Pos:][:n], nil }
	if b.raw == nil {
		read, b.head = c.bytes, slices.Clone(b.head) // further reads overwrite the buffer that head points into
	}
	stored, computed, err := b.CRC(read, readSize)
	return stored == computed, err
}
