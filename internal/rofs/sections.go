package rofs

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"time"
)

// Sections is a tree of files that exist only as parts of others. It cannot be listed.
type Sections map[string]*io.SectionReader

// Open opens a section. Closing it does nothing.
func (s Sections) Open(name string) (File, error) {
	if s[name] == nil {
		return nil, pathError("open", name, fs.ErrNotExist)
	}
	return section{s[name], name}, nil
}

// Lstat describes a section.
func (s Sections) Lstat(name string) (fs.FileInfo, error) {
	if s[name] == nil {
		return nil, pathError("lstat", name, fs.ErrNotExist)
	}
	return section{s[name], name}, nil
}

// ReadDir fails.
func (s Sections) ReadDir(name string) ([]fs.DirEntry, error) {
	return nil, pathError("readdir", name, errors.ErrUnsupported)
}

// section is both the open file and its description.
type section struct {
	*io.SectionReader
	name string
}

func (s section) Close() error               { return nil }
func (s section) Stat() (fs.FileInfo, error) { return s, nil }
func (s section) Name() string               { return path.Base(s.name) }
func (s section) Mode() fs.FileMode          { return 0o400 }
func (s section) ModTime() time.Time         { return time.Time{} }
func (s section) IsDir() bool                { return false }
func (s section) Sys() any                   { return nil }
