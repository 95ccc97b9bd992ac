package outfile

import (
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// Replace atomically replaces a status file. If that fails, as on a full disk, it removes the
// previous file, which could otherwise be mistaken for the current status.
func Replace(path string, content []byte) error { return replace(path, content, true) }

// Publish is Replace for metrics, which another user collects. The umask decides their mode.
func Publish(path string, content []byte) error { return replace(path, content, false) }

func replace(path string, content []byte, isPrivate bool) error {
	err := writeOver(path, content, isPrivate)
	if err != nil {
		os.Remove(path)
	}
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err // the PathError would name the temporary file
	}
	return err
}

func writeOver(path string, content []byte, isPrivate bool) error {
	mode := fs.FileMode(0o666)
	if isPrivate {
		mode = privateMode(false)
	}
	name := filepath.Join(filepath.Dir(path), "."+filepath.Base(path)+".kafsck-"+rand.Text()[:10])
	tmp, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	defer os.Remove(tmp.Name())
	if isPrivate {
		makePrivate(tmp, false)
	}
	_, err = tmp.Write(content)
	if err := errors.Join(err, tmp.Sync(), tmp.Close()); err != nil {
		return err
	}
	if err := os.Rename(tmp.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}
