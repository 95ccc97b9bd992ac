package archive

import (
	"errors"
	"io"
	"io/fs"
	"sort"
	"time"
)

// extent maps part of a member to its source. The length bytes at position pos in the member are at position stored in
// the source.
type extent struct{ pos, length, stored int64 }

// member is a file, directory or link. It serves as its own fs.FileInfo and open file.
type member struct {
	name     string
	size     int64
	modified int64 // microseconds since 1970
	mode     fs.FileMode
	uid, gid uint32
	hasOwner bool

	source   io.ReaderAt
	extents  []extent // ascending; the gaps are zeros
	target   string   // where a symbolic link points
	children map[string]*member
	listing  *listingRef // for a directory in a bundle, the listing that has its children
}

func (m *member) Name() string               { return m.name }
func (m *member) Size() int64                { return m.size }
func (m *member) Mode() fs.FileMode          { return m.mode }
func (m *member) ModTime() time.Time         { return time.UnixMicro(m.modified) }
func (m *member) IsDir() bool                { return m.mode.IsDir() }
func (m *member) Sys() any                   { return nil }
func (m *member) Stat() (fs.FileInfo, error) { return m, nil }
func (m *member) Close() error               { return nil }

// Owner returns the user and group that an archive records for a member.
func Owner(info fs.FileInfo) (uid, gid uint32, known bool) {
	if m, ok := info.(*member); ok {
		return m.uid, m.gid, m.hasOwner
	}
	return 0, 0, false
}

func (m *member) ReadAt(p []byte, pos int64) (int, error) {
	if pos < 0 {
		return 0, failed("read", m.name, fs.ErrInvalid)
	}
	want := max(min(int64(len(p)), m.size-pos), 0)
	first := sort.Search(len(m.extents), func(i int) bool { return m.extents[i].pos+m.extents[i].length > pos })
	var done int64
	for _, e := range m.extents[first:] {
		from, to := max(e.pos-pos, 0), min(e.pos+e.length-pos, want)
		if from >= want {
			break
		}
		clear(p[done:from])
		if n, err := m.source.ReadAt(p[from:to], e.stored+pos+from-e.pos); int64(n) < to-from {
			if errors.Is(err, io.EOF) {
				err = errors.New("the archive shrank while it was read")
			}
			return int(from) + n, failed("read", m.name, err)
		}
		done = to
	}
	clear(p[done:want])
	if want < int64(len(p)) {
		return int(want), io.EOF
	}
	return len(p), nil
}
