package salvage

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"path"
	"slices"

	"kafsck/internal/base/words"
	"kafsck/internal/logs/placement"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// maxKept bounds the pieces kept of one file. Beyond that the whole file is kept.
const maxKept = 10_000

// maxKeptZeros is how many zeros at the end of damaged bytes are kept: a batch may end in some.
const maxKeptZeros = 64 << 10

// listGaps reports each hole and a missing tail, with what each copy has there.
func (w *partitionBuilder) listGaps() {
	o := &w.result
	list := slices.Clone(o.holes)
	if len(w.line) > 0 {
		first := w.line[0]
		if first.from > o.start {
			list = slices.Insert(list, 0, outHole{o.start, first.from, -1, first.epoch})
		}
	}
	for _, x := range w.sources {
		if x.rank > 1 {
			continue
		}
		for i := range x.zones {
			switch z := &x.zones[i]; {
			case x != w.ref || z.from < o.end || z.from >= z.to:
			case z.why.damaged():
				w.noteFormerEnd(z.to, "damaged bytes of "+x.name())
			case z.why == zoneUnconfirmed:
				w.noteFormerEnd(z.to, "a batch of "+x.name()+" with an unconfirmed offset")
			}
		}
	}
	for _, e := range w.target.Later {
		w.noteFormerEnd(e.StartOffset, fmt.Sprintf("the epoch file of %s (epoch %d starts there)", w.ref.name(), e.Epoch))
	}
	if p := w.ref.log.RecoveryPoint; p != nil {
		w.noteFormerEnd(*p, "the recovery point of "+w.ref.name())
	}
	tail := -1
	if w.formerEnd > o.end {
		g := outHole{o.end, w.formerEnd, -1, -1}
		if n := len(w.line); n > 0 {
			g.before = w.line[n-1].epoch
		}
		tail = len(list)
		list = append(list, g)
		w.note("the log once reached offset %d, according to %s", w.formerEnd-1, w.formerEndSource)
	} else if w.torn && len(w.line) > 0 {
		w.note("unreadable bytes follow the last batch of %s; it is unknown whether they contained records", w.ref.name())
	}
	has := make([]func(outHole) plan.GapHas, len(w.report.Copies))
	for _, x := range w.sources {
		has[x.index] = x.gapContents()
	}
	last := int64(math.MinInt64)
	answers := make([]plan.GapHas, len(has))
	for i, h := range list {
		if h.to <= o.start {
			continue // below the log start
		}
		h.from = max(h.from, o.start)
		cleaned := false
		for k, ask := range has {
			if answers[k] = plan.HasUnread; ask != nil {
				answers[k] = ask(h)
			}
			// A copy that is sound around the hole and has nothing in it shows that it was cleaned.
			cleaned = cleaned || w.compacted && i != tail && answers[k] == plan.HasNothing && w.report.Copies[k].State == string(replica.Live) && w.report.Copies[k].From < w.report.Copies[k].To
		}
		if cleaned {
			w.report.Cleaned++
			continue
		}
		last = h.to
		g := plan.Gap{From: h.from, To: h.to, Before: epochOrNil(h.before), After: epochOrNil(h.after), Why: plan.GapMissing, Has: slices.Clone(answers)}
		switch {
		case slices.Contains(g.Has, plan.HasUnproven):
			g.Why = plan.GapUnproven
		case i == tail:
			g.Why = plan.GapTail
		case slices.Contains(g.Has, plan.HasDamage):
			g.Why = plan.GapDamaged
		}
		w.report.Gaps = append(w.report.Gaps, g)
	}
	for _, t := range o.open {
		t.Gap = t.From < last
		w.report.Open = append(w.report.Open, t)
	}
	slices.SortFunc(w.report.Open, func(a, b plan.OpenTxn) int { return cmp.Compare(a.From, b.From) })
	w.report.OpenCount, w.report.Ended = len(w.report.Open), o.ended
	w.report.Open = w.report.Open[:min(len(w.report.Open), maxListedTxns)]
}

// damaged reports whether a zone counts as damage.
func (w zoneKind) damaged() bool {
	return w == zoneDamaged || w == zoneOffset || w == zoneRefuted || w == zoneWide || w == zoneImpossible
}

// gapContents returns a function that says what the copy has in a hole. Holes must be passed in ascending order.
func (x *source) gapContents() func(outHole) plan.GapHas {
	zones := slices.DeleteFunc(slices.Clone(x.zones), func(z zone) bool { return z.from >= z.to })
	slices.SortFunc(zones, func(a, b zone) int { return cmp.Compare(a.from, b.from) })
	at := 0
	return func(h outHole) plan.GapHas {
		for at < len(zones) && zones[at].to <= h.from {
			at++
		}
		var found [3]bool
		for i := at; i < len(zones) && zones[i].from < h.to; i++ {
			switch z := &zones[i]; {
			case z.to <= h.from:
			case z.why == zoneUnproven || z.why == zoneUnconfirmed:
				found[0] = true
			case z.why == zoneOther || z.why == zoneShadow || z.why == zoneDuplicate:
				found[1] = true
			case z.why.damaged():
				found[2] = true
			}
		}
		switch {
		case found[0]:
			return plan.HasUnproven
		case found[1]:
			return plan.HasOther
		case found[2], x.lostBatchIn(h.from, h.to):
			return plan.HasDamage
		case x.log.Usable.From >= x.log.Usable.To:
			return plan.HasNothing
		case h.to <= x.log.Usable.From && h.from < x.log.Segments[0].BaseOffset:
			return plan.HasNotYet
		case h.from >= x.log.Usable.To:
			return plan.HasEnded
		}
		return plan.HasNothing
	}
}

// zoneReasons are the explanations in lost+found.
var zoneReasons = map[zoneKind]string{
	zoneDamaged:     "damaged: these bytes cannot be verified",
	zoneSame:        "duplicate: the result already has this batch",
	zoneDuplicate:   "the result uses another batch of the same copy for these offsets",
	zoneShadow:      "a later segment of the same copy has these offsets, and a broker would read that segment",
	zoneOther:       "diverged: this copy conflicts with the result at or before these offsets",
	zoneUnproven:    "unproven: nothing shows that these batches belong to the same log as the result",
	zoneCleaned:     "the result has a differently compacted version of these offsets",
	zoneDeleted:     "below the log start: these records were deleted on purpose",
	zoneImpossible:  "damaged: the checksum is valid, but the offsets in the header are impossible",
	zoneWide:        "intact, but its header claims offsets that belong to later batches",
	zoneOffset:      "intact, but its offset conflicts with adjacent batches or other copies; the result has the same records at another offset",
	zoneRefuted:     "intact, but its offset conflicts with adjacent batches or other copies (the CRC does not cover the offset)",
	zoneUnconfirmed: "intact, but surrounded by damaged bytes, so its offset may be wrong or it may be part of a record's value",
	zoneEpoch:       "the result has the same records with another leader epoch in the batch header",
}

// addAction adds the partition's action, including the edits for lost+found.
func (w *partitionBuilder) addAction() {
	for _, x := range w.sources {
		entry := &w.report.Copies[x.index]
		for i := range x.zones {
			switch z := &x.zones[i]; z.why {
			case zoneDamaged, zoneOffset, zoneImpossible:
				entry.Damaged += z.blocks
			case zoneSame:
				entry.Doubles += z.blocks
			case zoneShadow, zoneDuplicate, zoneWide, zoneRefuted:
				entry.Contradicted = addContradicted(entry.Contradicted, z)
			case zoneOther:
				entry.Other = addApart(entry.Other, z)
			case zoneUnproven, zoneUnconfirmed:
				entry.Unproven = addApart(entry.Unproven, z)
			}
		}
		for i := range x.log.Segments {
			w.keepRemainder(x, i, entry)
		}
		for _, s := range x.same {
			entry.SameBytes += s.Length
		}
	}
	for i := range w.line {
		r := &w.line[i]
		entry := &w.report.Copies[r.src.index]
		entry.Taken += r.blocks
		entry.TakenBytes += r.Length
	}
	w.report.Other, w.report.Unproven = w.countDistinct(zoneOther), w.countDistinct(zoneUnproven, zoneUnconfirmed)
	w.keepMisnamed()
	if len(w.edits) == 0 {
		return
	}
	r := w.into
	if r == nil { // nothing to write, only bytes to keep
		r = w.anyRoot()
	}
	a := plan.Action{Kind: plan.SalvageLog, Root: r.Index, Partition: w.p.Name, Dir: w.p.Name, Does: w.describe(), Why: w.report.Why, Undo: "the inputs are unchanged", Edits: w.edits}
	assemble.AddAction(w.Plan, a)
}

// anyRoot is a root for an action that only keeps bytes.
func (w *partitionBuilder) anyRoot() *newRoot {
	if len(w.outputs) > 0 {
		return w.outputs[0]
	}
	return w.rootFor(w.p, w.sources[0])
}

func (w *partitionBuilder) describe() string {
	o := &w.result
	if w.report.Root < 0 {
		return "nothing can be salvaged; its bytes go to lost+found"
	}
	if len(w.line) == 0 {
		return fmt.Sprintf("an empty log that continues at offset %d", o.end)
	}
	var from []string
	for i := range w.report.Copies {
		if c := &w.report.Copies[i]; c.Taken > 0 {
			from = append(from, fmt.Sprintf("%s of broker %s", words.Count(c.Taken, "batch", "batches"), c.Broker))
		}
	}
	s := fmt.Sprintf("offsets %d–%d from %s", o.start, o.end-1, words.Few(from, 3))
	if n := len(w.report.Gaps); n > 0 {
		s += fmt.Sprintf("; %s", words.Count(n, "gap", "gaps"))
	}
	return s
}

// keepRemainder keeps the bytes of a segment that the result lacks.
//
//	segment   |- same -|-- damaged --|- other line -|- same -|00000|
//	kept                <----------->|<------------>          zeros are not
func (w *partitionBuilder) keepRemainder(x *source, seg int, entry *plan.SalvagedOf) {
	f := x.log.Segments[seg].Log
	name := assemble.FilePath(x.log.Partition, f.Name)
	var parts []zone
	at := int64(0)
	addDamaged := func(from, to int64) {
		if from >= to {
			return
		}
		if k := len(parts) - 1; k >= 0 && parts[k].why == zoneDamaged && parts[k].Position+parts[k].Length == from {
			parts[k].Length += to - from
			return
		}
		parts = append(parts, zone{Extent: placement.Extent{Place: placement.Place{Segment: seg, Position: from}, Length: to - from}, from: 0, to: -1, epoch: -1, why: zoneDamaged})
	}
	si, _ := placement.Search(x.same, placement.Place{Segment: seg})
	zi, _ := placement.Search(x.zones, placement.Place{Segment: seg})
	for at < f.Size {
		var nextSame, nextZone int64 = math.MaxInt64, math.MaxInt64
		if si < len(x.same) && x.same[si].Segment == seg {
			nextSame = x.same[si].Position
		}
		if zi < len(x.zones) && x.zones[zi].Segment == seg {
			nextZone = x.zones[zi].Position
		}
		switch {
		case nextSame <= nextZone && nextSame < math.MaxInt64:
			addDamaged(at, nextSame)
			at = max(at, nextSame+x.same[si].Length)
			si++
		case nextZone < math.MaxInt64:
			addDamaged(at, nextZone)
			z := x.zones[zi]
			if end := z.Position + z.Length; end > at {
				z.Length, z.Position = end-max(z.Position, at), max(z.Position, at)
				if k := len(parts) - 1; k >= 0 && z.why == zoneDamaged && parts[k].why == zoneDamaged && parts[k].Position+parts[k].Length == z.Position && parts[k].from > parts[k].to {
					z.Length, z.Position = z.Length+parts[k].Length, parts[k].Position
					parts = parts[:k]
				}
				parts = append(parts, z)
				at = end
			}
			zi++
		default:
			addDamaged(at, f.Size)
			at = f.Size
		}
	}
	for i := range parts {
		if z := &parts[i]; z.why == zoneDamaged {
			z.Length = w.trimZeros(x, seg, z.Position, z.Length)
		}
	}
	if parts = slices.DeleteFunc(parts, func(z zone) bool { return z.Length <= 0 }); len(parts) > maxKept {
		w.keepBytes(x.t, name, 0, f.Size, f.Size, &plan.Kept{Why: fmt.Sprintf("%d parts of this file are not in the result, so the entire file is kept", len(parts))})
		entry.KeptBytes += f.Size
		return
	}
	for _, z := range parts {
		k := &plan.Kept{Why: zoneReasons[z.why]}
		if z.from < z.to {
			k.From, k.To, k.Epoch = &z.from, &z.to, epochOrNil(z.epoch)
		}
		for _, e := range x.log.Stored(z.Extent) {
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
		b, err := x.log.ReadRaw(seg, position+end-n, n, buf)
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
		p := x.log.Partition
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

func addApart(a *plan.Apart, z *zone) *plan.Apart {
	if a == nil {
		a = &plan.Apart{From: z.from, To: z.to}
	}
	a.Batches += z.blocks
	a.Records += z.records
	a.From, a.To = min(a.From, z.from), max(a.To, z.to)
	return a
}
