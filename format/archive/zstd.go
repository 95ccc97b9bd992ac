package archive

import (
	"bufio"
	"errors"
	"io"
	"sync"
	"weak"

	"github.com/klauspost/compress/zstd"
)

// idle holds the last released decoder until the garbage collector frees it. Reusing the decoder
// avoids allocating a second window while the first still occupies memory.
var idle struct {
	sync.Mutex
	decoder weak.Pointer[zstd.Decoder]
}

func newZstdReader(in *bufio.Reader) (io.Reader, error) {
	r := &zstdInput{in: in}
	idle.Lock()
	d := idle.decoder.Value()
	idle.decoder = weak.Pointer[zstd.Decoder]{}
	idle.Unlock()
	if d != nil {
		return d, d.Reset(r)
	}
	// Without concurrency the decoder starts no goroutine and needs no Close.
	return zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow))
}

// release makes the decoder of a reader from Decompress available for reuse.
func release(r io.Reader) {
	if d, ok := r.(*zstd.Decoder); ok {
		idle.Lock()
		defer idle.Unlock()
		idle.decoder = weak.Make(d)
	}
}

// zstdInput feeds the zstd decoder and drops the zeros after a frame (see padding.go). It finds the
// end of a frame from the sizes in the block headers, and leaves all validation to the decoder.
type zstdInput struct {
	in       *bufio.Reader
	pending  int64 // bytes of the current header or block that have not been passed on
	inFrame  bool
	checksum bool // the current frame ends with a checksum
}

func (z *zstdInput) Read(p []byte) (int, error) {
	if z.pending == 0 {
		if err := z.measureNext(); err != nil {
			return 0, err
		}
	}
	n, err := z.in.Read(p[:min(int64(len(p)), z.pending)])
	if z.pending -= int64(n); errors.Is(err, io.EOF) && z.pending > 0 {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// measureNext sets z.pending to the size of the next frame header or block (RFC 8878, section 3.1).
func (z *zstdInput) measureNext() error {
	if z.inFrame {
		return z.measureBlock()
	}
	if err := skipZeros(z.in); err != nil {
		return err
	}
	start, err := z.in.Peek(zstd.HeaderMaxSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	var h zstd.Header
	if err := h.Decode(start); err != nil {
		return err
	}
	z.pending, z.inFrame, z.checksum = int64(h.HeaderSize)+int64(h.SkippableSize), !h.Skippable, h.HasCheckSum
	return nil
}

func (z *zstdInput) measureBlock() error {
	const headerSize, checksumSize, typeRunLength = 3, 4, 1
	b, err := z.in.Peek(headerSize)
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	} else if err != nil {
		return err
	}
	header := int64(b[0]) | int64(b[1])<<8 | int64(b[2])<<16
	isLast, blockType, size := header&1 != 0, header>>1&3, header>>3
	if blockType == typeRunLength {
		size = 1 // The header gives the number of repetitions of a single byte.
	}
	if isLast && z.checksum {
		size += checksumSize
	}
	z.pending, z.inFrame = headerSize+size, !isLast
	return nil
}
