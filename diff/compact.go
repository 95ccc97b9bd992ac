package diff

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/replica"
)

// missingCompacted is Missing for the offsets [from, end) of compacted logs.
func missingCompacted(log, holder Content, from, end int64) ([]Gone, error) {
	_, endLog := log.Bounds()
	_, endHolder := holder.Bounds()
	var found []Gone
	if to := min(endLog, endHolder, end); from < to {
		d, swapped, err := recordsOrEpochs(log, holder, replica.Span{From: from, To: to})
		if err != nil {
			return nil, err
		}
		side := uint8(1)
		if swapped {
			side = 0
		}
		found, err = d.resent[side].notCleaned(Exact(log))
		if err != nil && !tolerates(holder, err) {
			return nil, err
		}
		found = append(found, d.replaced[side]...)
		for _, c := range d.latest {
			if c.side == side {
				_, isProved := slices.BinarySearch(d.proved[side], c.offset)
				found = appendGone(found, Gone{From: c.offset, To: c.offset + 1, Reason: Latest, Unsure: endHolder < endLog && !isProved, HasOlderValue: isProved})
			}
		}
	}
	return inOrder(appendGone(found, Gone{From: max(endLog, from), To: min(endHolder, end), Reason: Absent})), nil
}

// pairCompacted is Pair for compacted topics.
func pairCompacted(a, b Content, from, to int64, opt Options) ([]Divergence, error) {
	d, swapped, err := recordsOrEpochs(a, b, replica.Span{From: from, To: to})
	if err != nil {
		return nil, err
	}
	found := d.divergences(swapped, opt.All)
	c := [2]Content{a, b}
	var ends [2]int64
	for i := range c {
		_, ends[i] = c[i].Bounds()
	}
	switch {
	case ends[0] == ends[1]:
	case d.endsForked:
		f := &found[len(d.conflicts)-1]
		for i := range f.Sides {
			side := &f.Sides[i]
			side.To = max(side.To, ends[i])
			side.Epochs = lists.AppendNew(side.Epochs, c[i].Lineage().In(f.From, ends[i])...)
		}
		f.To = max(ends[0], ends[1])
	default:
		lacks := slices.Index(ends[:], to)
		r := newRegion(onesided, lacks, to)
		r.add(1-lacks, ends[1-lacks], c[1-lacks].Lineage().In(to, ends[1-lacks]))
		found = append(found, tailOf(r.divergence(), lacks, c[lacks], opt.Ruler)...)
	}
	lists.SortStableBy(found, func(d Divergence) int64 { return d.From })
	return found, nil
}

// pairPartlyCompacted is Pair for logs that both reach from below Options.CompactedBelow to above it.
func pairPartlyCompacted(a, b Content, from int64, opt Options) ([]Divergence, error) {
	d, swapped, err := recordsOrEpochs(a, b, replica.Span{From: from, To: opt.CompactedBelow})
	if err != nil {
		return nil, err
	}
	later, err := pairDense(a, b, opt.CompactedBelow, opt)
	if err != nil {
		return nil, err
	}
	found := d.divergences(swapped, opt.All)
	if d.endsForked && len(later) > 0 && later[0].Kind == EpochFork {
		fork := &found[len(d.conflicts)-1]
		fork.extend(&later[0])
		fork.EqualFrom = later[0].EqualFrom
		later = later[1:]
	}
	lists.SortStableBy(found, func(d Divergence) int64 { return d.From })
	return append(found, later...), nil
}

// divergences returns copies of the divergences, with the conflicts first. all includes the cleaner's own differences.
func (d *recordDiff) divergences(swapped, all bool) []Divergence {
	found := slices.Concat(d.conflicts, recordLosses(d.latest))
	if all {
		found = append(found, d.skew...)
	}
	for i := range found {
		found[i].detach(swapped)
	}
	return found
}

// detach gives a copy of a shared divergence its own memory, and exchanges its sides if asked to.
func (d *Divergence) detach(swap bool) {
	if swap {
		d.Sides[0], d.Sides[1] = d.Sides[1], d.Sides[0]
		if d.Bad >= 0 {
			d.Bad = 1 - d.Bad
		}
	}
	for i := range d.Sides {
		d.Sides[i].Index, d.Sides[i].Epochs = i, slices.Clone(d.Sides[i].Epochs)
	}
	if d.EqualFrom != nil {
		d.EqualFrom = new(*d.EqualFrom)
	}
}

// recordLosses turns keys that lack their latest value into divergences. Both sides get the same range, because a
// missing offset is normal on a compacted topic.
func recordLosses(losses []candidate) (out []Divergence) {
	for _, x := range losses {
		if x.inFork {
			continue
		}
		holds, lacks := int(x.side), 1-int(x.side)
		if d := lists.LastOrNil(out); d != nil && d.Bad == lacks && d.To == x.offset {
			d.To = x.offset + 1
			for i := range d.Sides {
				d.Sides[i].To = d.To
			}
			d.Sides[holds].Epochs = lists.AppendNew(d.Sides[holds].Epochs, x.epoch)
			continue
		}
		r := newRegion(RecordLoss, lacks, x.offset)
		r.add(holds, x.offset+1, []int32{x.epoch})
		r.add(lacks, x.offset+1, nil)
		out = append(out, r.divergence())
	}
	return out
}
