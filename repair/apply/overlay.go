package apply

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"kafsck/internal/rofs"
)

// overlay presents a root as an in-place repair would leave it. It combines the unchanged files with the new ones that
// are staged beside the root.
type overlay struct {
	x       *run
	r       *root
	files   map[string]*target
	folders map[string][]string // the entries of each folder
}

func (x *run) overlay(r *root) rofs.FS {
	o := &overlay{x, r, map[string]*target{}, map[string][]string{".": nil}}
	seen := map[string]bool{}
	add := func(name string) {
		for ; name != "." && !seen[name]; name = parent(name) {
			seen[name] = true
			o.folders[parent(name)] = append(o.folders[parent(name)], path.Base(name))
		}
	}
	for _, dir := range r.folders {
		if !x.l.removes(r, dir) {
			o.folders[dir] = nil // the folders are sorted, so it has no entry yet
			add(dir)
		}
	}
	for _, t := range x.l.files {
		if t.root == r {
			o.files[t.file] = t
			add(t.file)
		}
	}
	for name := range r.others {
		add(name)
	}
	for _, names := range o.folders {
		slices.Sort(names)
	}
	return o
}

func missing(op, name string) error { return &fs.PathError{Op: op, Path: name, Err: fs.ErrNotExist} }

// passesThrough reports whether a name lies outside what the plan lists.
func (o *overlay) passesThrough(name string) bool {
	top, _, _ := strings.Cut(name, "/")
	return o.r.others[top]
}

func (o *overlay) Open(name string) (rofs.File, error) {
	if t := o.files[name]; t != nil {
		return o.x.openResult(t)
	}
	if o.passesThrough(name) {
		return o.r.open(name)
	}
	return nil, missing("open", name)
}

func (o *overlay) ReadDir(name string) ([]fs.DirEntry, error) {
	if o.passesThrough(name) {
		return o.r.fsys.ReadDir(name)
	}
	names, ok := o.folders[name]
	if !ok {
		return nil, missing("readdir", name)
	}
	var out []fs.DirEntry
	for _, n := range names {
		info, err := o.Lstat(path.Join(name, n))
		if err != nil {
			return out, err
		}
		out = append(out, fs.FileInfoToDirEntry(info))
	}
	return out, nil
}

func (o *overlay) Lstat(name string) (fs.FileInfo, error) {
	switch t := o.files[name]; {
	case o.passesThrough(name):
		return o.r.fsys.Lstat(name)
	case t == nil:
	case o.x.stays(t):
		return o.r.infos[name], nil
	case t.splice != nil:
		return t.splicedInfo(), nil
	default:
		info, err := os.Lstat(o.x.staged(t))
		return renamed{info, path.Base(name)}, err
	}
	if _, ok := o.folders[name]; !ok {
		return nil, missing("lstat", name)
	}
	if info := o.r.infos[name]; info != nil && info.IsDir() {
		return renamed{info, path.Base(name)}, nil
	}
	info, err := os.Lstat(o.r.host)
	if err != nil {
		return nil, err
	}
	return renamed{info, path.Base(name)}, nil
}

// renamed is a file or folder under the name that it has in the overlay.
type renamed struct {
	fs.FileInfo
	name string
}

func (f renamed) Name() string { return f.name }

// openResult opens a file of the result, wherever its bytes lie.
func (x *run) openResult(t *target) (rofs.File, error) {
	if x.stays(t) {
		return t.root.open(t.file)
	}
	staged, err := os.Open(x.staged(t))
	if err != nil {
		return nil, err
	}
	if t.splice == nil {
		return staged, nil
	}
	original, err := t.root.open(t.file)
	if err != nil {
		return nil, errors.Join(err, staged.Close())
	}
	return splicedFile{original, staged, t}, nil
}

// subtree is one folder of a tree.
type subtree struct {
	tree rofs.FS
	dir  string
}

func (s subtree) Open(name string) (rofs.File, error) { return s.tree.Open(path.Join(s.dir, name)) }

func (s subtree) ReadDir(name string) ([]fs.DirEntry, error) {
	return s.tree.ReadDir(path.Join(s.dir, name))
}

func (s subtree) Lstat(name string) (fs.FileInfo, error) { return s.tree.Lstat(path.Join(s.dir, name)) }
