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

// confinesRenames reports whether no file can be renamed into a folder from outside, although its parent has the same
// device. That holds for a bind mount and for a directory quota.
func confinesRenames(dir string) bool {
	const inheritsProject = 0x20000000 // FS_PROJINHERIT_FL
	if f, err := os.Open(dir); err == nil {
		defer f.Close()
		if flags, _ := unix.IoctlGetUint32(int(f.Fd()), unix.FS_IOC_GETFLAGS); flags&inheritsProject != 0 {
			return true
		}
	}
	var st unix.Statx_t
	return unix.Statx(unix.AT_FDCWD, dir, 0, 0, &st) == nil && st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
