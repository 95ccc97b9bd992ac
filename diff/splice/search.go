package splice

import (
	"slices"

	"kafsck/replica"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

// Fill returns a patch for the hole that has the Enclosed proof. It uses the first donor that can
// fill the hole alone, and otherwise combines several donors. h.Next must not be nil.
func (t *Target) Fill(h *Hole, donors ...*replica.Log) Patch {
	for _, d := range donors {
		if p, _ := t.enclosed(h, !t.Compacted && !d.Sparse, d); p.Batches > 0 {
			return p
		}
	}
	if len(donors) < 2 || len(h.Undecodable) > 0 || t.Log.Sparse {
		return Patch{}
	}
	p, _ := t.enclosed(h, true, donors...)
	return p
}

// Sources returns the donors that can each fill a hole of an uncompacted log alone. If there are
// none, it returns the donors that can fill it together.
func (t *Target) Sources(h *Hole, donors ...*replica.Log) (out []*replica.Log) {
	for _, d := range donors {
		if _, ok := t.enclosed(h, true, d); ok {
			out = append(out, d)
		}
	}
	if out == nil {
		for _, r := range t.Fill(h, donors...).Runs {
			out = append(out, r.Donor)
		}
	}
	return out
}

// enclosed collects the donors' batches between the two batches that surround a hole. Each
// undecodable batch in the hole needs a readable counterpart with the same offsets and epoch.
func (t *Target) enclosed(h *Hole, dense bool, donors ...*replica.Log) (p Patch, ok bool) {
	var bad map[placement.Place]bool
	wanted := len(h.Undecodable)
	if wanted > 0 {
		if bad = Undecodable(donors[0]); bad == nil || donors[0].Anomalies.Counts[anomaly.DecompressionLimit] > 0 {
			return p, false // not all of the donor's records were checked
		}
	}
	crossed := t.cross(h, dense, donors, func(b *block.Block, donor *replica.Log) bool {
		if slices.ContainsFunc(h.Undecodable, func(u block.Block) bool { return u.Base == b.Base && u.Last == b.Last && u.Epoch == b.Epoch }) {
			wanted--
		}
		o := h.offer(&p, b)
		o.SameBefore, o.SameAfter = true, true // cross fails if this is not true
		sameFormat := b.Legacy == h.Next.Legacy || h.Prev != nil && b.Legacy == h.Prev.Legacy
		return sameFormat && !bad[placement.PlaceOf(b)] && t.Prove(o)&Enclosed != 0 && t.extend(&p, b, donor)
	})
	if !crossed || wanted != 0 {
		return Patch{}, false
	}
	return p, true
}

// Marker returns the transaction marker at h.From from a donor that has the same batches on both
// sides of the hole. The donor's other batches in the hole are not taken, because compaction
// removed them from the target.
func (t *Target) Marker(h *Hole, donors ...*replica.Log) Patch {
	for i := range donors {
		var p Patch
		crossed := t.cross(h, false, donors[i:i+1], func(b *block.Block, donor *replica.Log) bool {
			if b.Control() && b.Base == h.From && b.Last == h.From {
				t.extend(&p, b, donor)
			}
			return b.Epoch >= h.Prev.Epoch && b.Epoch <= h.Next.Epoch
		})
		if crossed && p.Batches > 0 {
			return p
		}
	}
	return Patch{}
}

// cross passes the donors' batches between h.Prev and h.Next to accept. It reports whether they
// connect the two and all were accepted. If dense is true, no offset may be skipped. One donor can
// take over from another at a batch that both have. The search fails if two donors offer different
// batches.
//
//	target    | 0–9 | damaged ~~~~~~~~~~~~~~~~~~~ | 40–49 |
//	donor 1   | 0–9 | 10–19 | 20–29 | damaged     | 40–49 |
//	donor 2   | ~~~ damaged | 20–29 | 30–39       | 40–49 |
func (t *Target) cross(h *Hole, dense bool, donors []*replica.Log, accept func(*block.Block, *replica.Log) bool) bool {
	last, from, at := h.Prev, h.From, h.From
	if last != nil {
		from, at = last.Base, last.Next()
	}
	cursors := make([]*replica.Cursor, len(donors))
	for i, d := range donors {
		cursors[i] = logread.Cursor(t.Blocks(d, from, h.Next.Base+1))
		defer cursors[i].Stop()
	}
	for {
		var pick *Run
		anyStart := last == nil && len(donors) == 1 // the donor's log may begin elsewhere
		for i, c := range cursors {
			switch b := successor(c, last, at); {
			case b == nil || !anyStart && (b.Base < at || dense && b.Base > at):
			case b.Same(h.Next):
				return true
			case pick == nil:
				pick = &Run{*b, donors[i]}
			case at < h.Next.Base && !b.Same(&pick.Block):
				return false
			}
		}
		if pick == nil || pick.Next() > h.Next.Base || !accept(&pick.Block, pick.Donor) {
			return false
		}
		last, at = &pick.Block, pick.Next()
	}
}

// successor advances the cursor to offset and returns the batch there, if that batch is flawless
// and directly follows the donor's own copy of last. A batch that follows junk is refused, because
// it could be the value of a destroyed record.
func successor(c *replica.Cursor, last *block.Block, offset int64) *block.Block {
	shared, end := last == nil, placement.Place{Segment: -1}
	for ; c.OK && c.Block.Last < offset; c.Advance() {
		if !shared && c.Block.Same(last) {
			shared, end = true, placement.ExtentOf(&c.Block).End()
		}
	}
	if b := &c.Block; shared && c.OK && b.Flaws == 0 && (b.Segment != end.Segment || b.Position == end.Position) {
		return b
	}
	return nil
}

// Within returns a donor's batches inside a hole, if all of them are flawless and have one of the
// accepted proofs. The donor need not have the same batches around the hole. If the hole is
// Described, only the batches that match its damaged headers are taken.
func (t *Target) Within(h *Hole, donor *replica.Log, accepted Proof) (p Patch) {
	described := h.Described()
	for b := range t.Blocks(donor, h.From, h.To) {
		if described && !slices.ContainsFunc(h.Headers, func(d block.Block) bool { return b.Base <= d.Base && d.Base <= b.Last }) {
			continue
		}
		o := h.offer(&p, &b)
		if !o.Twin && nextStepsBack(donor, &b, h.From) {
			continue
		}
		o.HasNextEpoch = donor.Epochs().Has(o.Hole.After)
		laterLeader := !o.Twin && slices.ContainsFunc(h.Headers, func(d block.Block) bool {
			return d.Base == b.Base && d.WrittenEpoch > b.Epoch && d.WrittenEpoch <= o.Hole.After
		})
		insideHole := h.From <= b.Base && b.Next() <= h.To
		if b.Flaws != 0 || !insideHole || laterLeader || t.Prove(o)&accepted == 0 || !t.extend(&p, &b, donor) {
			return Patch{}
		}
	}
	return p
}

// nextStepsBack reports whether the donor's batch after b steps back to an offset below from, the start
// of the hole. That puts b's own offset in doubt.
func nextStepsBack(donor *replica.Log, b *block.Block, from int64) bool {
	return !donor.Ascending && donor.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.Backwards && a.From < from && a.Segment == b.Segment && a.Position == b.Position+b.Length
	})
}
