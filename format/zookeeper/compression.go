package zookeeper

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"slices"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy"
)

const (
	gzipMagic = "\x1f\x8b"
	// snappyMagic begins the 16-byte header of the stream format of snappy-java.
	snappyMagic = "\x82SNAPPY\x00"
	// maxSnappyBlock is far above the 32 KiB blocks that ZooKeeper writes.
	maxSnappyBlock = 1 << 20
)

// decompress recognizes the compression of a snapshot by its first bytes.
func decompress(source io.Reader) (r io.Reader, compression string) {
	buffered := bufio.NewReader(source)
	start, _ := buffered.Peek(16) // the caller meets the same error when it reads
	switch {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		unzipped, err := gzip.NewReader(buffered)
		if err != nil {
			return failingReader{err}, "gzip"
		}
		return unzipped, "gzip"
	case bytes.HasPrefix(start, []byte(snappyMagic)):
		_, _ = buffered.Discard(len(start)) // these bytes are in the buffer
		return &snappyReader{r: buffered}, "snappy"
	}
	return buffered, ""
}

type failingReader struct{ err error }

func (f failingReader) Read([]byte) (int, error) { return 0, f.err }

// errorKeeper remembers a failed read, so that it is not mistaken for damage after it has passed through a decompressor.
type errorKeeper struct {
	r   io.Reader
	err error
}

func (k *errorKeeper) Read(p []byte) (int, error) {
	n, err := k.r.Read(p)
	if err != nil && !errors.Is(err, io.EOF) {
		k.err = err
	}
	return n, err
}

// snappyReader decodes blocks that each follow their 4-byte length.
type snappyReader struct {
	r                   io.Reader
	packed, block, rest []byte
}

func (s *snappyReader) Read(p []byte) (int, error) {
	for len(s.rest) == 0 {
		var length [4]byte
		if _, err := io.ReadFull(s.r, length[:]); err != nil {
			return 0, err
		}
		n := binary.BigEndian.Uint32(length[:])
		if n > maxSnappyBlock {
			return 0, snappy.ErrTooLarge
		}
		s.packed = slices.Grow(s.packed[:0], int(n))[:n]
		if _, err := io.ReadFull(s.r, s.packed); err != nil {
			return 0, io.ErrUnexpectedEOF
		}
		size, err := snappy.DecodedLen(s.packed)
		if err != nil || size > maxSnappyBlock {
			return 0, snappy.ErrCorrupt
		}
		if s.block, err = snappy.Decode(s.block[:cap(s.block)], s.packed); err != nil {
			return 0, err
		}
		s.rest = s.block
	}
	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}

// HasHeader reports whether a file starts like a snapshot, compressed or not, or like a transaction log.
func HasHeader(file io.ReaderAt) bool {
	r, _ := decompress(io.NewSectionReader(file, 0, 2*maxSnappyBlock))
	var magic [4]byte
	_, err := io.ReadFull(r, magic[:])
	return err == nil && (string(magic[:]) == snapshotMagic || string(magic[:]) == logMagic)
}
