package archive

import (
	"errors"
	"fmt"
	"io"

	"kafsck/internal/files/bundle"
	"kafsck/internal/files/rofs"
)

// scanEnds builds the tree of a file of kafsck prestart, which has a directory of segments for each log.
func (a *Archive) scanEnds(file io.ReaderAt) error {
	for _, l := range a.Bundle.Ends.Logs {
		for _, s := range l.Segments {
			m := &member{mode: 0o400, modified: s.ModifiedUs, source: file}
			for _, ref := range s.Pieces {
				at, size, err := a.Bundle.Piece(ref)
				if err != nil {
					return err
				}
				m.extents = append(m.extents, extent{pos: m.size, length: size, stored: at})
				m.size += size
			}
			if m.size != s.Size {
				return bundle.Malformed(errors.New("a segment has another size than listed"))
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

// Empty is a tree without files.
var Empty rofs.FS = tree{&Archive{root: newDir(".")}, "."}
