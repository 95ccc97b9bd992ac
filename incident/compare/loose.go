package compare

import (
	"cmp"
	"iter"
	"slices"

	"kafsck/incident/model"
)

// findUnrelated fills in Copy.Unrelated. Two partitions of one topic have the same id, so only a common batch shows that
// logs of other names belong together.
func findUnrelated(p *model.Partition) error {
	if !p.Assumed {
		return nil
	}
	copies := slices.DeleteFunc(slices.Collect(p.ReadableCopies), (*model.Copy).IsBareCheckpoint)
	for _, c := range copies {
		c.Unrelated = nil
	}
	for i, a := range copies {
		for _, b := range copies[i+1:] {
			shares, err := sharesBatch(a, b)
			if err != nil {
				return err
			}
			if !shares && a.Broker != b.Broker {
				a.Unrelated = append(a.Unrelated, b.Index)
				b.Unrelated = append(b.Unrelated, a.Index)
			}
		}
	}
	return nil
}

// sharesBatch ignores transaction markers, because a coordinator writes the same one to several partitions.
func sharesBatch(a, b *model.Copy) (bool, error) {
	from := max(a.Log.LogStartOffset, b.Log.LogStartOffset)
	to := min(a.Log.LogEndOffset, b.Log.LogEndOffset)
	next, stop := iter.Pull2(b.Blocks(from, to))
	defer stop()
	theirs, failure, more := next()
	for mine, err := range a.Blocks(from, to) {
		for more && failure == nil && theirs.Base < mine.Base {
			theirs, failure, more = next()
		}
		if err := cmp.Or(err, failure); err != nil || !more {
			return false, err
		}
		if mine.SameRecords(&theirs) && !mine.Control() {
			return true, nil
		}
	}
	return false, nil
}

// LimitToCopied withdraws what segments that were not copied may explain, and reports it as undetermined instead.
func LimitToCopied(p *model.Partition) {
	for _, c := range p.ReadableLive() {
		named, lacks := c.UncopiedUpTo()
		if !lacks {
			continue
		}
		end := c.Log.LogEndOffset
		// Records after a divergence are not in the later segments either.
		hasDiverged := slices.ContainsFunc(p.ReadableLive(), func(o *model.Copy) bool { return o.Log.DivergesFrom(c.Log) })
		if c == p.Ruling.LeaderCopy && !hasDiverged {
			p.Losses = slices.DeleteFunc(p.Losses, func(l model.Loss) bool { return l.From != nil && *l.From >= end })
		}
		p.Divergences = slices.DeleteFunc(p.Divergences, func(d model.Divergence) bool {
			isOfCopy := d.A == c || d.B == c
			return isOfCopy && d.From >= end && !hasDiverged
		})
		p.Undetermined = append(p.Undetermined, model.Undetermined{Broker: c.Broker, From: end, To: named, Why: model.MayBeUncopied, Uncopied: true})
	}
}
