package actions

import (
	"maps"
	"slices"

	"kafsck/incident"
	"kafsck/internal/tails"
	"kafsck/internal/words"
	"kafsck/repair/internal/opentxn"
	"kafsck/repair/internal/plan"
)

// NeedTails says that bundles lack the records that the replicas are to be extended with.
type NeedTails struct{ Brokers []string }

func (n *NeedTails) Error() string {
	return "the bundles lack the tails of " + words.Plural(len(n.Brokers), "broker ", "brokers ") + words.List(n.Brokers) + ", so no plan was made"
}

// crashState is what a builder knows of the partitions whose in-sync replicas all crashed.
type crashState struct {
	extensions map[*incident.Partition]*tails.Extension
	resolver   opentxn.Resolver
	waiting    []*incident.Partition // their plans depend on other partitions
	batches    map[*incident.Partition][]plan.NewBatch
	groups     map[string]bool
	lacking    map[string]bool // brokers whose bundles lack tails
}

// noteCrash records what a crash means for a partition. It reports whether planning the partition must wait until
// all others are known.
func (b *builder) noteCrash(p *incident.Partition) (wait bool) {
	x, c := tails.Of(p), &b.crash
	if wait = c.resolver.Add(p, x); x == nil {
		return false
	}
	if b.Plan.AfterCrash == nil {
		b.Plan.AfterCrash = &plan.AfterCrash{OtherBrokers: b.bundledBrokers()}
		c.extensions, c.groups, c.lacking = map[*incident.Partition]*tails.Extension{}, map[string]bool{}, map[string]bool{}
	}
	after := b.Plan.AfterCrash
	after.Partitions++
	c.extensions[p] = x
	if x.HighWatermark > x.End {
		after.Missing = append(after.Missing, plan.MissingTail{Partition: p.Name, From: x.End, To: x.HighWatermark})
	}
	for _, id := range x.Absent {
		after.Unextended = append(after.Unextended, plan.Unextended{Partition: p.Name, Broker: id, Reason: plan.ReasonAbsent})
	}
	for _, r := range x.Replicas {
		if r.Obstacle != "" && r.Obstacle != tails.Lagging {
			after.Unextended = append(after.Unextended, plan.Unextended{Partition: p.Name, Broker: r.Copy.Broker.ID, Reason: string(r.Obstacle)})
		}
		if b.ByDir[r.Copy.Dir] != nil {
			for _, request := range r.Requests() {
				c.lacking[request.Source.Broker.Name] = true
			}
		}
	}
	b.noteGroupsBeyond(p, x.End)
	if wait {
		c.waiting = append(c.waiting, p)
	}
	return wait || len(c.lacking) > 0
}

// noteGroupsBeyond records the groups whose last commit lies beyond the end of the extended log.
func (b *builder) noteGroupsBeyond(p *incident.Partition, end int64) {
	newest := map[string]incident.Commit{}
	for _, c := range b.inc.Groups(b.Ctx).CommitsOf(p) {
		if c.RecordOffset >= newest[c.Group].RecordOffset {
			newest[c.Group] = c
		}
	}
	for group, c := range newest {
		if c.Offset > end {
			b.crash.groups[group] = true
		}
	}
}

// finishCrash decides on open transactions, and plans the partitions that waited for that.
func (b *builder) finishCrash() error {
	after, c := b.Plan.AfterCrash, &b.crash
	if after == nil {
		return nil
	}
	if len(c.lacking) > 0 {
		return &NeedTails{slices.Sorted(maps.Keys(c.lacking))}
	}
	result := c.resolver.Resolve(b.Reader, b.inc)
	c.batches, after.Transactions, after.StaleIDs = result.Batches, result.Transactions, result.StaleIDs
	after.Groups = slices.Sorted(maps.Keys(c.groups))
	for _, p := range c.waiting {
		b.planPartition(p)
		for _, cp := range p.Copies {
			if cp.Log != nil {
				cp.Log.Release()
			}
		}
	}
	return b.Err()
}

// bundledBrokers returns the brokers with partitions that are given as bundles.
func (b *builder) bundledBrokers() (ids []int32) {
	for p := range b.inc.Case.AllPartitions() {
		if id := p.LogDir.Broker.ID; p.Collected != nil && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}
