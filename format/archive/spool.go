package archive

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"

	"kafsck/internal/lists"
	"kafsck/internal/outfile"
)

const (
	chunkSize = 64 << 10
	// spareSpace is left free in the temporary directory, because a broker may be using the same
	// disk.
	spareSpace = 32 << 20
	// spaceInterval is how much is written between two checks of the free space.
	spaceInterval = 16 << 20
)

var zeros [chunkSize]byte

// freeSpace is replaced in tests.
var freeSpace = outfile.FreeSpace

// spool is the temporary file that holds all decompressed data of an Opener.
type spool struct {
	file      *outfile.Scratch
	size      int64
	nextCheck int64
	buf       []byte
}

func (o *Opener) tmpDir() string { return cmp.Or(o.TmpDir, os.TempDir()) }

func (o *Opener) spoolError(err error) error {
	return refusal{fmt.Errorf("cannot decompress into %s: %w; give another directory with --tmp-dir", o.tmpDir(), err)}
}

// reserve opens the spool if necessary, and checks that the disk has room for need more bytes.
func (o *Opener) reserve(need int64) error {
	if free, known := freeSpace(o.tmpDir()); known && free-spareSpace < need {
		return o.spoolError(fmt.Errorf("it needs at least %s of free space and has %s", inBytes(need+spareSpace), inBytes(free)))
	}
	s := &o.spool
	s.nextCheck = s.size + spaceInterval
	if s.file != nil {
		return nil
	}
	f, err := outfile.NewScratch(o.tmpDir())
	if err != nil {
		return o.spoolError(err)
	}
	s.file, s.buf = f, make([]byte, chunkSize)
	return nil
}

// store copies up to limit bytes of r into the spool, as the content of m starting at pos. It returns the number of
// bytes read.
func (o *Opener) store(m *member, r io.Reader, pos, limit int64) (int64, error) {
	s := &o.spool
	for done := int64(0); done < limit; {
		if err := o.interrupted(); err != nil {
			return done, err
		}
		if s.size >= s.nextCheck || s.file == nil {
			if err := o.reserve(0); err != nil {
				return done, err
			}
		}
		n, err := fill(r, s.buf[:min(chunkSize, limit-done)])
		if err := s.append(m, s.buf[:n], pos+done); err != nil {
			return done, o.spoolError(err)
		}
		if done += int64(n); errors.Is(err, io.EOF) {
			return done, nil
		} else if err != nil {
			return done, err
		}
	}
	return limit, nil
}

// fill is like io.ReadFull, but returns io.EOF at the end of the data even after a partial read.
// The caller can then distinguish that from a decompressor's io.ErrUnexpectedEOF.
func fill(r io.Reader, buf []byte) (n int, err error) {
	for n < len(buf) && err == nil {
		var k int
		k, err = r.Read(buf[n:])
		n += k
	}
	return n, err
}

// append writes a chunk of m, omitting any trailing pages of zeros.
func (s *spool) append(m *member, chunk []byte, pos int64) error {
	const page = 4 << 10
	for len(chunk) >= page && bytes.HasSuffix(chunk, zeros[:page]) {
		chunk = chunk[:len(chunk)-page]
	}
	length := int64(len(chunk))
	if bytes.Equal(chunk, zeros[:length]) {
		return nil
	}
	if _, err := s.file.WriteAt(chunk, s.size); err != nil {
		return err
	}
	if last := lists.LastOrNil(m.extents); last != nil && last.pos+last.length == pos {
		last.length += length
	} else {
		m.extents = append(m.extents, extent{pos, length, s.size})
	}
	m.source = s.file
	s.size += length
	return nil
}
