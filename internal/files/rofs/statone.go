package rofs

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// StatOne describes the entry of a directory that choose picks from the sorted names, without following a link. Unlike
// ReadDir it examines no other entry. It fails if choose returns "", or if the tree is not on disk.
//
// ReadDir must have shown dir to be a directory. That allows plain paths, which take half the system calls of os.Root.
func StatOne(fsys FS, dir string, choose func(names []string) string) (fs.FileInfo, error) {
	d, isOnDisk := fsys.(*dirFS)
	if !isOnDisk || !fs.ValidPath(dir) {
		return nil, errors.ErrUnsupported
	}
	path := filepath.Join(d.root.Name(), filepath.FromSlash(dir))
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, err
	}
	names := make([]string, len(entries))
	for i, e := range entries {
		names[i] = e.Name()
	}
	name := choose(names)
	if name == "" {
		return nil, fs.ErrNotExist
	}
	return os.Lstat(path + string(filepath.Separator) + name)
}
