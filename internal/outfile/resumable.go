package outfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
)

// PartialSuffix ends the name of a Resumable until it is complete.
const PartialSuffix = ".partial"

// Resumable is a file that is being written and that survives an interrupt. Read what an earlier
// run left, call Keep, write the rest, then call Commit.
type Resumable struct {
	*os.File
	path string
}

// Resume opens the unfinished file for path, or creates it. If path itself exists, the error wraps
// ErrExists.
func Resume(path string) (*Resumable, error) {
	if _, err := os.Lstat(path); err == nil {
		return nil, exists(path)
	}
	name := path + PartialSuffix
	f, err := os.OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, privateMode(false))
	if err == nil {
		makePrivate(f, false)
	} else if errors.Is(err, fs.ErrExist) {
		if info, err := os.Lstat(name); err != nil || !info.Mode().IsRegular() {
			return nil, exists(name)
		}
		f, err = os.OpenFile(name, os.O_RDWR, 0)
	}
	if err != nil {
		return nil, err
	}
	if lockedByOther(f) {
		f.Close()
		return nil, &fs.PathError{Op: "open", Path: name, Err: errors.New("another kafsck is writing it; wait for that one, or stop it")}
	}
	return &Resumable{f, path}, nil
}

// Keep truncates the file to size bytes. Writing continues at that position.
func (r *Resumable) Keep(size int64) error {
	_ = r.Chmod(privateMode(false)) // An earlier release began the file with a wider mode. Some file systems have none.
	_, err := r.Seek(size, io.SeekStart)
	return errors.Join(err, r.Truncate(size))
}

// Commit closes the file and gives it its final name.
func (r *Resumable) Commit() error {
	if err := errors.Join(r.Sync(), r.Close()); err != nil {
		return err
	}
	if err := place(r.Name(), r.path); err != nil {
		return err
	}
	os.Remove(r.Name()) // it no longer exists if place renamed it
	return syncDir(filepath.Dir(r.path))
}

// Replace closes the file and atomically puts it in the place of another one in the same folder.
func (r *Resumable) Replace(path string) error {
	if err := errors.Join(r.Sync(), r.Close()); err != nil {
		return err
	}
	if err := os.Rename(r.Name(), path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}
