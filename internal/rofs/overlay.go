package rofs

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
)

// Added is a file that a tree shows under a name, although its content is elsewhere.
type Added struct {
	Info fs.FileInfo // its name does not count
	Open func() (File, error)
	// Hides is the name of another entry of the same folder, which is then not listed, or "".
	Hides string
}

// Overlay returns a tree that also has some files, by their paths. A folder of theirs need not exist, if its parent does.
func Overlay(fsys FS, files map[string]Added) FS {
	tree := &overlay{FS: fsys, files: files, added: map[string][]fs.FileInfo{}, infos: map[string]fs.FileInfo{}, isHidden: map[string]bool{}}
	for name, f := range files {
		dir := path.Dir(name)
		if tree.added[dir] == nil {
			tree.addIfMissing(dir)
		}
		tree.add(name, f.Info)
		if f.Hides != "" {
			tree.isHidden[path.Join(dir, f.Hides)] = true
		}
	}
	return tree
}

type overlay struct {
	FS
	files map[string]Added
	// added has the further entries of each folder, and isHidden the paths of those that they replace.
	added    map[string][]fs.FileInfo
	isHidden map[string]bool
	// infos describes the added files and folders, by their paths.
	infos map[string]fs.FileInfo
}

type renamed struct {
	fs.FileInfo
	name string
}

func (r renamed) Name() string { return r.name }

func (t *overlay) add(name string, info fs.FileInfo) {
	t.infos[name] = renamed{info, path.Base(name)}
	t.added[path.Dir(name)] = append(t.added[path.Dir(name)], t.infos[name])
	t.isHidden[name] = true
}

func (t *overlay) addIfMissing(dir string) {
	if _, err := t.FS.Lstat(dir); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if parent, err := t.FS.Lstat(path.Dir(dir)); err == nil {
		t.add(dir, parent)
	}
}

func (t *overlay) Open(name string) (File, error) {
	if f, isAdded := t.files[name]; isAdded {
		return f.Open()
	}
	return t.FS.Open(name)
}

func (t *overlay) ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := t.FS.ReadDir(dir)
	if len(t.added[dir]) == 0 {
		return entries, err
	}
	entries = slices.DeleteFunc(slices.Clone(entries), func(e fs.DirEntry) bool { return t.isHidden[path.Join(dir, e.Name())] })
	for _, info := range t.added[dir] {
		entries = append(entries, fs.FileInfoToDirEntry(info))
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return entries, err
}

func (t *overlay) Lstat(name string) (fs.FileInfo, error) { return t.describe(name, t.FS.Lstat) }

func (t *overlay) Stat(name string) (fs.FileInfo, error) {
	return t.describe(name, func(name string) (fs.FileInfo, error) { return Stat(t.FS, name) })
}

func (t *overlay) describe(name string, other func(string) (fs.FileInfo, error)) (fs.FileInfo, error) {
	if info, isAdded := t.infos[name]; isAdded {
		return info, nil
	}
	return other(name)
}

func (t *overlay) Readlink(name string) (string, error) { return Readlink(t.FS, name) }

func (t *overlay) Close() error { return Close(t.FS) }
