//go:build linux || darwin || freebsd || netbsd || openbsd || dragonfly

package apply

import (
	"fmt"
	"io/fs"
	"os"

	"golang.org/x/sys/unix"
)

// holdFolder locks a folder against other runs until release is called or the process ends. busy means that another run
// holds the lock. The error is fs.ErrNotExist if the folder is missing or was renamed meanwhile, and errNoLocks if its
// file system has no such locks. It uses flock(2), which brokers do not use and which writes nothing.
func holdFolder(path string) (release func(), busy bool, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, false, err
	}
	for {
		if err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != unix.EINTR {
			break
		}
	}
	switch err {
	case nil:
	case unix.EWOULDBLOCK:
		f.Close()
		return nil, true, nil
	default:
		f.Close()
		return nil, false, fmt.Errorf("%s: %w (%v)", path, errNoLocks, err)
	}
	held, err := f.Stat()
	if err == nil {
		var named fs.FileInfo
		if named, err = os.Stat(path); err == nil && !os.SameFile(held, named) {
			err = &fs.PathError{Op: "lock", Path: path, Err: fs.ErrNotExist}
		}
	}
	if err != nil {
		f.Close()
		return nil, false, err
	}
	return func() {
		// Closing is not enough while a process that is just starting has a copy of the descriptor.
		_ = unix.Flock(int(f.Fd()), unix.LOCK_UN)
		f.Close()
	}, false, nil
}
