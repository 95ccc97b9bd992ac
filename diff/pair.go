package diff

import (
	"math"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
)

// Options says what the comparison may know beyond the two copies.
type Options struct {
	Ruler     int  // the side of the leader, 0 or 1; -1 if neither leads
	Compacted bool // compare by record
	All       bool // also report legitimate compaction differences
	// CompactedBelow compares by record below an offset, for a topic that is no longer compacted.
	CompactedBelow int64
}

// Pair compares two live replicas a (side 0) and b (side 1) and returns their
// divergences in offset order. An error is a failed read.
//
// Pair does not know the topic's policy, and takes the cleaner's work for a conflict unless opt says otherwise. Take opt from
// incident.Partition.DiffOptions, or let incident.Open with Options.Compare do the comparison, as kafsck diff does.
func Pair(a, b Content, opt Options) ([]Divergence, error) {
	startA, endA := a.Bounds()
	startB, endB := b.Bounds()
	from, to := max(startA, startB), min(endA, endB)
	if from >= to {
		return withoutOverlap(a, b, opt), nil
	}
	switch {
	case opt.Compacted || to <= opt.CompactedBelow:
		return pairCompacted(a, b, from, to, opt)
	case max(from, 0) < opt.CompactedBelow:
		return pairPartlyCompacted(a, b, from, opt)
	}
	return pairDense(a, b, from, opt)
}

// pairDense compares two logs batch by batch, from an offset that both have.
func pairDense(a, b Content, from int64, opt Options) ([]Divergence, error) {
	_, endA := a.Bounds()
	_, endB := b.Bounds()
	to := min(endA, endB)
	damaged := spans.Clip(uncomparedDamage(a, b), from, math.MaxInt64)
	a = Exact(a) // this walk needs no more than Outline yields
	b = Exact(b)
	p := &pairWalk{a: a, b: b, opt: opt, from: from}
	unequal, err := differing(a, b, from, math.MaxInt64)
	if err != nil {
		return nil, err
	}
	// The spans are not merged, because the block that stands for missing headers reaches to the end of its span.
	unequal = slices.Concat(unequal, damaged)
	lists.SortStableBy(unequal, func(s replica.Span) int64 { return s.From })
	for _, span := range unequal {
		p.broken(span.From)
		err := differences(a, b, span.From, span.To, p.equal, p.differ)
		if err == nil {
			err = p.err
		}
		if err != nil {
			return nil, err
		}
	}
	p.broken(to) // the logs are equal from the last span to the lower of their ends
	p.finish(endA, endB)
	return p.found, nil
}

// differing returns the spans within [from, to) in which a and b may have different blocks. [Content.Differing] covers
// only the offsets at which such blocks begin, so a block that begins below from and reaches into the range has to be
// added.
//
//	blocks   | base …… from …… last |
//	spans    |=|     ^ nothing here: they hold where blocks begin
func differing(a, b Content, from, to int64) ([]replica.Span, error) {
	all := a.Differing(b)
	out := spans.Clip(all, from, to)
	if len(all) == 0 || all[0].From >= from || len(out) > 0 && out[0].From == from {
		return out, nil
	}
	reach := from
	for _, c := range []Content{a, b} {
		for x, err := range Outline(c, from, from+1) {
			if err != nil {
				return nil, err
			}
			if spans.Overlaps(all, x.Base, x.Base+1) {
				reach = max(reach, min(x.Next(), to))
			}
		}
	}
	if reach == from {
		return out, nil
	}
	for len(out) > 0 && out[0].From <= reach {
		reach = max(reach, out[0].To)
		out = out[1:]
	}
	return slices.Insert(out, 0, replica.Span{From: from, To: reach}), nil
}

// DifferingBatches returns the ascending offsets within a span that belong to batches in which two logs may differ. After a failed
// read, the last records of such a batch may be left out.
func DifferingBatches(a, b Content, in replica.Span) (out []replica.Span, err error) {
	list, err := differing(a, b, in.From, in.To)
	if err != nil {
		return spans.Clip(a.Differing(b), in.From, in.To), err
	}
	for _, s := range list {
		last := s.To - 1
		for _, c := range []Content{a, b} {
			for x, err := range c.Blocks(last, last+1) {
				if err != nil {
					return list, err
				}
				s.To = min(max(s.To, x.Next()), in.To)
			}
		}
		out = spans.Append(out, s)
	}
	return out, nil
}

// pairWalk joins differing chunks into divergences.
type pairWalk struct {
	a, b  Content
	opt   Options
	from  int64 // the later log start: nothing below it is compared
	open  *region
	found []Divergence
	err   error // a failed read
}

func (p *pairWalk) equal(at int64) {
	p.close(&at)
}

// broken ends the open region if equal blocks were skipped between its end and the offset at.
func (p *pairWalk) broken(at int64) {
	if p.open != nil && p.open.end() < at {
		p.close(new(p.open.end()))
	}
}

func (p *pairWalk) close(equalFrom *int64) {
	if p.open == nil {
		return
	}
	d := p.open.divergence()
	if equalFrom != nil {
		d.EqualFrom = new(*equalFrom)
	}
	p.found = append(p.found, d)
	p.open = nil
}

func (p *pairWalk) differ(c *chunk) {
	if p.err != nil || c.byRecord() && p.differRecords(c) {
		return
	}
	p.differBlocks(c)
}

func (p *pairWalk) differBlocks(c *chunk) {
	kind, bad := p.classify(c)
	if p.open != nil && (p.open.kind != kind || p.open.bad != bad) {
		// A fork includes all later differences until the logs are equal again. Any other region ends where the kind of
		// difference changes.
		if p.open.kind == EpochFork || p.open.kind == ContentFork {
			kind, bad = p.open.kind, p.open.bad
		} else {
			p.close(nil)
		}
	}
	if p.open == nil {
		p.open = newRegion(kind, bad, max(c.from, p.from))
	}
	for i := range c.first {
		if c.first[i] != nil {
			p.open.add(i, c.ends[i], c.epochs[i])
		}
	}
}

// onesided marks a chunk that only one side has. finish decides whether it is a hole or the tail of the longer log.
const onesided Kind = "onesided"

// damagedBytes are the flaws of a block whose bytes are damaged.
const damagedBytes = block.BadCRC | block.Unreadable

// classify returns the kind of difference in one chunk. bad is the side that is damaged or lacks records, or -1 for
// neither or both.
func (p *pairWalk) classify(c *chunk) (kind Kind, bad int) {
	x, y := c.first[0], c.first[1]
	switch {
	case c.again[0]:
		return Damaged, 0
	case c.again[1]:
		return Damaged, 1
	case x == nil:
		if c.flaws[1]&damagedBytes != 0 {
			return Damaged, 1
		}
		return onesided, 0
	case y == nil:
		if c.flaws[0]&damagedBytes != 0 {
			return Damaged, 0
		}
		return onesided, 1
	}
	const outOfLine = block.SuspectBase | block.SuspectEpoch
	forked := x.Epoch != y.Epoch && x.Epoch >= 0 && y.Epoch >= 0
	switch {
	case (c.flaws[0]|c.flaws[1])&damagedBytes != 0 && !forked:
		return Damaged, atFault(c.flaws[0]&damagedBytes != 0, c.flaws[1]&damagedBytes != 0)
	case (c.flaws[0]|c.flaws[1])&outOfLine != 0 && x.SameRecords(y):
		return Damaged, atFault(c.flaws[0]&outOfLine != 0, c.flaws[1]&outOfLine != 0)
	case x.Epoch < 0 || y.Epoch < 0:
		return ContentFork, -1
	case x.Epoch != y.Epoch:
		return EpochFork, -1
	}
	return SameEpochConflict, -1
}

func atFault(a, b bool) int {
	switch {
	case a && !b:
		return 0
	case b && !a:
		return 1
	}
	return -1
}

// finish classifies the regions that only one side has. After the end of the shorter log such a region is the tail of
// the longer one, and before that end it is a hole.
func (p *pairWalk) finish(endA, endB int64) {
	p.close(nil)
	ends := [2]int64{endA, endB}
	var out []Divergence
	for _, d := range p.found {
		if d.Kind != onesided {
			if (d.Kind == EpochFork || d.Kind == ContentFork) && d.EqualFrom != nil && *d.EqualFrom > d.To {
				*d.EqualFrom = d.To
			}
			out = append(out, d)
			continue
		}
		lacks := d.Bad
		if d.EqualFrom != nil || d.From < ends[lacks] {
			d.Kind = MissingRange
			out = append(out, d)
			continue
		}
		d.EqualFrom = nil
		contents := [2]Content{p.a, p.b}
		out = append(out, tailOf(d, lacks, contents[lacks], p.opt.Ruler)...)
	}
	p.found = joinForkTail(out)
}

// joinForkTail extends a fork that lasts to the end of the shorter log over the tail of the longer one.
func joinForkTail(ds []Divergence) (out []Divergence) {
	for _, d := range ds {
		if f := lists.LastOrNil(out); f != nil {
			if (f.Kind == EpochFork || f.Kind == ContentFork) && f.EqualFrom == nil && d.From <= f.To {
				f.extend(&d)
				continue
			}
		}
		out = append(out, d)
	}
	return out
}

// extend makes a fork include a later divergence.
func (d *Divergence) extend(later *Divergence) {
	for i, side := range later.Sides {
		if side.To > side.From {
			d.Sides[i].To = max(d.Sides[i].To, side.To)
			d.Sides[i].Epochs = lists.AppendNew(d.Sides[i].Epochs, side.Epochs...)
		}
	}
	d.To = max(d.To, later.To)
}

// tailOf classifies the records that one side lacks after its log end. If they are below its own high watermark, it had
// them and lost them. Otherwise it has not fetched them yet. If that side is the leader, the other replica is ahead of
// it.
func tailOf(d Divergence, lacks int, shorter Content, ruler int) []Divergence {
	if ruler == lacks {
		d.Kind, d.Bad = LeaderBehind, -1
		return []Divergence{d}
	}
	hw, ok := shorter.HighWatermark()
	if !ok || hw <= d.From {
		d.Kind, d.Bad = Behind, -1
		return []Divergence{d}
	}
	if hw >= d.To {
		d.Kind = MissingRange
		return []Divergence{d}
	}
	gone, rest := d, d
	gone.Kind, gone.To = MissingRange, hw
	rest.Kind, rest.Bad, rest.From, rest.CommonEnd = Behind, -1, hw, d.CommonEnd
	for i := range d.Sides {
		gone.Sides[i].To = min(gone.Sides[i].To, hw)
		rest.Sides[i].From = hw
		rest.Sides[i].To = max(rest.Sides[i].To, hw)
	}
	gone.Sides[lacks].From, gone.Sides[lacks].To = d.From, d.From
	rest.Sides[lacks].To = hw
	return []Divergence{gone, rest}
}

// withoutOverlap compares two logs that have no offset in common. Their leader epochs show whether the one that ends
// first is part of the other's history or has diverged from it.
func withoutOverlap(a, b Content, opt Options) []Divergence {
	startA, endA := a.Bounds()
	startB, endB := b.Bounds()
	if endA == endB {
		return nil
	}
	contents := [2]Content{a, b}
	low := 0
	if endB < endA {
		low = 1
	}
	ends, starts := [2]int64{endA, endB}, [2]int64{startA, startB}
	high := 1 - low
	lineage := contents[high].Lineage()
	if relation := epoch.Relate(leaderEpochs(contents[low]), leaderEpochs(contents[high])); relation.Kind == epoch.Diverged {
		common := max(relation.SharedEnd, starts[low])
		d := newRegion(EpochFork, -1, max(starts[0], starts[1])).divergence()
		d.CommonEnd = common
		for i := range d.Sides {
			side := &d.Sides[i]
			side.To = max(ends[i], d.From)
			side.Epochs = contents[i].Lineage().In(d.From, ends[i])
			if ends[i] <= d.From { // this side ends before the other begins, so show its offsets after the fork
				side.From, side.To = max(common, starts[i]), ends[i]
				side.Epochs = contents[i].Lineage().In(side.From, ends[i])
			}
		}
		d.To = max(ends[0], ends[1])
		return []Divergence{d}
	}
	from := ends[low]
	r := newRegion(onesided, low, from)
	r.add(high, ends[high], lineage.In(from, ends[high]))
	return tailOf(r.divergence(), low, contents[low], opt.Ruler)
}

func leaderEpochs(c Content) epoch.Log {
	_, end := c.Bounds()
	return epoch.Log{Batches: c.Lineage(), Checkpoint: c.Cache(), End: end}
}
