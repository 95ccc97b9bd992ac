package archive

import (
	"archive/zip"
	"bufio"
	"bytes"
	"compress/bzip2"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/klauspost/compress/zstd"
)

// directoryGuard limits the entries of a zip's central directory while archive/zip reads it,
// because that package loads all of it without any limit.
type directoryGuard struct {
	io.ReaderAt
	entries int
	loaded  bool
}

func (g *directoryGuard) ReadAt(p []byte, pos int64) (int, error) {
	n, err := g.ReaderAt.ReadAt(p, pos)
	if !g.loaded {
		if g.entries += bytes.Count(p[:n], []byte("PK\x01\x02")); g.entries > maxMembers {
			return 0, errTooManyMembers
		}
	}
	return n, err
}

func (o *Opener) scanZip(a *Archive, file *io.SectionReader) error {
	counted, done := o.withProgress(a.Path, file)
	defer done()
	guard := &directoryGuard{ReaderAt: counted}
	z, err := zip.NewReader(guard, file.Size())
	if errors.Is(err, zip.ErrFormat) {
		return fmt.Errorf("its list of members is missing: %w", io.ErrUnexpectedEOF)
	} else if err != nil && !errors.Is(err, zip.ErrInsecurePath) {
		return err
	}
	guard.loaded = true
	const methodBzip2, methodXZ = 12, 95
	z.RegisterDecompressor(methodXZ, openZipXZ)
	z.RegisterDecompressor(methodBzip2, func(r io.Reader) io.ReadCloser { return io.NopCloser(bzip2.NewReader(r)) })
	z.RegisterDecompressor(zstd.ZipMethodWinZip, zstd.ZipDecompressor())
	if err := o.admitZip(a, z); err != nil {
		return err
	}
	for i, f := range z.File {
		name := f.Name
		if !strings.Contains(name, "/") {
			name = strings.ReplaceAll(name, `\`, "/") // Windows PowerShell writes backslashes
		}
		m := &member{mode: f.Mode(), modified: zipTime(f).UnixMicro()}
		if strings.HasSuffix(name, "/") || m.IsDir() {
			m.mode |= fs.ModeDir
		} else if err := o.readZipData(f, m, file); err != nil {
			return fmt.Errorf("member %q: %w", name, err)
		}
		if err := a.add(name, m); err != nil {
			return err
		}
		z.File[i] = nil // free the zip header, which takes more memory than our member
	}
	return nil
}

// admitZip checks the limits and the free space before anything is decompressed.
func (o *Opener) admitZip(a *Archive, z *zip.Reader) error {
	var need int64
	for _, f := range z.File {
		if f.Flags&1 != 0 {
			return refusal{errors.New("the archive is encrypted; unpack it first")}
		}
		if err := a.budget.addSize(f.Name, int64(f.UncompressedSize64)); err != nil {
			return err
		}
		// A member that compresses a hundredfold is mostly zeros, and zeros take no space in the
		// spool.
		if f.Method != zip.Store && f.UncompressedSize64/100 < f.CompressedSize64 {
			need += int64(f.UncompressedSize64)
		}
	}
	if need == 0 {
		return nil
	}
	return o.reserve(need)
}

func (o *Opener) readZipData(f *zip.File, m *member, file *io.SectionReader) error {
	m.size = int64(f.UncompressedSize64)
	if f.Method == zip.Store && m.mode.IsRegular() {
		at, err := f.DataOffset()
		if err == nil && (f.CompressedSize64 != f.UncompressedSize64 || m.size > file.Size()-at) {
			err = zip.ErrFormat
		}
		if err != nil {
			return err
		}
		m.source, m.extents = file, []extent{{0, m.size, at}}
		return o.verifyStored(f)
	}
	r, err := f.Open()
	if errors.Is(err, zip.ErrAlgorithm) {
		return refusal{fmt.Errorf("kafsck does not read zip compression method %d; unpack the archive first", f.Method)}
	} else if err != nil {
		return err
	}
	defer r.Close()
	if m.mode&fs.ModeSymlink != 0 {
		target, err := io.ReadAll(io.LimitReader(r, maxPath+1))
		m.target = string(target)
		return err
	}
	_, err = o.store(m, r, 0, m.size+1) // size and CRC are verified on reaching the end
	return err
}

// verifyStored checks the CRC of an uncompressed member. Later reads go directly to the archive's
// bytes, so damage to the archive would otherwise be reported as damage on the broker.
func (o *Opener) verifyStored(f *zip.File) error {
	r, err := f.OpenRaw()
	if err != nil {
		return err
	}
	sum, buf := crc32.NewIEEE(), make([]byte, min(chunkSize, f.CompressedSize64+1))
	for err == nil {
		var n int
		n, err = r.Read(buf)
		sum.Write(buf[:n])
		if stop := o.interrupted(); stop != nil {
			return stop
		}
	}
	switch {
	case !errors.Is(err, io.EOF):
		return err
	case sum.Sum32() != f.CRC32:
		return zip.ErrChecksum
	}
	return nil
}

// openZipXZ is a zip.Decompressor. A Decompressor cannot return an error, so any error is returned
// by the first read.
func openZipXZ(compressed io.Reader) io.ReadCloser {
	r, err := newXZReader(bufio.NewReader(compressed))
	if err != nil {
		r = failingReader{err}
	}
	return io.NopCloser(r)
}

type failingReader struct{ err error }

func (r failingReader) Read([]byte) (int, error) { return 0, r.err }

// zipTime returns a member's modification time. Like unzip, it treats a time without a zone as local time; archive/zip
// marks such times as UTC.
func zipTime(f *zip.File) time.Time {
	t := f.Modified
	if t.Location() != time.UTC {
		return t
	}
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, time.Local)
}
