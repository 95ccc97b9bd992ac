package salvage

import (
	"bytes"
	"fmt"
	"path"
	"slices"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/replica/placement"
)

// maxKept limits how many pieces of one file go to lost+found. If there are more, the entire file is kept.
const maxKept = 10_000

// maxKeptZeros is how many zeros are kept at the end of damaged bytes, since a batch may end in zeros.
const maxKeptZeros = 64 << 10

// addAction adds the partition's action, including the edits for lost+found.
func (w *partitionBuilder) addAction() {
	for _, x := range w.sources {
		entry := &w.Copies[x.index]
		for i := range x.zones {
			x.zones[i].addTo(entry)
		}
		for i := range x.Segments {
			w.keepRemainder(x, i, entry)
		}
		for _, s := range x.same {
			entry.SameBytes += s.Length
		}
	}
	for r := range lists.Pointers(w.line) {
		entry := &w.Copies[r.src.index]
		entry.Taken += r.blocks
		entry.TakenBytes += r.Length
	}
	w.Other, w.Unproven = w.countDistinct(asDiverged), w.countDistinct(asUnproven)
	w.keepMisnamed()
	if len(w.edits) == 0 {
		return
	}
	r := w.into
	if r == nil && len(w.outputs) > 0 { // an action needs a root, even if it only keeps bytes
		r = w.outputs[0]
	} else if r == nil {
		r = w.rootFor(w.p, w.sources[0])
	}
	a := plan.Action{Kind: plan.SalvageLog, Root: r.Index, Partition: w.p.Name, Dir: w.p.Name, Does: w.describe(), Why: w.Why, Edits: w.edits}
	assemble.AddAction(w.Plan, a)
}

func (w *partitionBuilder) describe() string {
	o := &w.result
	if w.Root < 0 {
		return "nothing can be salvaged; its bytes go to lost+found"
	}
	if len(w.line) == 0 {
		return fmt.Sprintf("an empty log that continues at offset %d", o.end)
	}
	var from words.Phrases
	for c := range lists.Pointers(w.Copies) {
		if c.Taken > 0 {
			from.Addf("%s of broker %s", words.Batches(c.Taken), c.Broker)
		}
	}
	s := fmt.Sprintf("offsets %d–%d from %s", o.start, o.end-1, words.Few(from, 3))
	if n := len(w.Gaps); n > 0 {
		s += "; " + words.Quantity(n, "gap")
	}
	return s
}

// remainder returns all parts of a segment that the result lacks. Bytes outside any batch count as damaged.
//
//	segment     |- same -|-- damaged --|- diverged -|- same -|~~~~~|
//	remainder             <-----------> <---------->          <--->
func (x *source) remainder(seg int) (parts []zone) {
	var known []zone // zones without a kind are in the result
	for i, _ := placement.Search(x.same, placement.Place{Segment: seg}); i < len(x.same) && x.same[i].Segment == seg; i++ {
		known = append(known, zone{Extent: x.same[i]})
	}
	for i, _ := placement.Search(x.zones, placement.Place{Segment: seg}); i < len(x.zones) && x.zones[i].Segment == seg; i++ {
		known = append(known, x.zones[i])
	}
	sortZones(known)
	at, end := placement.Place{Segment: seg}, placement.Place{Segment: seg, Position: x.Segments[seg].Log.Size}
	// damagedBefore returns the last part if it is damaged and ends where the next one begins, or else nil.
	damagedBefore := func() *zone {
		if newest := lists.LastOrNil(parts); newest != nil && newest.why == zoneDamaged && newest.End() == at {
			return newest
		}
		return nil
	}
	for _, z := range append(known, zone{Extent: placement.Extent{Place: end}}) {
		if length := z.Position - at.Position; length > 0 {
			if last := damagedBefore(); last != nil {
				last.Length += length
			} else {
				parts = append(parts, zone{Extent: placement.Extent{Place: at, Length: length}, to: -1, epoch: -1, why: zoneDamaged})
			}
			at = z.Place
		}
		z.Extent = placement.Extent{Place: at, Length: z.End().Position - at.Position}
		switch last := damagedBefore(); {
		case z.Length <= 0:
			continue
		case z.why == zoneDamaged && last != nil && last.from > last.to: // merge the two zones, using the offsets of z
			z.Place, z.Length = last.Place, last.Length+z.Length
			*last = z
		case z.why != nil:
			parts = append(parts, z)
		}
		at = z.End()
	}
	return parts
}

// keepRemainder sends the remainder of a segment to lost+found, except for trailing zeros.
func (w *partitionBuilder) keepRemainder(x *source, seg int, entry *plan.SalvagedOf) {
	f := x.Segments[seg].Log
	name := assemble.FilePath(x.Partition, f.Name)
	parts := x.remainder(seg)
	for z := range lists.Pointers(parts) {
		if z.why == zoneDamaged {
			z.Length = w.trimZeros(x, seg, z.Position, z.Length)
		}
	}
	if parts = slices.DeleteFunc(parts, func(z zone) bool { return z.Length <= 0 }); len(parts) > maxKept {
		w.keepBytes(x.t, name, 0, f.Size, f.Size, &plan.Kept{Why: fmt.Sprintf("%d parts of this file are not in the result, so the entire file is kept", len(parts))})
		entry.KeptBytes += f.Size
		return
	}
	for _, z := range parts {
		k := &plan.Kept{Why: z.why.reason}
		if z.from < z.to {
			k.From, k.To, k.Epoch = &z.from, &z.to, epochOrNil(z.epoch)
		}
		for _, e := range x.Stored(z.Extent) {
			w.keepBytes(x.t, name, e.Position, e.Length, f.Size, k)
		}
		entry.KeptBytes += z.Length
	}
}

// keepBytes adds the edit that keeps bytes of an input.
func (w *partitionBuilder) keepBytes(t *assemble.Target, name string, position, length, size int64, k *plan.Kept) {
	x := plan.Piece{Root: t.Index, File: name, Position: position, Length: length}
	w.edits = append(w.edits, plan.Edit{Op: plan.Keep, File: plan.KeptAs(&t.Spec, x, size), Pieces: []plan.Piece{x}, Kept: k})
	t.Inputs[name] = true
}

// trimZeros returns the length of damaged bytes without excess trailing zeros, or 0 if all are zero.
func (w *partitionBuilder) trimZeros(x *source, seg int, position, length int64) int64 {
	const chunk = 1 << 20
	var buf []byte
	for end := length; end > 0; {
		n := min(end, chunk)
		b, err := x.ReadRaw(seg, position+end-n, n, buf)
		if !w.Check(err) {
			return 0
		}
		buf = b
		if data := bytes.TrimRight(b, "\x00"); len(data) > 0 {
			return min(length, end-n+int64(len(data))+maxKeptZeros)
		}
		end -= n
	}
	return 0
}

// keepMisnamed keeps .log files whose names are not offsets.
func (w *partitionBuilder) keepMisnamed() {
	done := map[*logdir.Partition]bool{}
	for _, x := range w.sources {
		p := x.Partition
		if done[p] {
			continue
		}
		done[p] = true
		for _, f := range p.Unknown {
			if f.Kind != logdir.KindBadSegmentName || !f.Mode.IsRegular() || f.Err != nil || f.Size <= 0 || path.Ext(f.Name) != ".log" {
				continue
			}
			w.keepBytes(x.t, assemble.FilePath(p, f.Name), 0, f.Size, f.Size, &plan.Kept{Why: "its name is not an offset; kafsck salvage --scan can search it for batches"})
			w.note("%s is not a segment name, so the file is in lost+found; kafsck salvage --scan can search it for batches", f.Name)
		}
	}
}
