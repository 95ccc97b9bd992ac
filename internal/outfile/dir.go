package outfile

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"
)

// Dir is a directory that is being written. Write files into it, then call Commit. Calling Discard
// instead removes everything that was written.
type Dir struct {
	path   string // the target
	stage  string // the temporary directory in which files are written
	into   bool   // the target is an existing empty directory, and stage is inside it
	root   *os.Root
	folder map[string]bool // the subdirectories created in stage, as slash-separated paths
	done   bool
}

// NewDir begins writing the directory at path, which must be empty or not exist. Its parent must
// exist.
//
// Errors are of type *fs.PathError. Use errors.Is to test for ErrExists.
func NewDir(path string) (*Dir, error) {
	d := &Dir{path: path, folder: map[string]bool{}}
	entries, err := os.ReadDir(path)
	switch {
	case err == nil && len(entries) > 0:
		return nil, exists(path)
	case err == nil:
		d.into = true
	case !errors.Is(err, fs.ErrNotExist):
		if _, statErr := os.Lstat(path); statErr == nil && !isDir(path) {
			return nil, exists(path)
		}
		return nil, err
	case dangles(path):
		return nil, exists(path)
	}
	where, pattern := filepath.Dir(filepath.Clean(path)), "."+filepath.Base(filepath.Clean(path))+".kafsck-*"
	if d.into {
		where, pattern = path, ".kafsck-*"
	}
	if d.stage, err = os.MkdirTemp(where, pattern); err != nil {
		return nil, err
	}
	if err := MakeDirPrivate(d.stage); err != nil {
		d.Discard()
		return nil, err
	}
	if d.root, err = os.OpenRoot(d.stage); err != nil {
		d.Discard()
		return nil, err
	}
	return d, nil
}

// Stage returns the temporary directory that has the files until Commit or Discard.
func (d *Dir) Stage() string { return d.stage }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// dangles reports whether path, which could not be opened, is a dangling symbolic link rather than
// an unused name.
func dangles(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// WriteFile writes one file and flushes it to disk. name is a slash-separated path inside the
// directory; missing parent directories are created. A zero modTime means the current time.
func (d *Dir) WriteFile(name string, r io.Reader, modTime time.Time) error {
	f, err := d.create(name)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	if err == nil {
		err = f.Sync()
	}
	if closeErr := f.Close(); err == nil {
		err = closeErr
	}
	if err == nil && !modTime.IsZero() {
		err = d.root.Chtimes(filepath.FromSlash(name), modTime, modTime)
	}
	if err != nil {
		return fmt.Errorf("writing %s: %w", name, err)
	}
	return nil
}

func (d *Dir) create(name string) (*os.File, error) {
	if !fs.ValidPath(name) || name == "." {
		return nil, &fs.PathError{Op: "create", Path: name, Err: fs.ErrInvalid}
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return nil, err
	}
	f, err := d.root.OpenFile(filepath.FromSlash(name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, privateMode(false))
	if err == nil {
		makePrivate(f, false)
	}
	return f, err
}

func (d *Dir) makeFolder(name string) error {
	if name == "." || d.folder[name] {
		return nil
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	if err := d.root.Mkdir(filepath.FromSlash(name), privateMode(true)); err != nil {
		return err
	}
	d.folder[name] = true
	made, err := d.root.Open(filepath.FromSlash(name))
	if err != nil {
		return err
	}
	makePrivate(made, true)
	return made.Close()
}

// Commit makes the directory appear under its final name, complete and flushed to disk, or not at
// all. If the directory already existed, its entries appear one by one.
func (d *Dir) Commit() error {
	if d.done {
		panic("outfile: Commit or Discard came before Commit")
	}
	defer d.Discard()
	for name := range d.folder {
		if err := syncDir(filepath.Join(d.stage, filepath.FromSlash(name))); err != nil {
			return err
		}
	}
	if err := syncDir(d.stage); err != nil {
		return err
	}
	d.root.Close()
	if d.into {
		return d.fill()
	}
	// This cannot overwrite anything: os.Rename refuses an existing directory, and the operating
	// system refuses an existing file.
	if err := os.Rename(d.stage, d.path); err != nil {
		if _, statErr := os.Lstat(d.path); statErr == nil {
			return exists(d.path)
		}
		return err
	}
	return syncDir(filepath.Dir(filepath.Clean(d.path)))
}

// fill moves the entries of the staging directory into the target directory that contains it.
func (d *Dir) fill() error {
	entries, err := os.ReadDir(d.path)
	if err != nil {
		return err
	}
	stage := filepath.Base(d.stage)
	if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != stage }) {
		return exists(d.path)
	}
	if entries, err = os.ReadDir(d.stage); err != nil {
		return err
	}
	for _, e := range entries {
		if err := os.Rename(filepath.Join(d.stage, e.Name()), filepath.Join(d.path, e.Name())); err != nil {
			return err
		}
	}
	if err := os.Remove(d.stage); err != nil {
		return err
	}
	return syncDir(d.path)
}

// Discard abandons the directory and removes what was written. After Commit it does nothing.
func (d *Dir) Discard() {
	if d.done {
		return
	}
	d.done = true
	if d.root != nil {
		d.root.Close()
	}
	os.RemoveAll(d.stage) // after a Commit it no longer exists
}
