package outfile

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// ErrExists means that the target already exists and is not an empty directory that may be filled.
// Nothing was written.
var ErrExists = errors.New("already exists")

// bufferSize is the size of a File's write buffer, in bytes.
const bufferSize = 256 << 10

// File is a file that is being written. Write to it, then call Commit. Calling Discard instead
// removes what was written. If a write fails, Commit returns that error too.
type File struct {
	path string // the target
	tmp  *os.File
	w    *bufio.Writer
	done bool
}

// Create begins writing the file at path. The file must not exist, but its directory must.
//
// Errors are of type *fs.PathError. Use errors.Is to test for ErrExists.
func Create(path string) (*File, error) {
	if _, err := os.Lstat(path); err == nil {
		return nil, exists(path)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	tmp, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".kafsck-*")
	if err != nil {
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			e.Op, e.Path = "create", path // the user does not know the temporary name
		}
		return nil, err
	}
	makePrivate(tmp, false)
	return &File{path: path, tmp: tmp, w: bufio.NewWriterSize(tmp, bufferSize)}, nil
}

// Write implements io.Writer.
func (f *File) Write(p []byte) (int, error) { return f.w.Write(p) }

// Commit makes the file appear under its name, complete and on disk, or not at all.
func (f *File) Commit() error {
	if f.done {
		panic("outfile: Commit or Discard came before Commit")
	}
	defer f.Discard()
	if err := f.w.Flush(); err != nil {
		return err
	}
	tmp := f.tmp
	if err := tmp.Sync(); err != nil {
		return err
	}
	if err := tmp.Close(); err != nil {
		return err
	}
	if err := place(tmp.Name(), f.path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(f.path))
}

// CommitAs is Commit under another name on the same file system.
func (f *File) CommitAs(path string) error {
	f.path = path
	return f.Commit()
}

// Discard abandons the file and removes it. After Commit it does nothing.
func (f *File) Discard() {
	if f.done {
		return
	}
	f.done = true
	f.tmp.Close()
	os.Remove(f.tmp.Name()) // it no longer exists if Commit renamed it
}

// place gives the file at from the name to, unless that name exists. It uses a hard link, which is
// the only portable way that cannot overwrite a file. On a file system without hard links, it
// checks that the name is unused and then renames the file.
func place(from, to string) error {
	err := os.Link(from, to)
	if err == nil || errors.Is(err, fs.ErrExist) {
		if err != nil {
			return exists(to)
		}
		return nil
	}
	if _, statErr := os.Lstat(to); statErr == nil {
		return exists(to)
	}
	return os.Rename(from, to)
}

func exists(path string) error { return &fs.PathError{Op: "create", Path: path, Err: ErrExists} }

// syncDir makes names in a directory durable.
func syncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // a directory cannot be flushed there
	}
	d, err := os.Open(path)
	if err != nil {
		return err
	}
	defer d.Close()
	if err := d.Sync(); err != nil {
		return fmt.Errorf("flushing the directory to disk: %w", err)
	}
	return nil
}
