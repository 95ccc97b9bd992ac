package archive

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// Archive is an opened archive.
type Archive struct {
	Path  string // absolute, without symbolic links
	Zip   bool
	Outer *Archive // the archive that contains this one; nil if it is on disk
	// Skipped lists the members that were left out of the tree, because their name or hard link
	// leads outside the archive or through something that is not a directory.
	Skipped []string
	// Replaced are files that occur more than once. The last one counts, as when unpacking.
	Replaced []string
	// Bundle is set if the archive is a bundle from kafsck collect. Most files in a bundle are only
	// listed and cannot be opened.
	Bundle *bundle.Bundle

	root       *member
	budget     *budget
	depth      int                        // how many archives contain this one
	listings   map[string]*bundle.Listing // by directory
	lastListed atomic.Pointer[member]
}

func newDir(name string) *member { return &member{name: name, mode: fs.ModeDir | 0o755} }

// split returns the parts of a path. A leading slash is dropped, as tar does.
func split(name string) []string {
	return slices.DeleteFunc(strings.Split(name, "/"), func(part string) bool { return part == "" || part == "." })
}

func (a *Archive) skip(name string) error {
	a.Skipped = append(a.Skipped, strings.Clone(name))
	return a.budget.addMember(len(name))
}

// add puts m into the tree, and creates the directories above it.
func (a *Archive) add(name string, m *member) error {
	if len(name) > maxPath || len(m.target) > maxPath {
		return overLimit("a member's path is longer than %d bytes", maxPath)
	}
	parts := split(name)
	if slices.Contains(parts, "..") || len(parts) == 0 && !m.IsDir() {
		return a.skip(name)
	}
	if len(parts) == 0 { // the time of a log directory shows that a repair has changed it
		a.root.modified = max(a.root.modified, m.modified)
	}
	dir, kept := a.root, len(m.target)
	for i, part := range parts {
		child, last := dir.children[part], i == len(parts)-1
		switch {
		case child != nil && child.IsDir() != (!last || m.IsDir()):
			return a.skip(name)
		case last:
			if child != nil {
				m.children = child.children
				if !m.IsDir() && (child.size != m.size || !slices.Equal(child.extents, m.extents)) {
					a.Replaced = append(a.Replaced, strings.Clone(name))
					kept += len(name)
				}
			}
			child, m.name = m, strings.Clone(part)
			kept += len(part)
		case child == nil:
			child = newDir(strings.Clone(part))
			if err := a.budget.addMember(len(part)); err != nil {
				return err
			}
		}
		if dir.children == nil {
			dir.children = map[string]*member{}
		}
		dir.children[child.name] = child
		dir = child
	}
	return errors.Join(a.budget.addMember(kept), a.budget.addExtents(len(m.extents)))
}

var errLeavesArchive = errors.New("it leads out of the archive")

// find looks up a name in the tree. It always follows symbolic links among the parent directories.
// If follow is true, it also follows a link in the last element.
func (a *Archive) find(name string, follow bool) (*member, error) {
	const maxLinks = 40
	trail, links := []*member{a.root}, 0
	for parts := split(name); len(parts) > 0; {
		dir, part := lists.Last(trail), parts[0]
		parts = parts[1:]
		children, err := a.childrenOf(dir)
		switch m := children[part]; {
		case err != nil:
			return nil, err
		case !dir.IsDir():
			return nil, syscall.ENOTDIR
		case part == "..":
			if trail = trail[:len(trail)-1]; len(trail) == 0 {
				return nil, errLeavesArchive
			}
		case m == nil:
			return nil, fs.ErrNotExist
		case m.mode&fs.ModeSymlink == 0 || !follow && len(parts) == 0:
			trail = append(trail, m)
		case path.IsAbs(m.target):
			return nil, errLeavesArchive
		default:
			if links++; links > maxLinks {
				return nil, syscall.ELOOP
			}
			parts = append(split(m.target), parts...)
		}
	}
	return lists.Last(trail), nil
}

// tree is a directory of an archive as a rofs.FS.
type tree struct {
	archive *Archive
	dir     string
}

// Of returns the archive that contains fsys, or nil if there is none.
func Of(fsys rofs.FS) *Archive {
	t, _ := fsys.(tree)
	return t.archive
}

func (t tree) find(op, name string, follow bool) (*member, error) {
	m, err := t.archive.find(t.dir+"/"+name, follow || name == ".")
	if err != nil {
		return nil, failed(op, name, err)
	}
	return m, nil
}

func (t tree) Open(name string) (rofs.File, error) {
	m, err := t.find("open", name, true)
	if err != nil {
		return nil, err
	}
	if !m.mode.IsRegular() {
		return nil, failed("open", name, rofs.ErrNotRegular)
	}
	if t.archive.Bundle != nil && m.source == nil && m.size > 0 {
		return nil, failed("open", name, bundle.ErrNoContent)
	}
	return m, nil
}

func (t tree) ReadDir(name string) ([]fs.DirEntry, error) {
	m, err := t.find("readdir", name, true)
	if err != nil {
		return nil, err
	}
	if !m.IsDir() {
		return nil, failed("readdir", name, syscall.ENOTDIR)
	}
	children, err := t.archive.childrenOf(m)
	if err != nil {
		return nil, failed("readdir", name, err)
	}
	entries := make([]fs.DirEntry, 0, len(children))
	for _, child := range lists.SortedKeys(children) {
		entries = append(entries, fs.FileInfoToDirEntry(children[child]))
	}
	return entries, nil
}

func (t tree) Lstat(name string) (fs.FileInfo, error) { return asInfo(t.find("lstat", name, false)) }
func (t tree) Stat(name string) (fs.FileInfo, error)  { return asInfo(t.find("stat", name, true)) }

func asInfo(m *member, err error) (fs.FileInfo, error) {
	if err != nil {
		return nil, err
	}
	return m, nil
}

func (t tree) Readlink(name string) (string, error) {
	m, err := t.find("readlink", name, false)
	if err != nil {
		return "", err
	}
	return m.target, nil
}

// failed returns the error of an operation on a member, in the form that package os uses.
func failed(op, name string, err error) error { return &fs.PathError{Op: op, Path: name, Err: err} }
