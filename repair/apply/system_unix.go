//go:build unix

package apply

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// chown gives path the owner and group of another file, as far as that is allowed.
func chown(path string, as fs.FileInfo) error {
	st, ok := as.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	if os.Geteuid() == 0 {
		return os.Lchown(path, int(st.Uid), int(st.Gid))
	}
	_ = os.Lchown(path, -1, int(st.Gid)) // it fails unless the user is in that group
	return nil
}

// belongsToRoot reports whether the superuser owns a file. It is true if the owner is not known.
func belongsToRoot(info fs.FileInfo) bool {
	if info == nil {
		return true
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	return !ok || st.Uid == 0
}

// lockFile takes the same POSIX lock as Java's FileChannel.tryLock, so that no broker starts meanwhile
// (LogManager.lockLogDirs). The lock is released when the process ends.
func lockFile(path string) (release func(), err error) {
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	switch err = unix.FcntlFlock(f.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_WRLCK}); {
	case err == nil:
		return func() { f.Close() }, nil
	case errors.Is(err, unix.EACCES) || errors.Is(err, unix.EAGAIN):
		err = refused("another process, probably a running broker, has locked %s; nothing was changed", path)
	default:
		err = fmt.Errorf("taking the lock on %s: %w", path, err)
	}
	f.Close()
	return nil, err
}

// hasRoomBeside reports whether this user can make a folder in around, and move files of dir into it.
func hasRoomBeside(around, dir string) bool {
	var a, b unix.Stat_t
	if unix.Stat(around, &a) != nil || unix.Stat(dir, &b) != nil {
		return false
	}
	return a.Dev == b.Dev && unix.Access(around, unix.W_OK) == nil && !confinesRenames(dir)
}

// mayOverwrite reports whether a file can be changed in place, and how much space it occupies. A file with a second
// hard link must not be changed, because that link may be the operator's backup.
func mayOverwrite(info fs.FileInfo) (allocated int64, ok bool) {
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return info.Size(), false
	}
	user := os.Geteuid()
	mayWrite := user == 0 || (user == int(st.Uid) && info.Mode()&0o200 != 0)
	return st.Blocks * 512, st.Nlink == 1 && mayWrite
}

// mayNotWrite reports whether permissions or a read-only mount keep this user from changing a directory.
func mayNotWrite(dir string) bool {
	err := unix.Access(dir, unix.W_OK)
	return errors.Is(err, fs.ErrPermission) || errors.Is(err, unix.EROFS)
}
