package archive

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
)

const (
	blockSize = 512
	// maxPadding is the largest number of zeros allowed after the last member. A longer run is the unwritten part of an
	// unfinished download.
	maxPadding = 16 << 20
	// maxHeaders bounds the extended headers and the sparse map of one member.
	maxHeaders = 4 << 20
	// GNU tar's types for a directory of an incremental dump and for a volume label.
	typeDumpDir, typeLabel = 'D', 'V'
)

// tarScan indexes one tar archive. Package archive/tar parses the headers, but tarScan handles the
// data itself, because that package neither reveals the data's position nor skips the holes of a
// sparse member.
type tarScan struct {
	opener  *Opener
	archive *Archive
	stream  io.Reader
	plain   *io.SectionReader // the stream, if it is not compressed
	headers bytes.Buffer      // raw header blocks of the current member
}

// scan reads past the end marker to the end of the stream. That verifies the compressor's
// checksum and finds archives that were joined with cat.
func (s *tarScan) scan() error {
	block := make([]byte, blockSize)
	for padding := 0; ; {
		if err := s.opener.interrupted(); err != nil {
			return err
		}
		n, err := fill(s.stream, block)
		blank := bytes.Equal(block[:n], zeros[:n])
		switch {
		case err != nil && !errors.Is(err, io.EOF):
			return err
		case n < blockSize && blank && padding > 0:
			return nil
		case n < blockSize || padding > maxPadding:
			return io.ErrUnexpectedEOF
		case blank:
			padding += n
		default:
			padding = 0
			if err := s.readMember(block); err != nil {
				return err
			}
		}
	}
}

func (s *tarScan) readMember(first []byte) error {
	s.headers.Reset()
	h, err := tar.NewReader(io.TeeReader(io.MultiReader(bytes.NewReader(first), io.LimitReader(s.stream, maxHeaders)), &s.headers)).Next()
	if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
		return err
	}
	m := &member{mode: h.FileInfo().Mode(), modified: h.ModTime.UnixMicro(), uid: uint32(h.Uid), gid: uint32(h.Gid), hasOwner: true}
	archive := s.archive
	switch h.Typeflag {
	case tar.TypeXGlobalHeader, typeLabel:
		return errors.Join(archive.budget.addMember(s.headers.Len()), s.skipPadding(int64(s.headers.Len())))
	case tar.TypeLink:
		original, err := archive.find(h.Linkname, false)
		if err != nil || original.IsDir() {
			return archive.skip(h.Name)
		}
		*m = *original
	case tar.TypeSymlink:
		m.target = strings.Clone(h.Linkname)
	case tar.TypeDir, tar.TypeChar, tar.TypeBlock, tar.TypeFifo:
	default:
		if err := archive.budget.addSize(h.Name, h.Size); err != nil {
			return err
		}
		if err := s.readData(h, m); err != nil {
			return fmt.Errorf("member %q: %w", h.Name, err)
		}
		if h.Typeflag == typeDumpDir {
			m.mode |= fs.ModeDir
		}
	}
	return archive.add(h.Name, m)
}

func (s *tarScan) readData(h *tar.Header, m *member) error {
	extents, err := dataExtents(h, s.headers.Bytes())
	if err != nil {
		return err
	}
	m.size = h.Size
	var stored int64
	for _, e := range extents {
		if err := s.readExtent(m, e); err != nil {
			return err
		}
		stored += e.length
	}
	return s.skipPadding(stored)
}

func (s *tarScan) readExtent(m *member, e extent) error {
	plain := s.plain
	if plain == nil {
		n, err := s.opener.store(m, s.stream, e.pos, e.length)
		if err == nil && n < e.length {
			return io.ErrUnexpectedEOF
		}
		return err
	}
	end, err := plain.Seek(e.length, io.SeekCurrent)
	if err != nil || end > plain.Size() {
		return io.ErrUnexpectedEOF
	}
	e.stored = end - e.length
	m.source, m.extents = plain, append(m.extents, e)
	return nil
}

func (s *tarScan) skipPadding(after int64) error {
	_, err := io.CopyN(io.Discard, s.stream, paddingOf(after))
	return err
}

func paddingOf(size int64) int64 { return -size & (blockSize - 1) }
