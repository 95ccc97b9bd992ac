package planverdict

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/verdict"
)

// RepairCost says which records a repair plan drops, and how they relate to the records that are already lost. Call Add
// for every partition, then call Weigh.
type RepairCost struct {
	// Reported is what kafsck loss reports for the same partitions.
	Reported verdict.Totals
	// AtRisk is the part of Reported that is saved by extending the shorter replicas.
	AtRisk verdict.Totals
	// Gone and MaybeGone are the parts of Reported that begin at a known offset and are in no copy. Only the records of
	// Gone are known to have been committed or acknowledged.
	Gone, MaybeGone GoneRecords
	// Dropped is the part of Reported that the plan removes from a replica. A record that is removed
	// from several replicas counts once. It does not say who holds the records.
	Dropped verdict.Totals
	// Other counts the remaining records that the plan drops. UpTo marks it as an upper bound.
	Other int64
	UpTo  bool
	// Drops is set if the plan drops any record. HeldBy lists the brokers that hold all of the
	// dropped records. Unheld is set if some dropped records exist in no other copy.
	Drops, Unheld bool
	HeldBy        []int32

	losses map[string][]heldLoss // by partition name
}

// GoneRecords counts and lists losses that no plan can bring back.
type GoneRecords struct {
	Totals verdict.Totals
	At     []PartitionLoss
}

func (g *GoneRecords) add(p *model.Partition, losses []model.Loss) {
	g.Totals.Add(verdict.Total(p.Topic, losses))
	for _, l := range losses {
		g.At = append(g.At, PartitionLoss{p.Name, l})
	}
}

// PartitionLoss is a loss with the name of its partition.
type PartitionLoss struct {
	Partition string
	Loss      model.Loss
}

// heldLoss is a loss reduced to what Weigh needs.
type heldLoss struct {
	from, to, records int64
	count             verdict.Count
	grade             commitment.Grade
	brokers           []int32 // the brokers whose current log still has these records
}

// PlanNeedsAttention reports whether a plan has any actions or leaves findings unrepaired.
func PlanNeedsAttention(p *plan.Plan) bool { return len(p.Actions) > 0 || p.Findings() > 0 }

// Add adds the losses of a partition.
func (c *RepairCost) Add(p *model.Partition) {
	c.Reported.Add(verdict.Total(p.Topic, p.Losses))
	c.AtRisk.Add(verdict.Total(p.Topic, lists.Without(p.Losses, func(l model.Loss) bool { return verdict.LossClass(p, &l) != verdict.AtRisk })))
	c.addGone(p)
	for l := range model.Pieces(p.Losses) {
		if !l.Counts() || l.From == nil || l.To == nil || l.Records == nil {
			continue
		}
		held := heldLoss{from: *l.From, to: *l.To, records: *l.Records, count: verdict.Total(p.Topic, []model.Loss{*l}).Lost(), grade: l.Committed}
		for _, ref := range l.Copies {
			if ref.State == replica.Live {
				held.brokers = append(held.brokers, ref.Broker.ID)
			}
		}
		if c.losses == nil {
			c.losses = map[string][]heldLoss{}
		}
		c.losses[p.Name] = append(c.losses[p.Name], held)
	}
}

func (c *RepairCost) addGone(p *model.Partition) {
	gone := lists.Filter(p.Losses, func(l model.Loss) bool { return l.Counts() && l.From != nil && len(l.Copies) == 0 })
	isProved := func(l model.Loss) bool { return verdict.Total(p.Topic, []model.Loss{l}).HasProvedLoss() }
	c.Gone.add(p, lists.Filter(gone, isProved))
	c.MaybeGone.add(p, lists.Without(gone, isProved))
}

// HasGone reports whether some records are or may be lost, whatever the plan does.
func (c *RepairCost) HasGone() bool { return len(c.Gone.At)+len(c.MaybeGone.At) > 0 }

// Weigh returns a copy of c that also describes the records that plan p drops.
func (c RepairCost) Weigh(p *plan.Plan) RepairCost {
	counted := map[*heldLoss]bool{}
	others := map[string][]replica.Span{}
	for i := range p.Actions {
		a := &p.Actions[i]
		id := p.Roots[a.Root].Broker
		for _, l := range a.Loses {
			if p.StaysOnBroker(a, &l) {
				continue
			}
			c.addHolders(l.HeldBy)
			rest := l.To - l.From
			if l.Records != nil {
				rest = *l.Records
			}
			for k := range c.losses[a.Partition] {
				h := &c.losses[a.Partition][k]
				if id == nil || h.from < l.From || h.to > l.To || !slices.Contains(h.brokers, *id) {
					continue
				}
				rest -= h.records
				if !counted[h] {
					counted[h] = true
					c.Dropped.OfGrade(h.grade).Add(h.count)
					c.Dropped.Partitions++
				}
			}
			at, before := replica.Span{From: l.From, To: l.To}, others[a.Partition]
			if rest > 0 && !slices.Contains(before, at) {
				c.Other = verdict.Sum(c.Other, rest)
				c.UpTo = c.UpTo || l.Records == nil || slices.ContainsFunc(before, func(s replica.Span) bool { return s.From < at.To && at.From < s.To })
				others[a.Partition] = append(before, at)
			}
		}
	}
	return c
}

func (c *RepairCost) addHolders(ids []int32) {
	if !c.Drops {
		c.HeldBy = slices.Clone(ids)
	}
	c.HeldBy = slices.DeleteFunc(c.HeldBy, func(id int32) bool { return !slices.Contains(ids, id) })
	c.Drops, c.Unheld = true, c.Unheld || len(ids) == 0
}
