package apply

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// CopyAccess learns what a file would inherit from an unnamed one that it creates in the nearest folder.
func (disk) CopyAccess(path, place string, isDir bool) error {
	var model *os.File
	for dir, err := place, fs.ErrNotExist; !isDir && errors.Is(err, fs.ErrNotExist); {
		dir = filepath.Dir(dir)
		model, err = os.OpenFile(dir, unix.O_TMPFILE|os.O_WRONLY, 0o666)
	}
	defer model.Close() // a nil file only returns errors
	value := make([]byte, block)
	for _, name := range []string{"system.posix_acl_access", "security.selinux"} {
		n, err := unix.Getxattr(place, name, value)
		if err != nil {
			n, err = unix.Fgetxattr(int(model.Fd()), name, value)
		}
		if err != nil {
			_ = unix.Removexattr(path, name) // it fails if there is nothing to remove
		} else if err := unix.Setxattr(path, name, value[:n], 0); err != nil && err != unix.ENOTSUP {
			return &fs.PathError{Op: "set " + name, Path: path, Err: err}
		}
	}
	return nil
}
