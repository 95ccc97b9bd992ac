package archive

import (
	"bufio"
	"compress/bzip2"
	"errors"
	"io"

	"github.com/klauspost/compress/gzip"
)

// When libarchive (the tar of macOS and FreeBSD) writes to standard output, it pads the compressed
// data with zeros to a multiple of its block size. The decompressors would take those zeros for a
// corrupt second stream. The readers in this file and in zstd.go drop zeros, but only after a
// complete stream, so a truncated download that ends in zeros is still rejected.

// skipZeros advances to the next stream. It returns io.EOF if there is none.
func skipZeros(in *bufio.Reader) error {
	for range maxPadding + 1 {
		b, err := in.ReadByte()
		if err != nil {
			return err
		}
		if b != 0 {
			return in.UnreadByte()
		}
	}
	return io.ErrUnexpectedEOF
}

// gzipReader reads a series of gzip streams with optional zeros after each.
type gzipReader struct {
	in     *bufio.Reader
	stream *gzip.Reader
	err    error
}

func newGzipReader(in *bufio.Reader) (io.Reader, error) {
	stream, err := gzip.NewReader(in)
	if err != nil {
		return nil, err
	}
	stream.Multistream(false)
	return &gzipReader{in: in, stream: stream}, nil
}

func (r *gzipReader) Read(p []byte) (n int, err error) {
	for n == 0 && r.err == nil && len(p) > 0 {
		if n, r.err = r.stream.Read(p); errors.Is(r.err, io.EOF) {
			r.err = r.nextStream()
		}
	}
	return n, r.err
}

func (r *gzipReader) nextStream() error {
	if err := skipZeros(r.in); err != nil {
		return err
	}
	err := r.stream.Reset(r.in)
	r.stream.Multistream(false)
	return err
}

// bzip2Input feeds the bzip2 decoder, which cannot stop at the end of a stream. It recognises that
// end in the bytes that pass through it.
type bzip2Input struct {
	in        *bufio.Reader
	high, low uint64 // the last 16 bytes that were read
}

func newBzip2Reader(in *bufio.Reader) (io.Reader, error) {
	return bzip2.NewReader(&bzip2Input{in: in}), nil
}

// atStreamEnd reports whether the last bytes are a stream's trailer: a 48-bit marker, a 32-bit
// checksum, and up to seven bits that fill the last byte.
func (b *bzip2Input) atStreamEnd() bool {
	const marker, markerMask = 0x177245385090, 1<<48 - 1
	for shift := 32; shift < 40; shift++ {
		if (b.high<<(64-shift)|b.low>>shift)&markerMask == marker {
			return true
		}
	}
	return false
}

func (b *bzip2Input) ReadByte() (byte, error) {
	c, err := b.in.ReadByte()
	if err == nil && c == 0 && b.atStreamEnd() {
		if err = skipZeros(b.in); err == nil {
			c, err = b.in.ReadByte()
		}
	}
	b.high, b.low = b.high<<8|b.low>>56, b.low<<8|uint64(c)
	return c, err
}

// Read exists only to satisfy io.Reader. The decoder prefers ReadByte.
func (b *bzip2Input) Read(p []byte) (n int, err error) {
	for ; n < len(p); n++ {
		if p[n], err = b.ReadByte(); err != nil {
			break
		}
	}
	return n, err
}
