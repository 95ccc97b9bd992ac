package bundle

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"hash/crc32"
	"io"
	"strings"
	"sync"

	"github.com/klauspost/compress/flate"
)

const (
	formatName  = "kafsck-bundle"
	headerName  = formatName + ".json"
	listingName = "listing.json"
	// MaxMember is the most bytes that a member may expand to.
	MaxMember = 64 << 20
	// checksumSize is the length of the zip comment: the SHA-256 of all bytes before it, in hex.
	checksumSize = 2 * sha256.Size
)

// Writer writes a bundle from front to back. It is safe for concurrent use. After a failed write it
// discards everything; Err and Close report the failure.
type Writer struct {
	Header Header

	mu      sync.Mutex
	out     checksummed
	zip     *zip.Writer
	members Ref
	err     error
}

// NewWriter begins a bundle.
func NewWriter(out io.Writer, h Header) *Writer {
	h.Format, h.Version = formatName, h.lowestVersion()
	w := newWriter(out, h)
	w.AddJSON(headerName, h)
	return w
}

func newWriter(out io.Writer, h Header) *Writer {
	w := &Writer{Header: h, out: checksummed{to: out, sum: sha256.New()}}
	w.zip = zip.NewWriter(&w.out)
	return w
}

var deflaters = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, 2) // fails only for an invalid level; 3 takes twice as long for about the same size
	return w
}}

func deflate(data []byte) []byte {
	var out bytes.Buffer
	deflateInto(&out, data)
	return out.Bytes()
}

func deflateInto(out *bytes.Buffer, data []byte) {
	deflater := deflaters.Get().(*flate.Writer)
	deflater.Reset(out)
	deflater.Write(data) // writing to a bytes.Buffer cannot fail
	deflater.Close()
	deflaters.Put(deflater)
}

var memberBuffers = sync.Pool{New: func() any { return new(bytes.Buffer) }}

// Add stores a member whose name ends in kind.
func (w *Writer) Add(kind string, data []byte) Ref {
	out := memberBuffers.Get().(*bytes.Buffer)
	defer memberBuffers.Put(out)
	out.Reset()
	deflateInto(out, data)
	return w.add(kind, packed{zip.Deflate, out.Bytes()}, data)
}

// AddBulk is Add for batches and their tables, which make up nearly all of a bundle with records. records counts
// those in the batches that have no row in a table.
func (w *Writer) AddBulk(kind string, data []byte, records int64) Ref {
	if !w.Header.WithRecords {
		return w.Add(kind, data)
	}
	p := packers.Get().(*packer)
	defer packers.Put(p)
	return w.add(kind, p.pack(data, records), data)
}

func (w *Writer) add(kind string, stored packed, data []byte) Ref {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(data) > MaxMember && w.err == nil {
		w.err = fmt.Errorf("a bundle cannot hold %d bytes of %s in one piece", len(data), kind)
	}
	if w.members > 0 {
		kind = fmt.Sprintf("%d.%s", w.members, kind)
	}
	return w.put(kind, stored, data)
}

func (w *Writer) put(name string, stored packed, data []byte) Ref {
	const zipVersion, firstDate = 20, 1<<5 | 1 // 1980-01-01
	var member io.Writer
	if w.err == nil {
		//lint:ignore SA1019 CreateRaw does not fill in ModifiedDate from Modified.
		member, w.err = w.zip.CreateRaw(&zip.FileHeader{ModifiedDate: firstDate, Name: name, Method: stored.method, ReaderVersion: zipVersion,
			CRC32: crc32.ChecksumIEEE(data), CompressedSize64: uint64(len(stored.bytes)), UncompressedSize64: uint64(len(data))})
	}
	if w.err == nil {
		_, w.err = member.Write(stored.bytes)
	}
	w.members++
	return w.members - 1
}

// AddJSON stores one of this package's types.
func (w *Writer) AddJSON(kind string, value any) Ref {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return w.Add(kind, data)
}

// AddListing stores the listing that completes a directory, and flushes it. A resumed collection
// need not read that directory again.
func (w *Writer) AddListing(l *Listing) Ref {
	ref := w.AddJSON(listingName, l)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		w.err = w.zip.Flush()
	}
	return ref
}

// Err returns the first failed write.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// Close ends the bundle with its index and checksum, and returns its size.
func (w *Writer) Close(index *Index) (int64, error) {
	if w.AddJSON("index.json", index); w.err != nil {
		return 0, w.err
	}
	// The zip comment holds the checksum of all bytes before it. The zip writer writes the comment
	// last, so write a placeholder and replace it with the checksum.
	var end bytes.Buffer
	out := &w.out
	out.held = &end
	if err := w.zip.SetComment(strings.Repeat("0", checksumSize)); err != nil {
		return 0, err
	}
	if err := w.zip.Close(); err != nil {
		return 0, err
	}
	out.held = nil
	if _, err := out.Write(end.Bytes()[:end.Len()-checksumSize]); err != nil {
		return 0, err
	}
	_, err := out.Write(hex.AppendEncode(nil, out.sum.Sum(nil)))
	return out.size, err
}

// checksummed hashes and counts what is written.
type checksummed struct {
	to   io.Writer
	sum  hash.Hash
	size int64
	held *bytes.Buffer // if not nil, writes go here and are neither hashed nor counted
}

func (c *checksummed) Write(p []byte) (int, error) {
	if c.held != nil {
		return c.held.Write(p)
	}
	c.sum.Write(p)
	c.size += int64(len(p))
	return c.to.Write(p)
}
