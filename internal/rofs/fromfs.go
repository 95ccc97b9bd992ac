package rofs

import (
	"bytes"
	"io"
	"io/fs"
)

// FromFS presents any fs.FS, such as an embed.FS or fstest.MapFS. Files without ReadAt are read into
// memory when opened, so fsys should be small. Symbolic links are followed as fsys does.
func FromFS(fsys fs.FS) FS { return wrapFS{fsys} }

type wrapFS struct{ fsys fs.FS }

func (w wrapFS) Open(name string) (File, error) {
	f, err := w.fsys.Open(name)
	if err != nil {
		return nil, pathError("open", name, err)
	}
	if _, err := statRegular(f, name); err != nil {
		return nil, err
	}
	if r, ok := f.(io.ReaderAt); ok {
		return readerFile{r, f}, nil
	}
	b, err := io.ReadAll(f)
	if err != nil {
		f.Close()
		return nil, pathError("read", name, err)
	}
	return readerFile{bytes.NewReader(b), f}, nil
}

func (w wrapFS) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(w.fsys, name)
	return entries, pathError("readdir", name, err)
}

func (w wrapFS) Lstat(name string) (fs.FileInfo, error) {
	info, err := fs.Lstat(w.fsys, name)
	return info, pathError("lstat", name, err)
}

func (w wrapFS) Stat(name string) (fs.FileInfo, error) {
	info, err := fs.Stat(w.fsys, name)
	return info, pathError("stat", name, err)
}

func (w wrapFS) Readlink(name string) (string, error) {
	to, err := fs.ReadLink(w.fsys, name)
	return to, pathError("readlink", name, err)
}

// readerFile combines an io.ReaderAt with the fs.File that must be closed afterwards.
type readerFile struct {
	io.ReaderAt
	fs.File
}
