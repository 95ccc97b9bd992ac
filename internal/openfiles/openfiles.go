// Package openfiles reads the files that another process has open, including those that were removed. It writes nothing.
package openfiles

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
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
	added := map[string]rofs.Added{}
	for name, f := range files {
		added[name] = rofs.Added{Info: f.Info, Open: func() (rofs.File, error) { return f.open(name) }}
	}
	return rofs.Overlay(fsys, added)
}

func (f File) open(name string) (rofs.File, error) {
	// The process can have closed the file, and used its number for another one.
	if info, err := os.Stat(f.Link); err != nil || !os.SameFile(info, f.Info) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	file, err := os.Open(f.Link)
	if err != nil {
		return nil, err
	}
	return file, nil
}
