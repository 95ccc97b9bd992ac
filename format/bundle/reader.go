package bundle

import (
	"archive/zip"
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/klauspost/compress/flate"

	"kafsck/internal/lists"
)

// Extension ends the name of a bundle by convention.
const Extension = ".kafsck"

// Bundle is an open bundle.
type Bundle struct {
	Header
	Index
	Name string // the name of the bundle's file
	Path string // the path of that file, if an archive.Opener opened it
	// Checksum is the verified SHA-256 in hex. A file of kafsck prestart has none.
	Checksum string

	file    io.ReaderAt
	members []extent
	set     *Set
}

type extent struct {
	at, size int64
	method   uint16
}

// Recognize reports whether a file is a bundle, possibly a damaged one, judging by its name and its
// first bytes.
func Recognize(name string, head []byte) bool {
	return strings.HasSuffix(name, Extension) || bytes.HasPrefix(head[min(len(head), localHeaderSize):], []byte(headerName))
}

// Malformed returns the error for content that collect cannot have written.
func Malformed(why error) error {
	return fmt.Errorf("the bundle is malformed (%w); collect it again", why)
}

// Open verifies a bundle and reads its index.
func Open(file *io.SectionReader, name string) (*Bundle, error) { return OpenWith(file, name, nil) }

// OpenWith is Open for a bundle that may have been verified before. memo may be nil.
func OpenWith(file *io.SectionReader, name string, memo Memo) (*Bundle, error) {
	b := &Bundle{Name: name, file: file}
	err := b.readHeader(file)
	if err != nil && b.Version <= Version && IsPrestartName(name) {
		b.Header = Header{Prestart: true, WithRecords: true} // the rest of such a file needs no header
	} else if err != nil {
		return nil, err
	}
	if b.Prestart {
		b.Ends = readEnds(file)
		return b, nil
	}
	sum, err := readChecksum(file)
	if err == errCut && strings.HasSuffix(name, ".partial") {
		return nil, errors.New("this collection was interrupted; the same kafsck collect command resumes it")
	}
	if err == nil {
		err = verifyOnce(file, sum, memo)
	}
	if err != nil {
		return nil, err
	}
	b.Checksum = sum
	z, err := zip.NewReader(file, file.Size())
	if err != nil {
		return nil, Malformed(err)
	}
	b.members = make([]extent, len(z.File))
	for i, f := range z.File {
		at, err := f.DataOffset()
		if err != nil {
			return nil, Malformed(err)
		}
		b.members[i] = extent{at, int64(min(f.CompressedSize64, 2*MaxMember)), f.Method}
	}
	if err := b.readJSON(Ref(len(b.members)-1), &b.Index); err != nil {
		return nil, err
	}
	listed := map[Ref]bool{}
	for _, d := range b.LogDirs {
		if d == nil {
			return nil, Malformed(errors.New("an empty entry in its index"))
		}
		for _, ref := range slices.Concat(d.Listings, d.Former) {
			if listed[ref] {
				return nil, Malformed(errors.New("a directory is listed twice"))
			}
			listed[ref] = true
		}
		d.Bundle = b
	}
	return b, nil
}

// readHeader reads the header and checks the format version. It runs before the checksum is
// verified, because a later version may compute the checksum differently.
func (b *Bundle) readHeader(file *io.SectionReader) error {
	name, _, data, err := nextMember(io.NewSectionReader(file, 0, file.Size()))
	_, failedRead := errors.AsType[*fs.PathError](err)
	switch {
	case failedRead:
		return err
	case file.Size() == 0:
		return errors.New("the bundle is empty; see what kafsck collect printed, and run it again")
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errCut
	case err != nil || name != headerName || json.Unmarshal(data, &b.Header) != nil || b.Format != formatName || b.Version < 1:
		return errors.New("not a bundle, or its start was altered; " + copyAgain)
	case b.Version > Version:
		return fmt.Errorf("the bundle has format version %d, and this kafsck reads up to version %d; use kafsck %s or later", b.Version, Version, b.Writer)
	}
	return nil
}

const copyAgain = "copy or collect it again (through ssh or kubectl exec, without -t)"

var errCut = errors.New("the bundle is truncated or its end was altered, so none of it is used; " + copyAgain)

func readChecksum(file *io.SectionReader) (string, error) {
	const endRecordSize = 22
	end := make([]byte, endRecordSize+checksumSize)
	if _, err := file.ReadAt(end, file.Size()-int64(len(end))); err != nil && err != io.EOF {
		return "", err
	}
	if !bytes.HasPrefix(end, []byte("PK\x05\x06")) {
		return "", errCut
	}
	return string(end[endRecordSize:]), nil
}

// verify compares the checksum with that of the bytes from a position on.
func verify(file *io.SectionReader, from int64, want string) error {
	return verifyContent(checksummedPart(file, from), want)
}

func checksummedPart(file *io.SectionReader, from int64) io.Reader {
	return io.NewSectionReader(file, from, file.Size()-checksumSize-from)
}

func verifyContent(content io.Reader, want string) error {
	sum := sha256.New()
	if _, err := io.Copy(sum, content); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != want {
		return errors.New("the bundle was altered: its SHA-256 does not match, so none of it is used; " + copyAgain)
	}
	return nil
}

type inflater struct {
	in   *bufio.Reader
	out  io.Reader
	data bytes.Buffer
}

var inflaters = sync.Pool{New: func() any {
	in := bufio.NewReaderSize(nil, 32<<10)
	return &inflater{in: in, out: flate.NewReader(in)}
}}

// inflate passes the unpacked bytes to use, which must not keep them. A large cluster has so many members that a new
// buffer for each would keep the garbage collector busy.
func inflate(packed io.Reader, use func(data []byte)) error {
	x := inflaters.Get().(*inflater)
	defer inflaters.Put(x)
	x.in.Reset(packed)
	if err := x.out.(flate.Resetter).Reset(x.in, nil); err != nil {
		return err
	}
	x.data.Reset()
	size, err := x.data.ReadFrom(io.LimitReader(x.out, MaxMember+1))
	if size > MaxMember {
		return fmt.Errorf("it expands to more than %d bytes", MaxMember)
	}
	if err == nil {
		use(x.data.Bytes())
	}
	return err
}

// Read returns the content of a member.
func (b *Bundle) Read(ref Ref) (content []byte, err error) {
	err = b.borrow(ref, func(data []byte) { content = bytes.Clone(data) })
	return content, err
}

// borrow passes the content of a member to use, which must not keep it.
func (b *Bundle) borrow(ref Ref, use func(data []byte)) error {
	if ref <= 0 || int(ref) >= len(b.members) {
		return Malformed(fmt.Errorf("there is no member %d", ref))
	}
	m := b.members[ref]
	err := unpack(m.method, io.NewSectionReader(b.file, m.at, m.size), use)
	if _, failedRead := errors.AsType[*fs.PathError](err); err != nil && !failedRead {
		err = Malformed(fmt.Errorf("member %d: %v", ref, err))
	}
	return err
}

func (b *Bundle) readJSON(ref Ref, into any) error {
	var invalid error
	err := b.borrow(ref, func(data []byte) { invalid = json.Unmarshal(data, into) })
	if invalid != nil {
		return Malformed(fmt.Errorf("member %d: %v", ref, invalid))
	}
	return err
}

// ReadListing reads one of d.Listings.
func (d *LogDir) ReadListing(ref Ref) (*Listing, error) {
	const usualFiles = 16 // encoding/json would grow the list from one entry
	l := &Listing{LogDir: d, Files: make([]File, 0, usualFiles)}
	err := d.Bundle.readJSON(ref, l)
	if slices.Contains(l.Ends, nil) || slices.ContainsFunc(l.PrestartFiles, func(f PrestartFile) bool { return !f.hasValidNames() }) {
		return l, Malformed(errors.New("its list of kept logs has an empty entry"))
	}
	return l, err
}

// ReadFacts reads what was found in a partition directory.
func (l *Listing) ReadFacts() (*Facts, error) {
	f := new(Facts)
	if err := l.LogDir.Bundle.readJSON(l.Facts, f); err != nil {
		return nil, err
	}
	if f.Error != "" {
		return nil, errors.New("when it was collected: " + f.Error)
	}
	for _, log := range f.Logs {
		if log == nil {
			return nil, Malformed(errors.New("its list of logs has an empty entry"))
		}
	}
	return f, nil
}

// Set links bundles with their supplements. The zero value is ready, and safe for concurrent use.
type Set struct {
	mu          sync.Mutex
	supplements map[[2]string][]*Listing
	// hasFirst has the node and the source of each directory in a first bundle. A node may have an earlier copy too.
	hasFirst map[[2]string]bool
}

func (l *Listing) key() [2]string { return [2]string{l.LogDir.Node, path.Base(l.Path)} }

func (l *Listing) origin() [2]string { return [2]string{l.LogDir.Node, l.LogDir.Source} }

// Add makes a listing part of the set.
func (s *Set) Add(l *Listing) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.supplements == nil {
		s.supplements = map[[2]string][]*Listing{}
		s.hasFirst = map[[2]string]bool{}
	}
	if l.LogDir.Bundle.set = s; !l.LogDir.Bundle.Supplement {
		s.hasFirst[l.origin()] = true
		return
	}
	lists.AppendAt(s.supplements, l.key(), l)
}

// Supplements returns the listings of the same directory in the supplements that were added to l's
// Set.
func (l *Listing) Supplements() []*Listing {
	s := l.LogDir.Bundle.set
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Without(s.supplements[l.key()], func(x *Listing) bool { return x.origin() != l.origin() && s.hasFirst[x.origin()] })
}
