package logedit

import (
	"cmp"
	"math"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// Segment describes what happens to one .log file.
type Segment struct {
	Base    int64
	Name    string
	Pieces  []plan.Piece
	Changed bool
	Dropped bool // the result has no such file
}

func (s Segment) differs() bool { return s.Changed || s.Dropped }

// compare returns what happens to each .log file of a copy under a new layout. A file that the layout lacks is dropped,
// so the layout must also include the empty segments that stay.
func compare(p *assemble.Planner, c *model.Copy, layout assemble.Layout) (out []Segment) {
	for _, s := range layout {
		out = append(out, Segment{Base: s.Base, Name: assemble.LogName(s.Base), Pieces: s.Pieces, Changed: true})
	}
	for i, old := range c.Log.Segments {
		if at, found := layout.Find(old.BaseOffset); found {
			out[at].Name, out[at].Changed = old.Log.Name, !slices.Equal(out[at].Pieces, entireFile(p, c, i))
		} else {
			out = append(out, Segment{Base: old.BaseOffset, Name: old.Log.Name, Dropped: true})
		}
	}
	lists.SortBy(out, func(a Segment) int64 { return a.Base })
	return out
}

// entireFile returns the pieces for all bytes of a segment.
func entireFile(p *assemble.Planner, c *model.Copy, segment int) []plan.Piece {
	if size := c.Log.Segments[segment].Log.Size; size > 0 {
		return []plan.Piece{p.Piece(c, placement.Extent{Place: placement.Place{Segment: segment}, Length: size})}
	}
	return nil
}

// layOut merges the bytes that stay with the patches, in file order.
func (s *editor) layOut() (layout assemble.Layout) {
	config, holes := s.Partition.Config(), s.holes
	s.segmentBytes = cmp.Or(config.Get(clusterstate.InternalSegmentBytes).Int(), config.Get(clusterstate.SegmentBytes).Int())
	for i, x := range s.keep {
		own := s.log.Segments[x.Segment].BaseOffset
		for ; len(holes) > 0 && holes[0].Compare(x.Place) <= 0; holes = holes[1:] {
			h := holes[0]
			beginsSegment := i > 0 && s.keep[i-1].Segment < x.Segment
			if beginsSegment && len(h.duplicates) > 0 && own < h.From {
				s.rolled = max(s.rolled, x.base) // with its old name, the rest of this segment would hide the end of the one before it
			}
			if s.layOutPatch(&layout, h); h.filled() && h.Next != nil && placement.ExtentOf(h.Next).Place == x.Place {
				s.rollIfFull(layout, own, h.Next.Base, x.Length)
			}
		}
		if h := x.suspect; h != nil && (h.filled() || h.kind == excessiveEpoch) {
			continue
		}
		for _, e := range s.log.Stored(x.Extent) {
			layout.At(max(own, s.rolled)).Add(s.Piece(s.Copy, e))
		}
	}
	for _, h := range holes {
		s.layOutPatch(&layout, h)
	}
	s.keepEmptySegments(&layout)
	s.joinRemotePart(&layout)
	return layout
}

// layOutPatch adds the batches that fill a hole.
func (s *editor) layOutPatch(layout *assemble.Layout, h *hole) {
	base := int64(math.MinInt64) // once a new segment has begun, later runs continue it
	for i, r := range h.patch.Runs {
		base = max(base, s.segmentFor(h, i))
		s.rollIfFull(*layout, base, r.Base, r.Length)
		layout.At(max(base, s.rolled)).Add(s.RunPieces(s.copyOf[r.Donor], &r.Block)...)
	}
}

// rollIfFull begins a new segment at offset if length more bytes would make the segment at base too large. The batches
// that the cleaner had removed need more room than there is, and a follower refuses a fetch that exceeds segment.bytes.
func (s *editor) rollIfFull(layout assemble.Layout, base, offset, length int64) {
	limit := s.segmentBytes
	if i := slices.IndexFunc(s.log.Segments, func(old *logdir.Segment) bool { return old.BaseOffset == base }); i >= 0 {
		limit = max(limit, s.size(i)) // the setting may have been higher when it was written
	}
	if i, found := layout.Find(max(base, s.rolled)); found && layout[i].Size > 0 && layout[i].Size+length > limit {
		s.rolled = offset
	}
}

// keepEmptySegments adds the segments that have no batch but must stay.
func (s *editor) keepEmptySegments(layout *assemble.Layout) {
	last := -1 // the last segment with a batch
	for i, seg := range s.log.Segments {
		if _, found := layout.Find(seg.BaseOffset); found {
			last = i
		}
	}
	h := s.lastHole()
	endIsLost := h != nil && h.Next == nil && h.kind != suspectEpoch
	for i, seg := range s.log.Segments {
		switch {
		case i < last && seg.Log.Size > 0: // none of its bytes stay
		case i <= max(last, 0):
			layout.At(seg.BaseOffset)
		case s.Truncated: // Kafka too deletes the segments above a truncation
		case s.last != nil && seg.BaseOffset < s.last.Next(): // a start would end the log there, and hide the batches above
			s.hiding = append(s.hiding, seg)
		case endIsLost && (last < 0 || s.last != nil && seg.BaseOffset > s.last.Next()): // it would raise the log end, and hide the lost offsets
		default:
			layout.At(seg.BaseOffset)
		}
	}
}

// segmentFor returns the base offset of the segment for the i-th run of a patch. A new segment begins where an
// orphaned index or the donor has one, so that no file grows too large.
func (s *editor) segmentFor(h *hole, i int) int64 {
	b := &h.patch.Runs[i]
	seg, last := 0, len(s.log.Segments)-1
	if h.Prev != nil {
		seg = h.Prev.Segment
	}
	if h.Next != nil {
		last = h.Next.Segment
	}
	for seg < last && s.log.Segments[seg+1].BaseOffset <= b.Base {
		seg++
	}
	own := s.log.Segments[seg].BaseOffset
	if b.Base < own { // the donor's first batch begins below this log
		return b.Base
	}
	if seg == last || h.kind == suspectEpoch {
		return own
	}
	from := h.From
	if i > 0 {
		from = h.patch.Runs[i-1].Next()
	}
	if orphans := s.orphansIn(max(from, own), b.Base+1); len(orphans) > 0 {
		return lists.Last(orphans)
	}
	if b.Base > own && from > own && (b.Position == 0 || h.kind == missingOffsets && i == 0) {
		return b.Base
	}
	return own
}

// Split divides the segments whose offsets do not fit their index, as LocalLog.splitOverflowedSegment does. Each
// further part is named after its first batch. Split returns nil if no segment needs that, or if the log is damaged.
func Split(p *assemble.Planner, c *model.Copy) *Result {
	r := &Result{Changed: -1, Reclean: math.MaxInt64}
	var layout assemble.Layout
	var base, bytes int64
	for b := range p.Blocks(c.Log, math.MinInt64, math.MaxInt64) {
		if b.Flaws&^block.SuspectEpoch != 0 {
			return nil
		}
		if base = max(base, c.Log.Segments[b.Segment].BaseOffset); !assemble.Indexable(base, b.Last) {
			base = b.Base
		}
		layout.At(base).Add(p.Piece(c, placement.ExtentOf(&b)))
		r.End, bytes = b.Next(), bytes+b.Length
	}
	for _, s := range c.Log.Segments {
		if s.Log.Size == 0 {
			layout.At(s.BaseOffset)
		}
	}
	if r.Segments = compare(p, c, layout); bytes != c.Log.Bytes || !slices.ContainsFunc(r.Segments, Segment.differs) {
		return nil
	}
	return r
}
