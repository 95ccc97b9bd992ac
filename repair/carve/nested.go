package carve

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica/placement"
)

// excludeNested sets aside runs that may be a record's value: junk lies on both sides, no offset is missing, and
// they are not aligned to file system blocks.
//
//	|--A 0–9--|~~ 110 bytes ~~|--B 10–19--|~~ 51 bytes ~~|--C 20–29--|   no batch stood in these bytes
//
// Only that alignment distinguishes them from fragmented or consecutive files.
func (c *imageScan) excludeNested() {
	gone := map[int32]bool{}
	for i := 1; i < len(c.runs); i++ {
		a, b := c.runs[i-1], c.runs[i]
		for k := i - 1; k > 0 && gone[int32(k)]; k-- { // an excluded run counts as junk
			a = c.runs[k-1]
		}
		if b.touches != nil || b.pos <= a.end || a.to != b.from || b.before == a && b.over != nil {
			continue
		}
		last, n := b, i+1 // adjacent runs
		for ; n < len(c.runs) && c.runs[n].pos == last.end && c.runs[n].from == last.to; n++ {
			last = c.runs[n]
		}
		if n == len(c.runs) || last.end-b.pos > placement.MaxValueBytes {
			continue
		}
		next := c.runs[n]
		if next.pos <= last.end || next.from != last.to || b.pos-a.end > placement.MaxValueBytes || next.pos-last.end > placement.MaxValueBytes ||
			b.pos%fileBlock == 0 && next.pos%fileBlock == 0 {
			continue
		}
		for k := i; k < n; k++ {
			gone[int32(k)] = true
		}
		i = n - 1
	}
	if len(gone) == 0 {
		return
	}
	moved := make([]int32, len(c.runs))
	var stay []*run
	for i, r := range c.runs {
		if gone[int32(i)] {
			moved[i] = -1
			r.nested = true
			c.Amid += r.batches
			c.Apart = append(c.Apart, CarvedPiece{run: r})
			continue
		}
		moved[i] = int32(len(stay))
		r.index = len(stay)
		stay = append(stay, r)
	}
	for _, r := range stay {
		if r.before != nil && r.before.nested {
			r.before, r.over = nil, nil
		}
		if r.touches != nil && r.touches.nested {
			r.touches = nil
		}
	}
	c.runs = stay
	c.sigs = slices.DeleteFunc(c.sigs, func(s runSignature) bool { return moved[s.run] < 0 })
	for sig := range lists.Pointers(c.sigs) {
		sig.run = moved[sig.run]
	}
}
