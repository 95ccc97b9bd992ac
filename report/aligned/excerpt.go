package aligned

import (
	"context"

	"kafsck/format/bundle"
)

// Excerpt is the beginning of a difference.
type Excerpt struct {
	// Common is the record before it, if both logs have the same one.
	Common Item
	Sides  [2][]Item
}

// Excerpt reads the first items that differ from an offset on. Each side gives at most its limit, and none from its end
// on. After an error, the result has what was read until then.
func (d *Source) Excerpt(ctx context.Context, from int64, ends, limits [2]int64) (e Excerpt, err error) {
	before, err := d.Before(ctx, from, 1)
	if err != nil && !bundle.IsMissing(err) {
		return e, err
	}
	for _, r := range before {
		e.noteCommon(&r)
	}
	wants := func(side int, offset int64) bool {
		return offset < ends[side] && int64(len(e.Sides[side])) < limits[side]
	}
	for r, err := range d.Rows(ctx, Place{from, from}) {
		if err != nil {
			return e, err
		}
		e.noteCommon(&r)
		for side, item := range r.Side {
			if item.OK && r.Same != Identical && wants(side, r.At) {
				e.Sides[side] = append(e.Sides[side], item)
			}
		}
		if !wants(0, r.At+1) && !wants(1, r.At+1) {
			break
		}
	}
	return e, nil
}

// noteCommon keeps an equal row before the first difference. Batches that differ can begin with the same records.
func (e *Excerpt) noteCommon(r *Row) {
	if r.Same != Identical || len(e.Sides[0])+len(e.Sides[1]) > 0 {
		return
	}
	for _, item := range r.Side {
		if item.IsRecord && !item.Hashed {
			e.Common = item
		}
	}
}
