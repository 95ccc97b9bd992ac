package loss

import (
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// joinCompactedForks makes one range of each fork of a compacted partition. Every copy was cleaned
// on its own schedule, so the holders change from record to record. list is sorted.
func joinCompactedForks(leader *model.Copy, list []model.Loss) (out []model.Loss) {
	var open []int // indexes into out of ranges that may still grow
	for _, l := range list {
		if l.Cause == model.CauseRecordLoss || l.Cause == model.CauseDamage {
			out = append(out, l)
			continue
		}
		at := slices.IndexFunc(open, func(i int) bool { return continuesFork(leader, &out[i], &l) })
		switch {
		case at < 0:
			open = append(open, len(out))
			out = append(out, l)
		case out[open[at]].Committed != l.Committed, l.Committed != commitment.Yes && out[open[at]].Acknowledged != l.Acknowledged:
			open[at] = len(out)
			out = append(out, l)
		default:
			addPart(&out[open[at]], l)
		}
	}
	return out
}

// continuesFork reports whether no record of the leader's history can lie between two losses.
func continuesFork(leader *model.Copy, a, b *model.Loss) bool {
	if !sameCause(a, b) || *a.To > *b.From {
		return false
	}
	if len(a.Epochs) == 0 || len(b.Epochs) == 0 {
		return true
	}
	// Two elections have each abandoned a fork, and the metadata that tell them apart have expired.
	last, next := slices.Max(a.Epochs), slices.Min(b.Epochs)
	return last <= next && !hasEpochBetween(leader, last+1, next+1)
}

// addPart extends a range by a later one that other copies may hold.
func addPart(whole *model.Loss, l model.Loss) {
	if len(whole.Parts) == 0 {
		whole.Parts = []model.Loss{*whole}
		whole.Epochs = slices.Clone(whole.Epochs)
		whole.HeldBy, whole.Copies = slices.Clone(whole.HeldBy), slices.Clone(whole.Copies)
	}
	whole.Parts = append(whole.Parts, l)
	joinLoss(whole, &l)
	whole.Copies = lists.AppendNew(whole.Copies, l.Copies...)
	whole.HeldBy = lists.AppendNew(whole.HeldBy, l.HeldBy...)
	lists.SortBy(whole.HeldBy, func(a model.BrokerRef) int32 { return a.ID })
	if whole.Acknowledged != l.Acknowledged {
		whole.Acknowledged = commitment.AckedUnknown
	}
}

// commitEarlier grades records without proof of their own as committed where a later record of
// the same history is: the high watermark passes offsets in order. list is sorted.
func commitEarlier(p *model.Partition, list []model.Loss) {
	nearest := map[int32]*model.Loss{} // by epoch, the lowest committed range so far
	var epochs []int32
	for i := range slices.Backward(list) {
		l := &list[i]
		isPlaced := len(l.Epochs) > 0 && l.From != nil && l.To != nil
		if !isPlaced || l.Cause == model.CauseRecordLoss {
			continue // a record-loss is uncertain because cleaning may explain it
		}
		if l.Basis == "trace" && l.Election == nil {
			continue // nothing shows which history it belongs to
		}
		for _, e := range epochs {
			if l.Committed != commitment.Unknown {
				break
			}
			if later := nearest[e]; precedes(p, l, later) {
				prove(l, commitment.Evidence{Kind: commitment.LaterRecordKind, Says: commitment.Yes, Source: sourceOf(later),
					Claim: fmt.Sprintf("offset %d of the same log is committed, so all earlier records are committed too", *later.From)})
			}
		}
		if l.Committed == commitment.Yes {
			if nearest[l.Epochs[0]] == nil {
				epochs = append(epochs, l.Epochs[0])
			}
			nearest[l.Epochs[0]] = l
		}
	}
}

// sourceOf names a file that shows the records of a committed loss.
func sourceOf(l *model.Loss) string {
	if len(l.Copies) > 0 {
		return l.Copies[0].File
	}
	return l.Evidence[slices.IndexFunc(l.Evidence, func(e commitment.Evidence) bool { return e.Says == commitment.Yes })].Source
}

// precedes reports whether the records of a stood before those of b in one log.
func precedes(p *model.Partition, a, b *model.Loss) bool {
	if a.Basis == "trace" || b.Basis == "trace" {
		return *a.To <= *b.From && wereInOneLog(p, a, b)
	}
	e := slices.Max(a.Epochs)
	if *a.To > *b.From || e > b.Epochs[0] || !sameCause(a, b) {
		return false
	}
	if e == b.Epochs[0] {
		return true
	}
	return slices.ContainsFunc(p.Copies, func(c *model.Copy) bool {
		// Retention removes an epoch from the checkpoint together with its segments.
		adjoins := *a.To == *b.From && slices.Contains(a.HeldBy, c.Broker)
		hasLaterRange := c.Readable() && c.EpochAt(*b.From) == b.Epochs[0]
		return hasLaterRange && (adjoins || c.EpochAt(*a.To-1) == e)
	})
}
