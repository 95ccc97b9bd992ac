package assemble

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/plan"
)

// MaxSegmentBytes limits a new segment. It is the default of segment.bytes.
const MaxSegmentBytes = 1 << 30

// Layout is the segments of a log that is not written yet, in ascending order. Every planner that builds a log from
// batches fills one. The planners differ only in which batches they choose, and in where they begin a segment.
type Layout []NewSegment

// NewSegment is a .log file that is not written yet.
type NewSegment struct {
	Base    int64
	Pieces  []plan.Piece // none for an empty file
	Size    int64        // of the pieces, in bytes
	Markers bool         // it has transaction markers
	// Generated holds the segment's batches if no input has them. Pieces is then empty.
	Generated []plan.NewBatch
}

// Find returns the index of the segment with a base offset, and whether there is one.
func (l Layout) Find(base int64) (int, bool) {
	return slices.BinarySearchFunc(l, base, func(s NewSegment, base int64) int { return cmp.Compare(s.Base, base) })
}

// At returns the segment with a base offset, and adds an empty one if there is none.
func (l *Layout) At(base int64) *NewSegment {
	i, found := l.Find(base)
	if !found {
		*l = slices.Insert(*l, i, NewSegment{Base: base})
	}
	return &(*l)[i]
}

// Last returns the segment with the highest base offset. The layout must not be empty.
func (l Layout) Last() *NewSegment { return lists.LastOrNil(l) }

// Indexable reports whether a segment can hold an offset. Its indexes store the distance from its base in 32 bits.
func Indexable(base, offset int64) bool { return offset-base <= math.MaxInt32 }

// Add appends bytes to the segment.
func (s *NewSegment) Add(pieces ...plan.Piece) {
	for _, x := range pieces {
		s.Pieces, s.Size = AppendPiece(s.Pieces, x), s.Size+x.Length
	}
}

// SegmentFile returns the name of a segment's file. ext begins with a dot.
func SegmentFile(base int64, ext string) string { return fmt.Sprintf("%020d%s", base, ext) }

// LogName returns the name of the .log file of a segment.
func LogName(base int64) string { return SegmentFile(base, ".log") }

// RebuildIndex returns the edit that builds the .index or .timeindex of a segment in a partition directory.
func RebuildIndex(dir string, base int64, ext string) plan.Edit {
	return plan.Edit{Op: plan.Rebuild, File: dir + "/" + SegmentFile(base, ext), Logs: []string{dir + "/" + LogName(base)}, Interval: IndexInterval}
}
