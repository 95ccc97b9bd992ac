package archive

import (
	"errors"
	"fmt"
	"io"

	"kafsck/format/bundle"
	"kafsck/internal/rofs"
)

// scanEnds builds the tree of a file of kafsck prestart, which has a directory of segments for each log.
func (a *Archive) scanEnds(file io.ReaderAt) error {
	for _, l := range a.Bundle.Ends.Logs {
		for _, s := range l.Segments {
			m := &member{mode: 0o400, modified: s.ModifiedUs, source: file}
			for _, x := range s.Extents {
				m.extents = append(m.extents, extent{pos: m.size, length: x.Size, stored: x.At})
				m.size += x.Size
			}
			if err := errors.Join(a.budget.addSize(l.Partition, m.size), a.add(SegmentName(l, s), m)); err != nil {
				return err
			}
		}
	}
	return nil
}

// SegmentName returns the path of a segment within a file of kafsck prestart.
func SegmentName(l *bundle.LogEnd, s bundle.EndSegment) string {
	return fmt.Sprintf("%s/%020d.log", l.Partition, s.Base)
}

// Tail returns a tree with one file: the bytes from a position on of a segment in a file of kafsck prestart.
func Tail(fsys rofs.FS, name string, position int64) (rofs.FS, error) {
	f, err := fsys.Open(name) // a member needs no closing
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	size := info.Size() - position
	m := &member{mode: info.Mode(), modified: info.ModTime().UnixMicro(), size: size, source: f, extents: []extent{{length: size, stored: position}}}
	a := &Archive{root: newDir("."), budget: &budget{packed: size}}
	return tree{a, "."}, a.add(name, m)
}

// Empty is a tree without files.
var Empty rofs.FS = tree{&Archive{root: newDir(".")}, "."}
