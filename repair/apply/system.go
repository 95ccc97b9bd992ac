package apply

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"time"
)

// system is every operation that changes the file system. All of this package goes through
// it, so that tests can stop a run after any of them. Paths are those of the operating
// system.
type system interface {
	Mkdir(path string) error
	// Create makes a file that must not exist.
	Create(path string) (writer, error)
	// OpenExisting opens a file for writing, and keeps its content.
	OpenExisting(path string) (writer, error)
	// Clone copies the file from to the path to, sharing its blocks. It returns errNoClone if the file system cannot do
	// that.
	Clone(from, to string) error
	Link(from, to string) error
	// Rename must replace nothing but a journal or meta.properties. Callers check that first.
	Rename(from, to string) error
	Remove(path string) error
	// CopyAttributes gives a file or folder the mode, owner and time of another one.
	CopyAttributes(path string, as fs.FileInfo) error
	// CopyAccess gives a file or folder the ACL and the security label of the one at place. Failing that, a file gets
	// what it would inherit there. That may change its mode.
	CopyAccess(path, place string, isDir bool) error
	// SyncFile and SyncDir make contents and names durable. SyncAll may flush the entire file system that holds path,
	// which leaves the individual calls nothing to do.
	SyncFile(path string) error
	SyncDir(path string) error
	SyncAll(path string) error
}

// writer is a file that is open for writing.
type writer interface {
	io.Writer
	io.WriterAt
	io.Closer
	Truncate(size int64) error
}

// errNoClone means that the file must be copied byte by byte.
var errNoClone = errors.New("this file system cannot clone files")

// disk is the real system.
type disk struct{}

func (disk) Mkdir(path string) error { return os.Mkdir(path, 0o755) }

func (disk) Create(path string) (writer, error)       { return openForWriting(path, os.O_CREATE|os.O_EXCL) }
func (disk) OpenExisting(path string) (writer, error) { return openForWriting(path, 0) }

func openForWriting(path string, flags int) (writer, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|flags, 0o644)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (disk) Link(from, to string) error   { return os.Link(from, to) }
func (disk) Rename(from, to string) error { return os.Rename(from, to) }
func (disk) Remove(path string) error     { return os.Remove(path) }

// CopyAttributes keeps the mode and owner, so that the broker can open the file, and the time, which retention uses if
// records have no timestamps. Only root can change the owner; otherwise the file belongs to the user who runs the
// repair.
func (disk) CopyAttributes(path string, as fs.FileInfo) error {
	if err := chown(path, as); err != nil {
		return err
	}
	if err := os.Chmod(path, as.Mode()&(fs.ModePerm|fs.ModeSetgid)); err != nil {
		return err
	}
	if as.IsDir() {
		return nil
	}
	return os.Chtimes(path, time.Time{}, as.ModTime())
}

func (disk) SyncFile(path string) error {
	if runtime.GOOS == "windows" {
		return syncWritable(path)
	}
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	return f.Sync()
}

// syncWritable flushes a file through a handle with write access, which FlushFileBuffers needs.
// A read-only file is made writable meanwhile.
func syncWritable(path string) (err error) {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if mode := info.Mode().Perm(); mode&0o200 == 0 {
		if err := os.Chmod(path, mode|0o200); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, os.Chmod(path, mode)) }()
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

func (disk) SyncDir(path string) error {
	if runtime.GOOS == "windows" {
		return nil // a directory cannot be flushed there
	}
	if err := (disk{}).SyncFile(path); err != nil {
		return fmt.Errorf("flushing the directory to disk: %w", err)
	}
	return nil
}

// makeParents creates the parent folders of a file, each with the owner and mode of the folder around it.
func makeParents(sys system, path string) error {
	dir := filepath.Dir(path)
	if there, err := exists(dir); err != nil || there {
		return err
	}
	if err := makeParents(sys, dir); err != nil {
		return err
	}
	return makeInherited(sys, dir)
}

// removeAll removes what this package has made, operation by operation.
func removeAll(sys system, path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.IsDir() {
		entries, err := os.ReadDir(path)
		if err != nil {
			return err
		}
		for _, e := range entries {
			if err := removeAll(sys, filepath.Join(path, e.Name())); err != nil {
				return err
			}
		}
	}
	return sys.Remove(path)
}

// writeFile writes a small file that must not exist, with the owner and mode of its folder, and flushes it.
func writeFile(sys system, path string, content []byte) error {
	f, err := sys.Create(path)
	if err != nil {
		return err
	}
	_, err = f.Write(content)
	if err := cmp.Or(err, f.Close(), inherit(sys, path, false)); err != nil {
		return err
	}
	return sys.SyncFile(path)
}

// syncTree makes all below a folder durable, the folder itself included.
func syncTree(sys system, path string) error {
	if err := sys.SyncAll(path); err != nil {
		return err
	}
	return filepath.WalkDir(path, func(p string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir():
			return sys.SyncDir(p)
		}
		return sys.SyncFile(p)
	})
}

func createEmpty(sys system, path string) error {
	f, err := sys.Create(path)
	if err != nil {
		return err
	}
	return f.Close()
}

// removeIfPresent removes a file or an empty folder.
func removeIfPresent(sys system, path string) error {
	if there, err := exists(path); err != nil || !there {
		return err
	}
	return sys.Remove(path)
}
