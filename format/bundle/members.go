package bundle

import (
	"bytes"
	"io/fs"
	"strconv"
	"time"
)

// String is the name of a member in Members.
func (r Ref) String() string { return strconv.Itoa(int(r)) }

// Members presents the members of a bundle as files that are named by their numbers.
func (b *Bundle) Members() fs.FS { return memberFS{b} }

type memberFS struct{ *Bundle }

func (m memberFS) Open(name string) (fs.File, error) {
	ref, err := strconv.Atoi(name)
	if err != nil || ref <= 0 || ref >= len(m.members) {
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	data, err := m.Read(Ref(ref))
	if err != nil {
		return nil, err
	}
	return memberFile{bytes.NewReader(data), name}, nil
}

// memberFile is an open member. It also serves as its own fs.FileInfo.
type memberFile struct {
	*bytes.Reader
	name string
}

func (f memberFile) Stat() (fs.FileInfo, error) { return f, nil }
func (f memberFile) Close() error               { return nil }
func (f memberFile) Name() string               { return f.name }
func (f memberFile) Mode() fs.FileMode          { return 0o444 }
func (f memberFile) ModTime() time.Time         { return time.Time{} }
func (f memberFile) IsDir() bool                { return false }
func (f memberFile) Sys() any                   { return nil }
