package rofs

import (
	"errors"
	"io/fs"
	"os"
	"slices"
)

// StatOne describes the entry of a directory that choose picks from the sorted names, without following a link. Unlike
// ReadDir it examines no other entry. It fails if choose returns "", or if the tree is not on disk.
func StatOne(fsys FS, dir string, choose func(names []string) string) (fs.FileInfo, error) {
	d, isOnDisk := fsys.(*dirFS)
	if !isOnDisk || !fs.ValidPath(dir) {
		return nil, errors.ErrUnsupported
	}
	root, err := d.openRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	listing, err := root.Open(".")
	if err != nil {
		return nil, err
	}
	defer listing.Close()
	names, err := listing.Readdirnames(0)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	name := choose(names)
	if name == "" {
		return nil, fs.ErrNotExist
	}
	return root.Lstat(name)
}

// openRoot starts from the handle of the parent, which thousands of partitions share.
func (d *dirFS) openRoot(name string) (*os.Root, error) {
	if parent, base := handles.parentOf(d.root, name); parent != nil {
		if root, err := parent.OpenRoot(base); err == nil {
			return root, nil
		}
	}
	return d.root.OpenRoot(name)
}
