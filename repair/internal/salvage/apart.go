package salvage

import (
	"cmp"
	"iter"
	"math"
	"slices"

	"kafsck/internal/logread"
	"kafsck/internal/placement"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// distinct merges the batches that the copies have in zones of some kind: nothing is held but one batch
// of each.
//
//	broker 1   |100|110|120|
//	broker 2       |110|120|       3 batches
func (w *salvaging) distinct(kinds ...zoneWhy) (sum *plan.Apart) {
	var heads []*replica.Cursor
	for _, x := range w.sources {
		zones := slices.DeleteFunc(slices.Clone(x.zones), func(z zone) bool { return !slices.Contains(kinds, z.why) })
		for _, z := range zones {
			sum = addApart(sum, &zone{from: z.from, to: z.to})
		}
		if len(zones) > 0 {
			c := logread.Cursor(x.within(zones))
			defer c.Stop()
			heads = append(heads, c)
		}
	}
	for {
		if heads = slices.DeleteFunc(heads, func(c *replica.Cursor) bool { return !c.OK }); len(heads) == 0 {
			return sum
		}
		least := slices.MinFunc(heads, func(a, b *replica.Cursor) int { return inOrder(&a.Block, &b.Block) }).Block
		sum.Batches++
		sum.Records += placement.Records(&least)
		for _, c := range heads {
			if inOrder(&c.Block, &least) == 0 {
				c.Advance()
			}
		}
	}
}

// inOrder orders batches by offset, and tells different ones apart.
func inOrder(a, b *replica.Block) int {
	return cmp.Or(cmp.Compare(a.Base, b.Base), cmp.Compare(a.Last, b.Last), cmp.Compare(a.WrittenEpoch, b.WrittenEpoch), cmp.Compare(a.CRC, b.CRC), cmp.Compare(a.Length, b.Length))
}

// within yields the batches in some of a copy's zones, which must be sorted.
func (x *source) within(zones []zone) iter.Seq[replica.Block] {
	return func(yield func(replica.Block) bool) {
		for b := range x.log.Claimed(math.MinInt64) {
			if _, inside := placement.Search(zones, placement.PlaceOf(&b)); inside && !yield(b) {
				return
			}
		}
	}
}
