package apply

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// Clone asks for a reflink (ioctl_ficlone(2)): btrfs, XFS and bcachefs share the blocks, others
// refuse.
func (disk) Clone(from, to string) error {
	src, err := os.Open(from)
	if err != nil {
		return err
	}
	defer src.Close()
	dst, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o644)
	if err != nil {
		return err
	}
	err = unix.IoctlFileClone(int(dst.Fd()), int(src.Fd()))
	if closeErr := dst.Close(); err == nil {
		return closeErr
	}
	if removeErr := os.Remove(to); removeErr != nil {
		return removeErr
	}
	if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EIO) {
		return err
	}
	return errNoClone
}

// SyncAll calls syncfs(2), which needs one journal commit in total instead of one per file.
func (disk) SyncAll(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := unix.Syncfs(int(f.Fd())); err != nil && !errors.Is(err, unix.ENOSYS) {
		return err
	}
	return nil
}

// isMountPoint also finds a bind mount, which has the device of its parent but allows no rename across it.
func isMountPoint(dir string) bool {
	var st unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, dir, 0, 0, &st) == nil && st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
