package actions

import (
	"cmp"
	"slices"

	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
)

// result is what becomes of one .log: nil pieces and drop, or what it is made of.
type result struct {
	base    int64
	name    string
	pieces  []plan.Piece
	changed bool
	drop    bool // the result has no such file
}

// add appends a piece, as part of the last one where it goes on from that.
func (r *result) add(x plan.Piece) {
	if k := len(r.pieces) - 1; k >= 0 && r.pieces[k].Root == x.Root && r.pieces[k].File == x.File && r.pieces[k].Position+r.pieces[k].Length == x.Position {
		r.pieces[k].Length += x.Length
		return
	}
	r.pieces = append(r.pieces, x)
}

// assemble says what each .log of the result is made of.
func (s *surgery) assemble() []result {
	type item struct {
		position int64
		order    int
		piece    plan.Piece
	}
	items := make([][]item, len(s.log.Segments))
	var out []result
	for i := range s.keep {
		for _, x := range s.keep[i] {
			if x.soft != nil && len(x.soft.taken) > 0 {
				continue
			}
			items[i] = append(items[i], item{x.position, 1, plan.Piece{Root: s.t.Index, File: assemble.FilePath(s.dir, s.log.Segments[i].Log.Name), Position: x.from, Length: x.length}})
		}
	}
	for k, h := range s.holes {
		fresh := -1 // index in out of the segment that was begun last
		for i := range h.taken {
			seg, base := s.home(h, i)
			switch {
			case base >= 0:
				fresh = len(out)
				out = append(out, result{base: base, name: assemble.LogName(base), changed: true})
			case fresh >= 0 && s.log.Segments[seg].BaseOffset > out[fresh].base:
				fresh = -1
			}
			switch {
			case fresh >= 0:
				out[fresh].add(s.lend(h, i))
			case seg < int(h.seg):
				items[seg] = append(items[seg], item{s.size[seg], k - len(s.holes), s.lend(h, i)})
			case seg > int(h.seg):
				items[seg] = append(items[seg], item{-1, k - len(s.holes), s.lend(h, i)})
			default:
				items[seg] = append(items[seg], item{h.pos, k - len(s.holes), s.lend(h, i)})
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
		r := result{base: seg.BaseOffset, name: seg.Log.Name}
		for _, x := range list {
			r.add(x.piece)
		}
		whole := len(r.pieces) == 1 && r.pieces[0].Root == s.t.Index && r.pieces[0].Position == 0 && r.pieces[0].Length == s.size[i] || len(r.pieces) == 0 && s.size[i] == 0
		switch {
		case whole && !s.beyond(seg.BaseOffset, i, last) && (s.cutFrom < 0 || i <= last || last < 0 && i == 0):
		case len(r.pieces) == 0 && i > max(last, 0) && s.cutFrom >= 0, len(r.pieces) == 0 && i < last:
			r.drop = true
		case s.beyond(seg.BaseOffset, i, last):
			r.drop = true
		default:
			r.changed = true
		}
		out = append(out, r)
	}
	slices.SortStableFunc(out, func(a, b result) int { return cmp.Compare(a.base, b.base) })
	return out
}

// beyond reports whether a segment without a batch lies above the end of a log that was cut below
// it. It would make the log end where it begins, and hide that offsets are missing; a start that cuts
// a segment takes those behind it away as well.
func (s *surgery) beyond(base int64, i, last int) bool {
	if last < 0 { // no batch is left at all: an empty log begins, and ends, where the first segment does
		return i > 0 && len(s.holes) > 0 && s.holes[len(s.holes)-1].next == nil && !s.holes[len(s.holes)-1].soft
	}
	return last >= 0 && i > last && s.last != nil && base > s.last.Next() && len(s.holes) > 0 && s.holes[len(s.holes)-1].next == nil && !s.holes[len(s.holes)-1].soft
}

// home is the segment of this log at or below the i-th block that is taken for a hole. base is the name of a
// new segment that begins with the block, -1 none: where indexes show that there was one, and where the
// sibling began one, so that what several lost segments held does not outgrow a file.
func (s *surgery) home(h *hole, i int) (seg int, base int64) {
	b := &h.taken[i]
	if h.prev != nil {
		seg = h.prev.Segment
	}
	last := len(s.log.Segments) - 1
	if h.next != nil {
		last = h.next.Segment
	}
	for seg < last && s.log.Segments[seg+1].BaseOffset <= b.Base {
		seg++
	}
	own := s.log.Segments[seg].BaseOffset
	if b.Base < own { // the first batch of the sibling reaches below this log
		return seg, b.Base
	}
	if seg == last || h.soft {
		return seg, -1
	}
	from := h.from
	if i > 0 {
		from = h.taken[i-1].Next()
	}
	if orphans := s.orphansIn(max(from, own), b.Base+1); len(orphans) > 0 {
		return seg, orphans[len(orphans)-1]
	}
	if b.Base > own && from > own && (b.Position == 0 || h.gap && i == 0) {
		return seg, b.Base
	}
	return seg, -1
}

// lend are the bytes of the i-th block that is taken for a hole.
func (s *surgery) lend(h *hole, i int) plan.Piece {
	b, source := &h.taken[i], h.sourceOf(i)
	return plan.Piece{Root: s.ByDir[source.Dir].Index, File: assemble.FilePath(source.Log.Partition, source.Log.Segments[b.Segment].Log.Name), Position: b.Position, Length: b.Length}
}
