package rofs

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"
)

const (
	// directAlignment suits every logical block size in use.
	directAlignment = 4096
	directBytes     = 2 << 20
)

// directBuffers are aligned, since Go gives an allocation of this size whole pages.
var directBuffers = sync.Pool{New: func() any { return new([directBytes]byte) }}

// Uncached makes the reads of a file add nothing to the page cache, and so evict nothing from it.
// Data that is already cached is read from the cache, and the rest with O_DIRECT. On a file system
// without O_DIRECT it reads as usual.
func Uncached(f File) File { return UncachedFrom(f, 0) }

// UncachedFrom is Uncached for reads of at least minBytes. Smaller reads use the page cache, without read-ahead,
// because O_DIRECT would fetch the same block from the disk again for each of them.
func UncachedFrom(f File, minBytes int) File {
	disk, ok := f.(*osFile)
	if !ok {
		return f
	}
	fd := disk.f.Fd()
	// These calls are only hints, so errors are ignored. They turn off read-ahead and the promotion
	// of pages that are read.
	_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_RANDOM)
	_ = unix.Fadvise(int(fd), 0, 0, unix.FADV_NOREUSE)
	disk.uncachedFrom = max(minBytes, 1)
	return disk
}

// cached reports whether a range is entirely in the page cache. It returns false if the kernel does
// not say, as before Linux 6.5 or for another user's file.
func cached(fd uintptr, pos, length int64) bool {
	var stat unix.Cachestat_t
	page := int64(unix.Getpagesize())
	return unix.Cachestat(uint(fd), &unix.CachestatRange{Off: uint64(pos), Len: uint64(length)}, &stat, 0) == nil &&
		int64(stat.Cache) > (pos+length-1)/page-pos/page
}

// readDirect reads with O_DIRECT. It fails if the file system cannot do that, or the bytes are cached anyway.
func (o *osFile) readDirect(p []byte, pos int64) (done int, err error) {
	o.direct.Lock()
	defer o.direct.Unlock()
	fd := o.f.Fd()
	if cached(fd, pos, int64(len(p))) {
		return 0, errors.ErrUnsupported
	}
	buf := directBuffers.Get().(*[directBytes]byte)
	defer directBuffers.Put(buf)
	if _, err := unix.FcntlInt(fd, unix.F_SETFL, unix.O_DIRECT); err != nil {
		return 0, err
	}
	defer unix.FcntlInt(fd, unix.F_SETFL, 0)
	for done < len(p) {
		at := pos + int64(done)
		skip := int(at % directAlignment)
		want := min((skip+len(p)-done+directAlignment-1)&^(directAlignment-1), len(buf))
		n, err := unix.Pread(int(fd), buf[:want], at-int64(skip))
		if err != nil {
			return done, err
		}
		if n <= skip {
			return done, io.EOF
		}
		done += copy(p[done:], buf[skip:n])
	}
	return done, nil
}

// isMediaError reports whether a read failed because of the sectors that it asked for. Reads with O_DIRECT get
// the more exact errors of the block layer.
func isMediaError(err error) bool {
	return errors.Is(err, unix.EIO) || errors.Is(err, unix.ENODATA) || errors.Is(err, unix.EILSEQ)
}

// Device returns the block device that a file is on, or the placeholder DEVICE.
func Device(path string) string {
	var stat unix.Stat_t
	if unix.Stat(path, &stat) == nil {
		if to, err := os.Readlink(fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(uint64(stat.Dev)), unix.Minor(uint64(stat.Dev)))); err == nil {
			return "/dev/" + filepath.Base(to)
		}
	}
	return "DEVICE"
}

// SpaceOf describes the file system that a path is on. It returns nil if the system does not say, and for
// the images of read-only media, which never have free space.
func SpaceOf(path string) *Space {
	var fsys unix.Statfs_t
	var file unix.Stat_t
	if unix.Statfs(path, &fsys) != nil || unix.Stat(path, &file) != nil || fsys.Blocks == 0 {
		return nil
	}
	switch uint32(fsys.Type) {
	case unix.SQUASHFS_MAGIC, unix.ISOFS_SUPER_MAGIC, unix.EROFS_SUPER_MAGIC_V1, unix.UDF_SUPER_MAGIC, unix.CRAMFS_MAGIC:
		return nil
	}
	block := int64(fsys.Frsize)
	return &Space{Size: int64(fsys.Blocks) * block, Free: int64(fsys.Bavail) * block, NoInodes: fsys.Files > 0 && fsys.Ffree == 0, Device: uint64(file.Dev)}
}
