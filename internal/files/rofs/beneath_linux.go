package rofs

import (
	"io/fs"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// openat2Missing is set once the kernel has refused openat2: it is older than 5.6, or a container forbids the call.
var openat2Missing atomic.Bool

// beneath opens names below one directory with a single system call each. os.Root opens every
// directory of a path in turn, which costs more than reading a small file.
//
// It handles only the common case. It follows no symbolic link and reports no error: whenever it
// returns nil, the caller repeats the operation through os.Root.
type beneath struct{ dir *os.File }

func newBeneath(root *os.Root) beneath {
	dir, _ := root.Open(".") // without it, everything goes through os.Root
	return beneath{dir}
}

func (b beneath) close() {
	if b.dir != nil {
		b.dir.Close() // nothing was written
	}
}

func (b beneath) openFile(name string) *os.File { return b.open(name, 0) }

// openDir refuses everything but a directory, so it cannot block on a named pipe.
func (b beneath) openDir(name string) *os.File { return b.open(name, unix.O_DIRECTORY) }

// stat opens the name only as a reference, which has no effect on a pipe or a device.
func (b beneath) stat(name string) fs.FileInfo {
	f := b.open(name, unix.O_PATH)
	if f == nil {
		return nil
	}
	defer f.Close()
	info, _ := f.Stat() // nil on an error
	return info
}

func (b beneath) open(name string, flags uint64) *os.File {
	if b.dir == nil || openat2Missing.Load() {
		return nil
	}
	conn, err := b.dir.SyscallConn()
	if err != nil {
		return nil
	}
	how := unix.OpenHow{Flags: flags | unix.O_RDONLY | unix.O_CLOEXEC, Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS}
	if flags&unix.O_PATH == 0 {
		how.Flags |= unix.O_LARGEFILE
	}
	fd := -1
	// Control keeps the descriptor of the directory open during the call.
	if conn.Control(func(dir uintptr) { fd, err = unix.Openat2(int(dir), name, &how) }) != nil {
		return nil
	}
	if err != nil {
		if err == unix.ENOSYS || err == unix.EPERM {
			openat2Missing.Store(true)
		}
		return nil
	}
	return os.NewFile(uintptr(fd), b.dir.Name()+"/"+name)
}
