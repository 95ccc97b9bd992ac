package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/verdict/closing"
)

// EarlierLosses keeps the losses of an incident's earlier evidence, which the newest one may no longer show.
type EarlierLosses struct {
	byPartition map[partitionID][]model.Loss
}

type partitionID struct{ name, topicID string }

// Add adds a partition of an earlier evidence.
func (e *EarlierLosses) Add(p *model.Partition) {
	if e.byPartition == nil {
		e.byPartition = map[partitionID][]model.Loss{}
	}
	for _, l := range p.Losses {
		if LossClass(p, &l) >= MaybeLost {
			lists.AppendAt(e.byPartition, partitionID{p.Name, p.TopicID}, l)
		}
	}
}

// unsettled returns the earlier losses of a partition that no disk had, or of which the closing check misses records.
func (x *Closing) unsettled(name, topicID string) []model.Loss {
	if x == nil || x.Check == nil || x.Closed {
		return nil
	}
	return lists.Filter(x.Earlier.byPartition[partitionID{name, topicID}], func(l model.Loss) bool {
		return len(l.HeldBy) == 0 || slices.ContainsFunc(x.Check.Gaps, func(g closing.Gap) bool { return g.Partition.Name == name && l.Overlaps(g.From, g.To) })
	})
}

// CauseOf returns the earlier loss that explains a gap of the closing check, or nil.
func (x *Closing) CauseOf(g *closing.Gap) *model.Loss {
	for l := range lists.Pointers(x.Earlier.byPartition[partitionID{g.Partition.Name, g.Partition.TopicID}]) {
		if l.Overlaps(g.From, g.To) {
			return l
		}
	}
	return nil
}

// Reopen returns a partition of the newest evidence with the losses that an open incident has not settled. They count as
// known otherwise. x may be nil.
func (x *Closing) Reopen(p *model.Partition) *model.Partition {
	earlier := x.unsettled(p.Name, p.TopicID)
	if len(earlier) == 0 {
		return p
	}
	reopened := *p
	reopened.Losses = slices.Clone(p.Losses)
	for _, l := range earlier {
		isReported := l.From != nil && slices.ContainsFunc(p.Losses, func(now model.Loss) bool { return now.Overlaps(*l.From, *l.From+1) })
		if !isReported {
			l.HeldBy = nil // Those replicas may have been truncated since.
			l.Copies = nil
			reopened.Losses = append(reopened.Losses, l)
		}
	}
	return &reopened
}
