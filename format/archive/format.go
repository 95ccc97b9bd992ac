package archive

import (
	"bytes"
	"io"
	"math"

	"kafsck/internal/lazy"
)

// Head is the start of a file's content, after decompression.
type Head struct {
	Bytes      []byte
	Compressed bool
	Err        error // why Bytes ends early
}

// ReadHead reads enough of a file to recognise its format.
func ReadHead(f io.ReaderAt) Head {
	r, compressed, err := Decompress(io.NewSectionReader(f, 0, math.MaxInt64))
	h := Head{Compressed: compressed, Err: err}
	if err == nil {
		h.Bytes, h.Err = io.ReadAll(io.LimitReader(r, blockSize))
		release(r)
	}
	return h
}

// IsZip reports whether the content starts like a zip archive.
func (h Head) IsZip() bool {
	return !h.Compressed && (bytes.HasPrefix(h.Bytes, []byte("PK\x03\x04")) || bytes.HasPrefix(h.Bytes, []byte("PK\x05\x06")))
}

// isTar recognises a tar archive by the checksum of its first header, because the oldest tar format
// has no magic number.
func (h Head) isTar() bool {
	if len(h.Bytes) < blockSize {
		return false
	}
	var sum int64
	for i, b := range h.Bytes {
		if 148 <= i && i < 156 {
			b = ' '
		}
		sum += int64(b)
	}
	return sum == tarNumber(h.Bytes[148:156])
}

var (
	// archiveName matches the names of archives. It also matches unsupported formats, pieces of
	// split archives, unfinished downloads and disk images. Such files may hold a broker's data, so
	// they must cause an error rather than be skipped silently.
	archiveName = lazy.Regexp(`(?i)\.(tar(\.(gz|zstd?|bz2|xz|lz4|lzo|lzma|lz|br|z))?|tgz|tzst|tbz2?|txz|zip|kafsck|7z|rar|cpio(\.gz)?|img|qcow2|vmdk|vhdx?|squashfs)` +
		`(\.(gpg|age|enc|crdownload|part[-\w]*|\d+|a[a-z]))?$`)
	// documentName matches programs and documents that use zip as their container.
	documentName = lazy.Regexp(`(?i)\.([jwen]ar|whl|docx|xlsx|pptx|od[tsp]|pages|numbers|epub)$`)
)

// IsArchive reports whether the file is an archive by its content, or claims to be one by its name.
func (h Head) IsArchive(name string) bool {
	return h.isTar() || h.IsZip() && !documentName().MatchString(name) || archiveName().MatchString(name) && !h.IsAppleDouble()
}

// IsAppleDouble reports whether the file is one in which macOS keeps another file's attributes.
func (h Head) IsAppleDouble() bool { return bytes.HasPrefix(h.Bytes, []byte{0, 5, 0x16, 7}) }

// Stem returns a file name without its archive extension.
func Stem(name string) string {
	if at := archiveName().FindStringIndex(name); at != nil && at[0] > 0 {
		return name[:at[0]]
	}
	return name
}
