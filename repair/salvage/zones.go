package salvage

import (
	"cmp"
	"math"
	"slices"

	"kafsck/repair/plan"
	"kafsck/replica/block"
	"kafsck/replica/placement"
)

// zone is a run of a copy's bytes that the result lacks.
type zone struct {
	placement.Extent
	from, to int64 // the offsets [from, to); from > to if they are unknown
	epoch    int32 // -1 if there are several, or it is unknown
	why      *zoneKind
	blocks   int64
	records  int64 // according to the batch headers
}

// zoneKind is a reason for leaving bytes out of the result.
type zoneKind struct {
	counts tally
	inGap  plan.GapHas // what a gap reports if a copy has such bytes there; empty if they do not matter
	reason string      // for the manifest in lost+found
}

// tally names the counter of plan.SalvagedOf that a zone adds to.
type tally uint8

const (
	asHarmless tally = iota
	asDamaged
	asDouble
	asContradicted
	asDiverged
	asUnproven
)

var (
	zoneDamaged     = &zoneKind{asDamaged, plan.HasDamage, "damaged: these bytes cannot be verified"}
	zoneImpossible  = &zoneKind{asDamaged, plan.HasDamage, "damaged: the checksum is valid, but the offsets in the header are impossible"}
	zoneOffset      = &zoneKind{asDamaged, plan.HasDamage, "intact, but its offset conflicts with adjacent batches or other copies; the result has the same records at another offset"}
	zoneRefuted     = &zoneKind{asContradicted, plan.HasDamage, "intact, but its offset conflicts with adjacent batches or other copies (the CRC does not cover the offset)"}
	zoneWide        = &zoneKind{asContradicted, plan.HasDamage, "intact, but its header claims offsets that belong to later batches"}
	zoneDuplicate   = &zoneKind{asContradicted, plan.HasOther, "the result uses another batch of the same copy for these offsets"}
	zoneShadow      = &zoneKind{asContradicted, plan.HasOther, "a later segment of the same copy has these offsets, and a broker would read that segment"}
	zoneOther       = &zoneKind{asDiverged, plan.HasOther, "diverged: this copy conflicts with the result at or before these offsets"}
	zoneUnproven    = &zoneKind{asUnproven, plan.HasUnproven, "unproven: nothing shows that these batches belong to the same log as the result"}
	zoneUnconfirmed = &zoneKind{asUnproven, plan.HasUnproven, "intact, but surrounded by damaged bytes, so its offset may be wrong or it may be part of a record's value"}
	zoneSame        = &zoneKind{asDouble, "", "duplicate: the result already has this batch"}
	zoneCleaned     = &zoneKind{asHarmless, "", "the result has a differently compacted version of these offsets"}
	zoneDeleted     = &zoneKind{asHarmless, "", "below the log start: these records were deleted on purpose"}
	zoneEpoch       = &zoneKind{asHarmless, "", "the result has the same records with another leader epoch in the batch header"}
)

// zoneOf maps each class of unusable batch to its kind of zone.
var zoneOf = map[placement.Class]*zoneKind{
	placement.Damaged: zoneDamaged, placement.WrongOffset: zoneOffset, placement.Impossible: zoneImpossible, placement.TooWide: zoneWide,
	placement.Shadowed: zoneShadow, placement.Duplicate: zoneDuplicate, placement.Unconfirmed: zoneUnconfirmed,
}

// exclude records that the result lacks a batch of this copy.
func (x *source) exclude(b *block.Block, why *zoneKind) {
	z := zone{Extent: placement.ExtentOf(b), from: b.Base, to: b.Next(), epoch: b.WrittenEpoch, why: why, blocks: 1, records: placement.Records(b)}
	if b.Flaws&block.SuspectBase != 0 {
		z.from, z.to, z.epoch = 0, -1, -1
	}
	if why == zoneImpossible && b.Base >= 0 && b.Base < math.MaxInt64-math.MaxInt32 {
		z.to = b.Base + int64(max(b.Records, 0)) // the last offset in its header cannot be right
	}
	x.zones = appendZone(x.zones, z)
}

// appendZone appends z, or extends the last zone if z continues it.
func appendZone(list []zone, z zone) []zone {
	if k := len(list) - 1; k >= 0 {
		if o := &list[k]; o.End() == z.Place && o.why == z.why && z.from <= z.to && z.from >= o.to {
			o.Length += z.Length
			o.to, o.blocks, o.records = z.to, o.blocks+z.blocks, o.records+z.records
			if o.epoch != z.epoch {
				o.epoch = -1
			}
			return list
		}
	}
	return append(list, z)
}

func sortZones(list []zone) {
	slices.SortStableFunc(list, func(a, b zone) int { return a.Compare(b.Place) })
}

// addTo counts the zone in the report of its copy.
func (z *zone) addTo(entry *plan.SalvagedOf) {
	switch z.why.counts {
	case asDamaged:
		entry.Damaged += z.blocks
	case asDouble:
		entry.Doubles += z.blocks
	case asContradicted:
		entry.Contradicted = addContradicted(entry.Contradicted, z)
	case asDiverged:
		entry.Other = addApart(entry.Other, z)
	case asUnproven:
		entry.Unproven = addApart(entry.Unproven, z)
	}
}

func addApart(a *plan.Apart, z *zone) *plan.Apart {
	a = cmp.Or(a, &plan.Apart{From: z.from, To: z.to})
	a.Batches, a.Records = a.Batches+z.blocks, a.Records+z.records
	a.From, a.To = min(a.From, z.from), max(a.To, z.to)
	return a
}

func addContradicted(c *plan.Contradicted, z *zone) *plan.Contradicted {
	c = cmp.Or(c, new(plan.Contradicted))
	c.Batches, c.Records = c.Batches+z.blocks, c.Records+z.records
	if z.from < z.to {
		c.From, c.To = new(min(z.from, *cmp.Or(c.From, &z.from))), new(max(z.to, *cmp.Or(c.To, &z.to)))
	}
	return c
}
