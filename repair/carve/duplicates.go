package carve

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/repair/epochfile"
	"kafsck/segment"
)

// findDuplicates finds runs that share batches: copies, overlapping ends, and forks with a common beginning.
//
//	a   | 0 | 1 | 2 | 3 | 4 |
//	b       | 1 | 2 |                 a copy: what a has
//	c               | 3 | 4 | 5 |     goes on from a, at 5
//	d   | 0 | 1 | 2'| 3'|             other batches at 2 and 3: another log
func (c *imageScan) findDuplicates() error {
	c.sortSigs()
	type pair struct{ a, b int32 }
	shared := map[pair]bool{}
	for i := 0; i < len(c.sigs); {
		j := i + 1
		for j < len(c.sigs) && c.sigs[j].sig == c.sigs[i].sig {
			j++
		}
		group := c.sigs[i:j]
		i = j
		for k := 1; k < len(group); k++ {
			from := 0
			if len(group) > 8 {
				from = k - 1 // comparing each run with the previous one is enough
			}
			for l := from; l < k; l++ {
				if a, b := group[l].run, group[k].run; a != b {
					shared[pair{a, b}] = true
				}
			}
		}
	}
	near := map[int32][]int32{}
	for p := range shared {
		lists.AppendAt(near, p.a, p.b)
		lists.AppendAt(near, p.b, p.a)
	}
	order := slices.Clone(c.runs)
	slices.SortStableFunc(order, func(a, b *run) int { return cmp.Or(cmp.Compare(b.batches, a.batches), cmp.Compare(a.pos, b.pos)) })
	rank := make([]int, len(c.runs))
	for i, r := range order {
		rank[r.index] = i
	}
	for _, b := range order {
		others := near[int32(b.index)]
		lists.SortBy(others, func(i int32) int { return rank[i] })
		for _, i := range others {
			a := c.runs[i]
			if rank[a.index] >= rank[b.index] || a.copyOf != nil || b.copyOf != nil {
				continue
			}
			if err := c.compare(a, b); err != nil {
				return err
			}
		}
	}
	c.keepForksWhole()
	return c.ctx.Err()
}

// keepForksWhole stops treating a run as a copy if an adjacent run conflicts with its original. Forks can share
// batches again later, and so can logs that were cleaned differently.
//
//	a   | 0 | 1 | 2 | 3 |
//	b   | 0 | 1 | 2'| 3 |      3 belongs to both
func (c *imageScan) keepForksWhole() {

	type place struct {
		beside          *run
		from, to, count int64
	}
	kept := map[place]*run{} // so that several copies of a file yield one run
	keep := func(b, beside *run) bool {
		at := place{beside, b.from, b.to, b.batches}
		b.copyOf.repeats -= b.batches
		if k := kept[at]; k != nil && k != b {
			b.copyOf = k
			k.repeats += b.batches
			return false
		}
		c.markConflict(b.copyOf, b)
		b.copyOf, kept[at] = nil, b
		return true
	}
	for _, r := range c.runs {
		t := r.touches
		if t == nil || t.to > r.from || t.isApart() {
			continue
		}
		o := original(t)
		switch {
		case r.copyOf != nil && o != original(r) && c.conflicts[o][original(r)]:
			if keep(r, o) && t.to == r.from && o.to == r.from {
				r.before = o
			}
		case r.copyOf == nil && t.copyOf != nil && c.conflicts[r][o]:
			keep(t, r)
		}
	}
}

func (c *imageScan) sortSigs() {
	slices.SortFunc(c.sigs, func(a, b runSignature) int { return cmp.Or(cmp.Compare(a.sig, b.sig), cmp.Compare(a.run, b.run)) })
}

// markConflict notes that two pieces are of different logs.
func (c *imageScan) markConflict(a, b *run) {
	if c.conflicts == nil {
		c.conflicts = map[*run]map[*run]bool{}
	}
	for _, p := range [][2]*run{{a, b}, {b, a}} {
		if c.conflicts[p[0]] == nil {
			c.conflicts[p[0]] = map[*run]bool{}
		}
		c.conflicts[p[0]][p[1]] = true
	}
}

// compare compares two runs at their common offsets. b has no more batches than a.
func (c *imageScan) compare(a, b *run) error {
	from, to := max(a.from, b.from), min(a.to, b.to)
	if from >= to {
		return nil
	}
	if c.reread > 2*c.Stats.Bytes+64<<20 {
		c.markConflict(a, b) // over the read budget: keeping them apart is safe
		return nil
	}
	x, y := newHeaderCursor(c, a), newHeaderCursor(c, b)
	var same, onlyA, onlyB int64
	x.skip(from)
	y.skip(from)
	for x.ok && y.ok && (x.from < to || y.from < to) {
		switch {
		case x.sig == y.sig:
			same++
			x.next()
			y.next()
		case x.to <= y.from:
			onlyA++
			x.next()
		case y.to <= x.from:
			onlyB++
			y.next()
		default:
			c.markConflict(a, b)
			return cmp.Or(x.err, y.err)
		}
	}
	if err := cmp.Or(x.err, y.err); err != nil {
		return err
	}
	switch {
	case same == 0 || onlyB > 0 && onlyA > 0:
		c.markConflict(a, b)
	case b.from >= a.from && b.to <= a.to && onlyB == 0:
		b.copyOf = a
		a.repeats += b.batches
	case b.from >= a.from && b.to > a.to && onlyB == 0:
		c.joinOverlapping(a, b)
	case b.from < a.from && b.to <= a.to && onlyA == 0 && onlyB == 0:
		c.joinOverlapping(b, a)
	default:
		c.markConflict(a, b)
	}
	return nil
}

// joinOverlapping drops the batches of b that a has too, and links the two.
func (c *imageScan) joinOverlapping(a, b *run) {
	if b.trim > 0 || b.before != nil || a.next != nil {
		c.markConflict(a, b)
		return
	}
	y := newHeaderCursor(c, b)
	var dropped, records int64
	for y.ok && y.from < a.to {
		dropped++
		records += y.records
		y.next()
	}
	if y.err != nil || !y.ok {
		return
	}
	b.trim, b.pos, b.from = a.to, y.pos, y.from
	b.batches -= dropped
	b.records -= records
	a.repeats += dropped
	b.heads = nil
	c.link(a, b, fmt.Sprintf("both have the same %s before offset %d", words.Batches(dropped), y.from))
}

// link makes b the successor of a.
func (c *imageScan) link(a, b *run, why string) {
	a.next, b.prev, b.why = b, a, why
}

// headerCursor rereads the headers of a run, whose CRCs were already checked.
type headerCursor struct {
	c   *imageScan
	buf []byte
	at  int64 // file position of buf
	end int64 // end position of the piece

	item
	ok  bool
	err error
}

const headersRead = 64 << 10

func newHeaderCursor(c *imageScan, r *run) *headerCursor {
	h := &headerCursor{c: c, end: r.end, ok: true}
	h.read(r.pos)
	return h
}

// skip advances to the first batch that ends above an offset.
func (h *headerCursor) skip(offset int64) {
	for h.ok && h.to <= offset {
		h.next()
	}
}

func (h *headerCursor) next() { h.read(h.pos + h.length) }

func (h *headerCursor) read(pos int64) {
	if pos >= h.end {
		h.ok = false
		return
	}
	b := h.bytes(pos, min(batch.HeaderSize, h.end-pos))
	if b == nil {
		return
	}
	x := segment.Carved{Pos: pos, Outer: -1}
	if magic := int8(b[16]); magic < 2 {
		x.Kind = segment.CarvedMessage
		x.Legacy, _ = batch.ParseLegacyHeader(b)
		x.Len = x.Legacy.TotalSize()
		if x.Legacy.Codec() != batch.None && x.Len <= 4<<20 && pos+x.Len <= h.end {
			x.Raw = h.bytes(pos, x.Len)
		}
	} else {
		x.Header, _ = batch.ParseHeader(b)
		x.Len = x.Header.Size()
	}
	if h.err == nil && (x.Len < batch.LogOverhead+batch.LegacyMinSize || pos+x.Len > h.end) {
		h.err = fmt.Errorf("%s: position %d: %w", h.c.opt.File, pos, epochfile.ErrChanging)
	}
	if h.err != nil {
		h.ok = false
		return
	}
	h.item = h.c.itemOf(&x)
}

// bytes returns the n bytes at pos. On failure it returns nil and sets h.err.
func (h *headerCursor) bytes(pos, n int64) []byte {
	if pos < h.at || pos+n > h.at+int64(len(h.buf)) {
		want := min(max(n, headersRead), h.end-pos)
		if int64(cap(h.buf)) < want {
			h.buf = make([]byte, want)
		}
		h.buf = h.buf[:want]
		k, err := h.c.r.ReadAt(h.buf, pos)
		h.c.reread += int64(k)
		if int64(k) < n {
			if err == nil || err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			h.err, h.ok = &segment.ReadError{Path: h.c.opt.File, Op: "read", Pos: pos, Len: n, Err: err}, false
			return nil
		}
		h.buf, h.at = h.buf[:k], pos
	}
	return h.buf[pos-h.at:][:n]
}

// original returns the run that r is a copy of, or r.
func original(r *run) *run {
	for r.copyOf != nil {
		r = r.copyOf
	}
	return r
}
