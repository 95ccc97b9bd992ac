package rofs

import (
	"cmp"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// Dir returns the tree below the directory at path, which is an operating system path. The path
// itself may contain symbolic links, because the user named it. Below it, os.Root keeps every
// access inside the directory. Release the tree with [Close].
func Dir(path string) (FS, error) {
	root, err := os.OpenRoot(path)
	if err != nil {
		return nil, pathError("open", path, err)
	}
	return &dirFS{root: root}, nil
}

type dirFS struct {
	root *os.Root
}

func (d *dirFS) Close() error {
	handles.closeBelow(d.root)
	return d.root.Close()
}

func (d *dirFS) Open(name string) (File, error) { return d.open(name, false) }

// Listed returns a view of fsys for opening files that ReadDir has already shown to be regular. It
// skips the stat call that Open otherwise makes first.
func Listed(fsys FS) FS {
	if l, ok := fsys.(interface{ Listed() FS }); ok {
		return l.Listed()
	}
	return fsys
}

func (d *dirFS) Listed() FS { return listedFS{d} }

type listedFS struct{ *dirFS }

func (l listedFS) Open(name string) (File, error) { return l.open(name, true) }

func (d *dirFS) open(name string, listed bool) (File, error) {
	if dir, base := handles.parentOf(d.root, name); dir != nil {
		if f, err := d.openRegular(dir, base, name, listed); err == nil {
			return f, nil
		}
	}
	// Fall back to the root, because only it can follow a link that leaves the file's own
	// directory.
	return d.openRegular(d.root, filepath.FromSlash(name), name, false)
}

// openRegular opens a file only if it is regular. The stat call before the open avoids touching
// pipes and devices (see the package comment). The stat call on the open descriptor decides,
// because the file may have been replaced in between.
func (d *dirFS) openRegular(root *os.Root, relative, name string, listed bool) (File, error) {
	if !listed {
		info, err := root.Stat(relative)
		if err != nil {
			return nil, pathError("open", name, err)
		}
		if !info.Mode().IsRegular() {
			return nil, pathError("open", name, ErrNotRegular)
		}
	}
	f, err := root.Open(relative)
	if err != nil {
		return nil, pathError("open", name, err)
	}
	info, err := statRegular(f, name)
	if err != nil {
		return nil, err
	}
	o := &osFile{f: f, name: name, root: d.root.Name()}
	// Only indexes are asked for holes, so that a file system's wrong answer can never hide a record.
	if strings.HasSuffix(name, "index") && info.Size() > sectorBytes {
		if hole := FirstHole(f); hole < info.Size() && Holes(f)(hole) >= info.Size() {
			o.hole = Range{hole, info.Size()}
		}
	}
	return o, nil
}

// ReadDir needs one open, the directory reads, and one stat call per entry. Inside an os.Root,
// os.File fetches each entry's FileInfo immediately, so Info does not resolve the path again.
func (d *dirFS) ReadDir(name string) ([]fs.DirEntry, error) {
	f, err := d.openDir(name)
	if err != nil {
		return nil, pathError("readdir", name, err)
	}
	defer f.Close()
	entries, err := f.ReadDir(-1)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, pathError("readdir", name, err)
}

func (d *dirFS) openDir(name string) (*os.File, error) {
	// The appended "/." opens name as a directory, so a named pipe cannot block the open.
	if dir, base := handles.parentOf(d.root, name); dir != nil {
		if f, err := dir.Open(filepath.FromSlash(base + "/.")); err == nil {
			return f, nil
		}
	}
	info, err := d.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.IsDir() {
		return nil, syscall.ENOTDIR
	}
	return d.root.Open(filepath.FromSlash(name))
}

func (d *dirFS) Lstat(name string) (fs.FileInfo, error) {
	info, err := d.root.Lstat(filepath.FromSlash(name))
	return info, pathError("lstat", name, err)
}

func (d *dirFS) Stat(name string) (fs.FileInfo, error) {
	info, err := d.root.Stat(filepath.FromSlash(name))
	return info, pathError("stat", name, err)
}

func (d *dirFS) Readlink(name string) (string, error) {
	to, err := d.root.Readlink(filepath.FromSlash(name))
	return to, pathError("readlink", name, err)
}

// osFile hides the writing methods of os.File, although its descriptor could not write anyway.
type osFile struct {
	f          *os.File
	root, name string
	hole       Range // the unused end of a preallocated index, which is never read
	// uncachedFrom is the size from which reads bypass the page cache, or 0.
	uncachedFrom int
	direct       sync.RWMutex // O_DIRECT is set on the descriptor, so such a read must not overlap another
}

func (o *osFile) path() string { return filepath.Join(o.root, filepath.FromSlash(o.name)) }
func (o *osFile) Close() error { return o.f.Close() }

func (o *osFile) Stat() (fs.FileInfo, error) {
	info, err := o.f.Stat()
	return info, pathError("stat", o.name, err)
}

// SyscallConn gives access to the descriptor, for example to test whether the file is locked. Only
// files on disk have this method.
func (o *osFile) SyscallConn() (syscall.RawConn, error) { return o.f.SyscallConn() }
