// Package openfiles reads the files that another process has open, including those that were removed. It writes nothing.
package openfiles

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/internal/rofs"
)

// File is a regular file that another process has open.
type File struct {
	// Link opens it, even if it was removed. Name is its path as that process sees it, which differs in a container.
	Link, Name string
	IsRemoved  bool
	Info       fs.FileInfo
}

// Of lists the files of a process. Only Linux shows them, and only to root and to the user of that process.
func Of(pid int) (files []File, err error) {
	dir := filepath.Join("/proc", strconv.Itoa(pid), "fd")
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		f := File{Link: filepath.Join(dir, e.Name())}
		target, errName := os.Readlink(f.Link)
		info, errInfo := os.Stat(f.Link)
		if errors.Is(errors.Join(errName, errInfo), fs.ErrPermission) {
			return nil, fs.ErrPermission
		}
		if errName == nil && errInfo == nil && info.Mode().IsRegular() { // the process may have closed it since
			f.Name, f.IsRemoved = strings.CutSuffix(target, " (deleted)")
			f.Info = info
			files = append(files, f)
		}
	}
	return files, err
}

// WithRemoved returns a tree that also has some removed files, under the names that they had in it. Their folders may be gone too.
func WithRemoved(fsys rofs.FS, files map[string]File) rofs.FS {
	tree := &withRemoved{FS: fsys, files: files, added: map[string][]fs.FileInfo{}}
	for name, f := range files {
		dir := path.Dir(name)
		_, err := fsys.Lstat(dir)
		if parent, errParent := fsys.Lstat(path.Dir(dir)); errors.Is(err, fs.ErrNotExist) && errParent == nil && tree.added[dir] == nil {
			tree.added[path.Dir(dir)] = append(tree.added[path.Dir(dir)], renamed{parent, path.Base(dir)})
		}
		tree.added[dir] = append(tree.added[dir], renamed{f.Info, path.Base(name)})
	}
	return tree
}

type withRemoved struct {
	rofs.FS
	files map[string]File
	// added has the further entries of each folder.
	added map[string][]fs.FileInfo
}

type renamed struct {
	fs.FileInfo
	name string
}

func (r renamed) Name() string { return r.name }

func (t *withRemoved) Open(name string) (rofs.File, error) {
	removed, found := t.files[name]
	if !found {
		return t.FS.Open(name)
	}
	// The process can have closed the file, and used its number for another one.
	if info, err := os.Stat(removed.Link); err != nil || !os.SameFile(info, removed.Info) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	f, err := os.Open(removed.Link)
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (t *withRemoved) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := t.FS.ReadDir(name)
	added := t.added[name]
	if len(added) == 0 {
		return entries, err
	}
	all := make([]fs.DirEntry, 0, len(added)+len(entries))
	for _, info := range added {
		all = append(all, fs.FileInfoToDirEntry(info))
	}
	all = append(all, entries...)
	slices.SortStableFunc(all, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return slices.CompactFunc(all, func(a, b fs.DirEntry) bool { return a.Name() == b.Name() }), err
}

func (t *withRemoved) Lstat(name string) (fs.FileInfo, error) { return t.describe(name, t.FS.Lstat) }

func (t *withRemoved) Stat(name string) (fs.FileInfo, error) {
	return t.describe(name, func(name string) (fs.FileInfo, error) { return rofs.Stat(t.FS, name) })
}

func (t *withRemoved) describe(name string, other func(string) (fs.FileInfo, error)) (fs.FileInfo, error) {
	for _, info := range t.added[path.Dir(name)] {
		if info.Name() == path.Base(name) {
			return info, nil
		}
	}
	return other(name)
}

func (t *withRemoved) Readlink(name string) (string, error) { return rofs.Readlink(t.FS, name) }

func (t *withRemoved) Close() error { return rofs.Close(t.FS) }
