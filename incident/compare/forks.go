package compare

import (
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica"
)

// markFork sets Fork in the first divergence of two copies that their leader epochs explain.
func markFork(p *model.Partition, a, b *model.Copy, found []diff.Divergence) {
	if len(found) == 0 {
		return
	}
	fork := p.ForkOf(a, b)
	if !fork.Parted {
		return
	}
	for d := range lists.Pointers(found) {
		// Without a leader, the records after an election that nothing was written in look like lag.
		isNoLag := d.Kind == diff.Behind && !fork.Unproved
		isExplained := d.Kind == diff.EpochFork || d.Kind == diff.LeaderBehind || isNoLag
		if isExplained && fork.Offset < d.To {
			d.Fork = &fork.Meeting
			return
		}
	}
}

// CountDifferences counts the records that each side of a divergence has, and the other lacks. The error is a failed read.
func CountDifferences(p *model.Partition) error {
	for d := range lists.Pointers(p.Divergences) {
		if d.Kind == diff.Damaged || d.Kind == diff.Compaction || d.Missed != nil {
			continue
		}
		count := new(diff.Count)
		for i, c := range [2]*model.Copy{d.A, d.B} {
			if i == d.Bad {
				continue
			}
			from := max(min(d.Start(), d.Sides[i].From), c.Log.LogStartOffset)
			n, exact, err := model.EstimateRecords(c, replica.Span{From: from, To: max(from, d.Sides[i].To)})
			if err != nil {
				return err
			}
			count.Records[i] = n
			count.Estimated = count.Estimated || !exact
		}
		d.Count = count
		if err := discountResent(d); err != nil {
			return err
		}
	}
	return nil
}

// discountResent leaves out of the count the records that both sides have, because a producer has sent them to both leaders.
func discountResent(d *model.Divergence) error {
	if d.Kind != diff.EpochFork || d.Count.Estimated {
		return nil
	}
	copies := [2]*model.Copy{d.A, d.B}
	for i, holder := range copies {
		matches, err := diff.Counterparts(copies[1-i].Content(), holder.Content())
		if bundle.IsMissing(err) {
			d.Count.Estimated = true
			return nil
		}
		if err != nil {
			return err
		}
		for _, m := range matches {
			n := min(m.To, d.Sides[i].To) - max(m.From, d.From)
			d.Count.Records[i] = max(d.Count.Records[i]-max(n, 0), 0)
		}
	}
	return nil
}
