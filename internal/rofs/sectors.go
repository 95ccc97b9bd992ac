package rofs

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"syscall"

	"kafsck/internal/spans"
	"kafsck/internal/words"
)

// sectorBytes is how much is given up where a disk cannot be read: a sector of today's disks.
const sectorBytes = 4 << 10

// Range is the bytes [From, To) of a file.
type Range struct{ From, To int64 }

// MarshalJSON writes the range as a pair of numbers.
func (r Range) MarshalJSON() ([]byte, error) { return json.Marshal([2]int64{r.From, r.To}) }

// UnmarshalJSON reads a pair of numbers.
func (r *Range) UnmarshalJSON(text []byte) error {
	var pair [2]int64
	err := json.Unmarshal(text, &pair)
	*r = Range{pair[0], pair[1]}
	return err
}

// BadSectors is the error for bytes of a file that its disk cannot read. It matches syscall.EIO.
type BadSectors struct {
	Ranges []Range // ascending and disjoint
}

func (e *BadSectors) Error() string { return "cannot read " + e.Bytes() + ": " + e.Unwrap().Error() }

func (e *BadSectors) Unwrap() error { return syscall.EIO }

// IsBadSectors reports whether err is or wraps a *BadSectors.
func IsBadSectors(err error) bool {
	_, ok := errors.AsType[*BadSectors](err)
	return ok
}

// Bytes names the first few ranges.
func (e *BadSectors) Bytes() string {
	var list []string
	for _, r := range e.Ranges {
		list = append(list, words.Span(r.From, r.To))
	}
	return "bytes " + words.Some(list, 3)
}

// ReadAt reads up to the first bad sector, and then returns a *BadSectors with the range that starts
// there. It never asks the disk for a sector that is known to be bad.
func (o *osFile) ReadAt(p []byte, pos int64) (done int, err error) {
	bySector := false // set after a larger read has failed, to find the sector that made it fail
	for done < len(p) {
		at := pos + int64(done)
		bad, err := disks.lookUp(o)
		if err != nil {
			return done, err
		}
		end := pos + int64(len(p))
		for _, r := range bad {
			switch {
			case at < r.From:
				end = min(end, r.From)
			case at < r.To:
				return done, &BadSectors{[]Range{r}}
			case at-at%sectorBytes < r.To: // the file ends inside the bad sector
				return done, io.EOF
			}
		}
		// Bad sectors tend to be adjacent, so the one after a bad range is tried alone.
		sector := at - at%sectorBytes
		if bySector || spans.Contains(bad, sector-1, sector) {
			end = min(end, sector+sectorBytes)
		}
		// The page cache reads ahead, and may fail a whole group of pages for one sector.
		bypassCache := bySector || len(bad) > 0 || o.uncachedFrom > 0 && len(p) >= o.uncachedFrom
		n, err := o.read(p[done:end-pos], at, bypassCache)
		done += n
		switch {
		case err == nil:
		case !isMediaError(err):
			return done, err
		case end > sector+sectorBytes:
			bySector = true
		case !disks.markBad(o, sector):
			return done, err
		}
	}
	return done, nil
}

// read makes one attempt.
func (o *osFile) read(p []byte, pos int64, bypassCache bool) (int, error) {
	if fail := diskFault.Load(); fail != nil {
		if err := (*fail)(o.path(), pos, int64(len(p))); err != nil {
			return 0, err
		}
	}
	if h := o.hole; pos < h.From {
		p = p[:min(int64(len(p)), h.From-pos)]
	} else if pos < h.To {
		p = p[:min(int64(len(p)), h.To-pos)]
		clear(p)
		return len(p), nil
	}
	if bypassCache {
		if n, err := o.readDirect(p, pos); err == nil || err == io.EOF || isMediaError(err) {
			return n, err
		}
	}
	o.direct.RLock()
	defer o.direct.RUnlock()
	return o.f.ReadAt(p, pos)
}

// ZeroFilled returns a view of fsys in which reads go on after bad sectors, which read as zeros. It passes each
// such range to fill, possibly many times and from several goroutines. If fill returns false, the read fails.
// The caller must not conclude anything from the zeros.
func ZeroFilled(fsys FS, fill func(name string, r Range) bool) FS { return zeroFilledFS{fsys, fill} }

type zeroFilledFS struct {
	FS
	fill func(name string, r Range) bool
}

func (z zeroFilledFS) Close() error                          { return Close(z.FS) }
func (z zeroFilledFS) Stat(name string) (fs.FileInfo, error) { return Stat(z.FS, name) }
func (z zeroFilledFS) Readlink(name string) (string, error)  { return Readlink(z.FS, name) }

func (z zeroFilledFS) Open(name string) (File, error) {
	f, err := z.FS.Open(name)
	if _, onDisk := f.(syscall.Conn); err != nil || !onDisk {
		return f, err
	}
	return &zeroFilledFile{f, name, z.fill}, nil
}

type zeroFilledFile struct {
	File
	name string
	fill func(name string, r Range) bool
}

func (z *zeroFilledFile) ReadAt(p []byte, pos int64) (done int, err error) {
	for done < len(p) {
		n, err := z.File.ReadAt(p[done:], pos+int64(done))
		done += n
		bad, ok := errors.AsType[*BadSectors](err)
		if !ok || !z.fill(z.name, bad.Ranges[0]) {
			return done, err
		}
		end := int(min(bad.Ranges[0].To-pos, int64(len(p))))
		clear(p[done:end])
		done = end
	}
	return done, nil
}

func (z *zeroFilledFile) SyscallConn() (syscall.RawConn, error) {
	return z.File.(syscall.Conn).SyscallConn()
}
