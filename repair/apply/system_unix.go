//go:build unix

package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// chown gives path the owner of another file, where that is allowed.
func chown(path string, as fs.FileInfo) error {
	st, ok := as.Sys().(*syscall.Stat_t)
	if !ok || os.Geteuid() != 0 {
		return nil
	}
	return os.Lchown(path, int(st.Uid), int(st.Gid))
}

// Lock takes the POSIX lock that Java's FileChannel.tryLock takes, so that no broker starts
// meanwhile (LogManager.lockLogDirs). The system gives it back when the process ends.
func (disk) Lock(path string) (func(), error) {
	f, created, err := openLock(path)
	if err != nil {
		return nil, err
	}
	err = unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EACCES) || errors.Is(err, unix.EAGAIN) {
		err = refused("another process, probably a running broker, has locked %s; nothing was changed", path)
	} else if err != nil {
		err = fmt.Errorf("taking the lock on %s: %w", path, err)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return func() {
		if created {
			os.Remove(path) // if it stays, a broker simply uses it
		}
		f.Close()
	}, nil
}

// openLock opens a lock file. A missing one is created for the owner of its directory.
func openLock(path string) (f *os.File, created bool, err error) {
	if f, err = os.OpenFile(path, os.O_RDWR, 0); !errors.Is(err, fs.ErrNotExist) {
		return f, ownLock(path), err // a killed repair leaves its file behind
	}
	dir, err := os.Stat(filepath.Dir(path))
	if err != nil {
		return nil, false, err
	}
	if f, err = os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o644); err != nil {
		return nil, false, err
	}
	_, err = f.WriteString(lockMark)
	if err := errors.Join(err, chown(path, dir)); err != nil {
		return nil, false, errors.Join(err, f.Close(), os.Remove(path))
	}
	return f, true, nil
}

// sameDevice reports whether a name can be moved between two folders.
func sameDevice(a, b string) (bool, error) {
	x, err := os.Stat(a)
	if err != nil {
		return false, err
	}
	y, err := os.Stat(b)
	if err != nil {
		return false, err
	}
	i, ok := x.Sys().(*syscall.Stat_t)
	j, okay := y.Sys().(*syscall.Stat_t)
	return !ok || !okay || i.Dev == j.Dev, nil
}
