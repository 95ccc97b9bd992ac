package salvage

import (
	"cmp"
	"iter"
	"math"
	"math/bits"
	"slices"

	"kafsck/internal/lists"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
	"kafsck/replica/placement"
)

// maxConflicts limits how many batches are compared with the line at a time, and how many are remembered to avoid
// counting them twice.
const maxConflicts = 1 << 18

// conflict is an intact batch that others contradict.
type conflict struct {
	block.Block
	zone  int // index of its zone in the copy
	why   *zoneKind
	known bool // the offsets in its header are right
	held  bool // the result has its records
}

// conflictKey identifies a batch across copies.
type conflictKey struct {
	base, span, length int64
	crc                uint32
}

// resolveConflicts finds which contradicted batches the result has after all, and counts the others once each.
//
//	0.log   |--0–9--|--10–19--|--20–29 A--|
//	20.log                    |--20–29 B--|--30–39--|   A is in lost+found; harmless if it is B once more
//
// A batch is also harmless if the result has the same records with another epoch or at their right offset, or if the
// cleaner has compacted it differently or removed it there. Compaction keeps a batch's offsets and epoch, which
// identify it.
func (w *partitionBuilder) resolveConflicts() {
	once := map[conflictKey]struct{}{}
	for _, x := range w.sources {
		w.resolveConflictsOf(x, once)
	}
}

func (w *partitionBuilder) resolveConflictsOf(x *source, once map[conflictKey]struct{}) {
	var rest, zones []zone
	for _, z := range x.zones {
		if z.why == zoneOffset || z.why.counts == asContradicted {
			zones = append(zones, z)
		} else {
			rest = append(rest, z)
		}
	}
	if len(zones) == 0 {
		return
	}
	parts := make([][]zone, len(zones)) // each zone, split by the outcome of the comparison
	mixed := make([]bool, len(zones))
	var list []*conflict
	settle := func() {
		w.matchConflicts(list)
		for _, c := range list {
			z := &zones[c.zone]
			one := zone{Extent: placement.ExtentOf(&c.Block), from: 0, to: -1, epoch: -1, why: c.why, blocks: 1, records: placement.Records(&c.Block)}
			key := conflictKey{-1, c.WrittenSpan(), c.Length, c.CRC}
			if c.known {
				one.from, one.to, one.epoch, key.base = c.Base, c.Next(), c.Epoch, c.Base
			}
			p := parts[c.zone]
			mixed[c.zone] = mixed[c.zone] || len(p) > 0 && p[0].why != c.why
			parts[c.zone] = appendZone(p, one)
			if c.why.counts != asContradicted {
				continue
			}
			if _, again := once[key]; again {
				continue
			}
			if len(once) < maxConflicts {
				once[key] = struct{}{}
			}
			if !c.known {
				one.from, one.to = z.from, z.to
			}
			w.Contradicted = addContradicted(w.Contradicted, &one)
		}
		list = list[:0]
	}
	for b := range x.batchesIn(zones) {
		i, _ := placement.Search(zones, placement.PlaceOf(&b))
		c := &conflict{Block: b, zone: i, why: zones[i].why}
		x.Narrow(&c.Block)
		c.known = c.why != zoneOffset
		if list = append(list, c); len(list) == maxConflicts {
			settle()
		}
	}
	settle()
	x.zones = rest
	for i := range zones {
		switch {
		case len(parts[i]) == 0: // the batch has disappeared since the last pass
			w.Check(epochfile.ErrChanging)
		case mixed[i]:
			x.zones = append(x.zones, parts[i]...)
		default:
			zones[i].why = parts[i][0].why
			x.zones = append(x.zones, zones[i])
		}
	}
	sortZones(x.zones)
}

// matchConflicts compares batches with the line.
func (w *partitionBuilder) matchConflicts(list []*conflict) {
	if len(list) == 0 {
		return
	}
	byContent := slices.Clone(list)
	slices.SortFunc(byContent, func(a, b *conflict) int {
		return cmp.Or(cmp.Compare(a.CRC, b.CRC), cmp.Compare(a.Length, b.Length))
	})
	ahead := slices.Clone(list)
	lists.SortStableBy(ahead, func(a *conflict) int64 { return a.Base })
	cleaned := func(c *conflict, l *block.Block) {
		b := &c.Block
		if !w.compacted || c.why != zoneDuplicate && c.why != zoneShadow {
			return
		}
		switch {
		case l != nil && l.Base < b.Next():
			if l.Legacy && b.Legacy || l.Base == b.Base && l.Last == b.Last && l.Epoch == b.Epoch {
				c.why = zoneCleaned
			}
		case !w.isMissing(b):
			c.why = zoneCleaned
		}
	}
	line := w.walkLine()
	defer line.stop()
	for ; line.ok; line.advance() {
		l := &line.block
		i, _ := slices.BinarySearchFunc(byContent, l, func(c *conflict, l *block.Block) int {
			return cmp.Or(cmp.Compare(c.CRC, l.CRC), cmp.Compare(c.Length, l.Length))
		})
		for ; i < len(byContent) && byContent[i].CRC == l.CRC && byContent[i].Length == l.Length; i++ {
			byContent[i].matchContent(l)
		}
		for len(ahead) > 0 && ahead[0].Base < l.Next() {
			cleaned(ahead[0], l)
			ahead = ahead[1:]
		}
	}
	for _, c := range ahead {
		cleaned(c, nil)
	}
	for _, c := range list {
		if c.why == zoneOffset && !c.held {
			c.why = zoneRefuted
		}
	}
}

// matchContent handles a batch of the line with the same CRC and length as the conflicting one. At another offset it
// may be a second batch that a producer sent with the same records. It counts as the same batch only if it has a
// producer id, if the offset of c is known to be wrong, or if the two offsets differ in one bit.
func (c *conflict) matchContent(l *block.Block) {
	b := &c.Block
	switch {
	case b.Magic != l.Magic || !b.Legacy && l.Last-l.Base+1 != b.WrittenSpan():
	case c.why == zoneOffset:
		c.held = true
	case l.Last == b.Last || c.why == zoneWide && l.Base == b.Base:
		if c.why = zoneSame; l.WrittenEpoch != b.WrittenEpoch {
			c.why = zoneEpoch
		}
	case (b.ProducerID >= 0 || bits.OnesCount64(uint64(b.WrittenBase^l.WrittenBase)) == 1) && c.why != zoneSame && c.why != zoneEpoch:
		c.why, c.held = zoneOffset, true
	}
}

// countDistinct counts the distinct batches in the zones that add to one tally. It merges the copies in constant
// memory.
//
//	broker 1   |100|110|120|
//	broker 2       |110|120|       3 batches
func (w *partitionBuilder) countDistinct(counts tally) (sum *plan.Apart) {
	var heads []*replica.Cursor
	for _, x := range w.sources {
		zones := lists.Without(x.zones, func(z zone) bool { return z.why.counts != counts })
		for _, z := range zones {
			sum = addApart(sum, &zone{from: z.from, to: z.to})
		}
		if len(zones) > 0 {
			c := logread.Cursor(x.batchesIn(zones))
			defer c.Stop()
			heads = append(heads, c)
		}
	}
	for {
		if heads = slices.DeleteFunc(heads, func(c *replica.Cursor) bool { return !c.OK }); len(heads) == 0 {
			return sum
		}
		least := slices.MinFunc(heads, func(a, b *replica.Cursor) int { return compareBatches(&a.Block, &b.Block) }).Block
		sum.Batches++
		sum.Records += placement.Records(&least)
		for _, c := range heads {
			if compareBatches(&c.Block, &least) == 0 {
				c.Advance()
			}
		}
	}
}

// compareBatches orders batches by offset, then by content.
func compareBatches(a, b *block.Block) int {
	return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(a.Last, b.Last), cmp.Compare(a.WrittenEpoch, b.WrittenEpoch), cmp.Compare(a.CRC, b.CRC), cmp.Compare(a.Length, b.Length))
}

// batchesIn yields the batches in some of a copy's zones, which must be sorted.
func (x *source) batchesIn(zones []zone) iter.Seq[block.Block] {
	return func(yield func(block.Block) bool) {
		for b := range x.Claimed(math.MinInt64) {
			if _, inside := placement.Search(zones, placement.PlaceOf(&b)); inside && !yield(b) {
				return
			}
		}
	}
}
