package outfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace atomically replaces a status file. If that fails, as on a full disk, it removes the
// previous file, which could otherwise be mistaken for the current status.
func Replace(path string, content []byte) error {
	err := replace(path, content)
	if err != nil {
		os.Remove(path)
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err // the PathError would name the temporary file
	}
	return err
}

func replace(path string, content []byte) error {
	tmp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".kafsck-*")
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	_, err = tmp.Write(content)
	if err := errors.Join(err, tmp.Chmod(modeOf(false)), tmp.Sync(), tmp.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}
