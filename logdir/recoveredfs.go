package logdir

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"time"

	"kafsck/internal/rofs"
)

// WithRecoveredFiles returns a view of fsys, in which the directory is dir. The files that were recognised although they are
// compressed or renamed have Kafka's names and their plain content there, so a reader that goes by names finds them too.
func (p *Partition) WithRecoveredFiles(fsys rofs.FS, dir string) rofs.FS {
	files := map[string]*File{}
	for _, f := range p.files {
		plain, isCompressed := uncompressedName(f.Name)
		switch {
		case f.Why != "":
		case f.Renamed:
			files[fmt.Sprintf("%020d.log", f.BaseOffset)] = f
		case isCompressed:
			files[plain] = f
		}
	}
	if len(files) == 0 {
		return fsys
	}
	return &recoveredFS{fsys, dir, files}
}

type recoveredFS struct {
	rofs.FS
	dir   string
	files map[string]*File // by Kafka's name
}

func (r *recoveredFS) Open(name string) (rofs.File, error) {
	if f := r.files[path.Base(name)]; f != nil && path.Dir(name) == r.dir {
		return f.fsys.Open(f.name)
	}
	return r.FS.Open(name)
}

func (r *recoveredFS) Stat(name string) (fs.FileInfo, error) { return rofs.Stat(r.FS, name) }

func (r *recoveredFS) ReadDir(dir string) ([]fs.DirEntry, error) {
	entries, err := r.FS.ReadDir(dir)
	if dir != r.dir {
		return entries, err
	}
	isReplaced := map[string]bool{}
	var added []fs.DirEntry
	for name, f := range r.files {
		isReplaced[name] = true
		isReplaced[f.Name] = true
		added = append(added, fs.FileInfoToDirEntry(recoveredInfo{name, f}))
	}
	entries = append(slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return isReplaced[e.Name()] }), added...)
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return cmp.Compare(a.Name(), b.Name()) })
	return entries, err
}

type recoveredInfo struct {
	name string
	file *File
}

func (i recoveredInfo) Name() string       { return i.name }
func (i recoveredInfo) Size() int64        { return i.file.Size }
func (i recoveredInfo) Mode() fs.FileMode  { return i.file.Mode }
func (i recoveredInfo) ModTime() time.Time { return i.file.ModTime }
func (i recoveredInfo) IsDir() bool        { return false }
func (i recoveredInfo) Sys() any           { return nil }
