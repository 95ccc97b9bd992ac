package placement

import (
	"cmp"
	"sort"

	"kafsck/replica/block"
)

// Place is where a batch begins.
type Place struct {
	Segment  int // index into replica.Log.Segments
	Position int64
}

// Extent is a run of bytes in a segment.
type Extent struct {
	Place
	Length int64
}

// PlaceOf returns where b begins.
func PlaceOf(b *block.Block) Place { return Place{b.Segment, b.Position} }

// ExtentOf returns the bytes of b.
func ExtentOf(b *block.Block) Extent { return Extent{PlaceOf(b), b.Length} }

// Compare orders places as a log is read.
func (p Place) Compare(o Place) int {
	return cmp.Or(cmp.Compare(p.Segment, o.Segment), cmp.Compare(p.Position, o.Position))
}

// End returns the place right after e.
func (e Extent) End() Place { return Place{e.Segment, e.Position + e.Length} }

// Adjacent reports whether b begins at the byte where a ends.
func Adjacent(a, b *block.Block) bool { return ExtentOf(a).End() == PlaceOf(b) }

// Search returns the index of the first extent in a sorted list that ends after p, and reports
// whether that extent contains p.
func Search[E interface {
	End() Place
	Compare(Place) int
}](list []E, p Place) (int, bool) {
	i := sort.Search(len(list), func(i int) bool { return list[i].End().Compare(p) > 0 })
	return i, i < len(list) && list[i].Compare(p) <= 0
}
