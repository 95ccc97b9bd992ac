package logedit

import (
	"cmp"
	"math"
	"slices"

	"kafsck/incident"
	"kafsck/internal/logs/placement"
	"kafsck/internal/logs/splice"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Segment is what becomes of one .log file.
type Segment struct {
	Base    int64
	Name    string
	Pieces  []plan.Piece
	Changed bool
	Dropped bool // the result has no such file
}

// buildSegments returns the pieces of each .log of the result.
func (s *editor) buildSegments() []Segment {
	type item struct {
		position int64
		order    int
		piece    plan.Piece
	}
	items := make([][]item, len(s.log.Segments))
	var out []Segment
	for i := range s.keep {
		for _, x := range s.keep[i] {
			if x.suspect != nil && x.suspect.filled() {
				continue
			}
			for _, e := range s.log.Stored(x.Extent) {
				items[i] = append(items[i], item{x.Position, 1, s.Piece(s.Copy, e)})
			}
		}
	}
	for k, h := range s.holes {
		fresh := -1 // index in out of the segment that was begun last
		for i, r := range h.patch.Runs {
			seg, base := s.segmentFor(h, i)
			switch {
			case base >= 0:
				fresh = len(out)
				out = append(out, Segment{Base: base, Name: assemble.LogName(base), Changed: true})
			case fresh >= 0 && s.log.Segments[seg].BaseOffset > out[fresh].Base:
				fresh = -1
			}
			for _, piece := range s.piecesOf(&r) {
				switch {
				case fresh >= 0:
					out[fresh].Pieces = assemble.AppendPiece(out[fresh].Pieces, piece)
				case seg < h.Segment:
					items[seg] = append(items[seg], item{s.size[seg], k - len(s.holes), piece})
				case seg > h.Segment:
					items[seg] = append(items[seg], item{-1, k - len(s.holes), piece})
				default:
					items[seg] = append(items[seg], item{h.Position, k - len(s.holes), piece})
				}
			}
		}
	}
	last := -1
	for i := range items {
		if len(items[i]) > 0 {
			last = i
		}
	}
	for i, list := range items {
		slices.SortStableFunc(list, func(a, b item) int {
			return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.order, b.order))
		})
		seg := s.log.Segments[i]
		r := Segment{Base: seg.BaseOffset, Name: seg.Log.Name}
		for _, x := range list {
			r.Pieces = assemble.AppendPiece(r.Pieces, x.piece)
		}
		whole := len(r.Pieces) == 1 && r.Pieces[0].Root == s.ByDir[s.Copy.Dir].Index && r.Pieces[0].Position == 0 && r.Pieces[0].Length == s.size[i] || len(r.Pieces) == 0 && s.size[i] == 0
		switch {
		case whole && !s.liesAboveEnd(seg.BaseOffset, i, last) && (!s.Truncated || i <= last || last < 0 && i == 0):
		case len(r.Pieces) == 0 && i > max(last, 0) && s.Truncated, len(r.Pieces) == 0 && i < last, s.liesAboveEnd(seg.BaseOffset, i, last):
			r.Dropped = true
		default:
			r.Changed = true
		}
		out = append(out, r)
	}
	slices.SortStableFunc(out, func(a, b Segment) int { return cmp.Compare(a.Base, b.Base) })
	return out
}

// piecesOf names the bytes of some batches of a donor.
func (s *editor) piecesOf(r *splice.Run) []plan.Piece {
	if r.Donor.FromBundle() {
		return s.Take(s.copyOf[r.Donor], r.Base, r.Next())
	}
	return []plan.Piece{s.Piece(s.copyOf[r.Donor], placement.ExtentOf(&r.Block))}
}

// liesAboveEnd reports whether an empty segment lies above the new log end. It would move the end up and hide
// the missing offsets; a start that truncates a segment also deletes those after it.
func (s *editor) liesAboveEnd(base int64, i, last int) bool {
	h := s.lastHole()
	// If no batch is left, the empty log begins and ends with its first segment.
	return h != nil && h.Next == nil && h.kind != suspectEpoch && i > max(last, 0) && (last < 0 || s.last != nil && base > s.last.Next())
}

// segmentFor returns the segment for the i-th run of a patch, and the base of a new segment to begin with it, or
// -1. One begins where an orphaned index or the donor has one, so that no file grows too large.
func (s *editor) segmentFor(h *hole, i int) (seg int, base int64) {
	b := &h.patch.Runs[i]
	if h.Prev != nil {
		seg = h.Prev.Segment
	}
	last := len(s.log.Segments) - 1
	if h.Next != nil {
		last = h.Next.Segment
	}
	for seg < last && s.log.Segments[seg+1].BaseOffset <= b.Base {
		seg++
	}
	own := s.log.Segments[seg].BaseOffset
	if b.Base < own { // the first batch of the sibling reaches below this log
		return seg, b.Base
	}
	if seg == last || h.kind == suspectEpoch {
		return seg, -1
	}
	from := h.From
	if i > 0 {
		from = h.patch.Runs[i-1].Next()
	}
	if orphans := s.orphansIn(max(from, own), b.Base+1); len(orphans) > 0 {
		return seg, orphans[len(orphans)-1]
	}
	if b.Base > own && from > own && (b.Position == 0 || h.kind == missingOffsets && i == 0) {
		return seg, b.Base
	}
	return seg, -1
}

// Split divides the segments whose offsets do not fit their index, as LocalLog.splitOverflowedSegment does,
// and counts them. Each part is named by its first batch and spans at most 2³¹ offsets. A damaged log is
// not split.
func Split(p *assemble.Planner, c *incident.Copy) (r Result, count int) {
	r.Changed, r.Reclean = -1, math.MaxInt64
	parts := make([][]Segment, len(c.Log.Segments))
	for b := range p.Blocks(c.Log, math.MinInt64, math.MaxInt64) {
		if b.Flaws&^replica.SuspectEpoch != 0 {
			return r, 0
		}
		list := parts[b.Segment]
		if k := len(list) - 1; k < 0 || b.Last-list[k].Base > math.MaxInt32 {
			base := c.Log.Segments[b.Segment].BaseOffset
			if k >= 0 || b.Last-base > math.MaxInt32 {
				base = b.Base
			}
			list = append(list, Segment{Base: base, Name: assemble.LogName(base), Changed: true})
		}
		last := &list[len(list)-1]
		last.Pieces = assemble.AppendPiece(last.Pieces, p.Piece(c, placement.ExtentOf(&b)))
		parts[b.Segment], r.End = list, b.Next()
	}
	for i, list := range parts {
		old := Segment{Base: c.Log.Segments[i].BaseOffset, Name: c.Log.Segments[i].Log.Name}
		if old.Dropped = len(list) > 0 && list[0].Base != old.Base; old.Dropped || len(list) < 2 {
			r.Segments = append(r.Segments, old)
		}
		if old.Dropped || len(list) > 1 {
			r.Segments, count = append(r.Segments, list...), count+1
		}
	}
	return r, count
}
