package archive

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"

	"github.com/mikelolasagasti/xz"
)

// maxWindow limits the memory of the zstd and xz decoders. It is the default of zstd --long, and
// twice what xz -9 needs.
const maxWindow = 128 << 20

// compression is a format that kafsck recognises by its first bytes.
type compression struct {
	magic, name string
	open        func(*bufio.Reader) (io.Reader, error) // nil if kafsck does not read the format
	unpack      string                                 // the command that unpacks the format, suggested when open is nil
}

var compressions = []compression{
	{magic: "\x1f\x8b", name: "gzip", open: newGzipReader},
	{magic: "\x28\xb5\x2f\xfd", name: "zstd", open: newZstdReader},
	{magic: "\x50\x2a\x4d\x18", name: "zstd", open: newZstdReader}, // pzstd starts with a skippable frame
	{magic: "BZh", name: "bzip2", open: newBzip2Reader},
	{magic: "\xfd7zXZ", name: "xz", open: newXZReader},
	{magic: "\x04\x22\x4d\x18", name: "lz4", unpack: "lz4 -d"},
	{magic: "LZIP\x01", name: "lzip", unpack: "lzip -dk"},
	{magic: "\x89LZO", name: "lzop", unpack: "lzop -d"},
	{magic: "7z\xbc\xaf", name: "7-Zip", unpack: "7z x"},
	{magic: "Rar!\x1a", name: "RAR", unpack: "unrar x"},
}

// Decompress returns the content of r, which may be compressed with gzip, zstd, bzip2 or xz.
func Decompress(r io.Reader) (content io.Reader, compressed bool, err error) {
	in := bufio.NewReaderSize(r, 32<<10)
	head, err := in.Peek(6)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	for _, c := range compressions {
		switch {
		case !bytes.HasPrefix(head, []byte(c.magic)):
		case c.open == nil:
			return nil, true, refusal{fmt.Errorf("compressed with %s, which kafsck does not read; unpack it first with %q", c.name, c.unpack+" FILE")}
		default:
			content, err = c.open(in)
			return content, true, err
		}
	}
	return in, false, nil
}

// xzReader translates the library's errors. The xz format itself allows zeros after a stream.
type xzReader struct{ *xz.Reader }

func newXZReader(in *bufio.Reader) (io.Reader, error) {
	r, err := xz.NewReader(in, maxWindow)
	return xzReader{r}, xzError(err)
}

func (r xzReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	return n, xzError(err)
}

func xzError(err error) error {
	switch {
	case errors.Is(err, xz.ErrBuf):
		return io.ErrUnexpectedEOF
	case errors.Is(err, xz.ErrMemlimit):
		return overLimit("an xz dictionary above %s", inBytes(maxWindow))
	case errors.Is(err, xz.ErrOptions), errors.Is(err, xz.ErrUnsupportedCheck):
		return refusal{errors.New(`compressed with xz options that kafsck does not support; unpack it first with "xz -dk FILE"`)}
	}
	return err
}
