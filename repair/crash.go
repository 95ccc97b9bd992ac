package repair

import (
	"path/filepath"
	"slices"

	"kafsck/broker/kafkacmd"
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/repair/assemble"
	"kafsck/repair/opentxn"
	"kafsck/repair/plan"
)

// NeedTails says that bundles lack the records that the replicas are to be extended with.
type NeedTails struct{ Brokers []string }

func (n *NeedTails) Error() string {
	return "the bundles lack the latest records of " + assemble.Brokers(n.Brokers)
}

// crashState is what a builder knows of the partitions whose in-sync replicas all crashed.
type crashState struct {
	extensions map[*model.Partition]*tails.Extension
	resolver   opentxn.Resolver
	waiting    []*model.Partition // their plans depend on other partitions
	batches    map[*model.Partition][]plan.NewBatch
	groups     map[string]bool
	lacking    map[string]bool // brokers whose bundles lack tails
	cutShort   bool            // some replica has lost records
}

// noteCrash records what a crash means for a partition. It reports whether planning the partition must wait until
// all others are known.
func (b *builder) noteCrash(p *model.Partition) (wait bool) {
	if len(b.Truncate) > 0 {
		return false // the user chooses where the logs end
	}
	x, c := tails.Of(p), &b.crashState
	if x == nil && len(p.Blocked) > 0 {
		x = tails.OfStopped(p)
	}
	if wait = c.resolver.Add(p, x); x == nil {
		b.noteRunning(p)
		return false
	}
	after := b.afterCrash()
	after.Partitions++
	c.extensions[p], c.cutShort = x, c.cutShort || x.CutShort()
	end := endAfterStart(p, x)
	if x.HighWatermark > end {
		after.Missing = append(after.Missing, plan.MissingTail{Partition: p.Name, From: end, To: x.HighWatermark})
	}
	unextended := len(after.Unextended)
	for _, id := range x.Absent {
		b.noteUnextended(p, id, plan.ReasonAbsent)
	}
	for _, r := range x.Replicas {
		if r.Obstacle != "" && r.Obstacle != tails.Lagging {
			b.noteUnextended(p, r.Copy.Broker.ID, string(r.Obstacle))
		}
		if b.ByDir[r.Copy.Dir] != nil {
			for _, request := range r.Requests() {
				c.lacking[request.Source.Broker.Name] = true
			}
		}
	}
	if len(after.Unextended) == unextended {
		after.Ends = append(after.Ends, plan.LogEnd{Partition: p.Name, LogEndOffset: end})
	}
	b.noteSkippingGroups(p, end)
	if wait {
		c.waiting = append(c.waiting, p)
		shrinkWaiting(p)
	}
	return wait || len(c.lacking) > 0
}

// endAfterStart returns where the extended logs end once Kafka has loaded them. That is their log start if all end below it.
func endAfterStart(p *model.Partition, x *tails.Extension) int64 {
	var starts []int64
	for _, r := range x.Replicas {
		line := r.Copy.Extent().Line
		if !line.IsProved() {
			return x.End
		}
		starts = append(starts, line.Offset)
	}
	if len(starts) == 0 {
		return x.End
	}
	return max(x.End, slices.Min(starts))
}

// shrinkWaiting frees what no action depends on, since thousands of partitions may wait. It leaves the internal topics
// alone, because other goroutines read them to judge the remaining partitions.
func shrinkWaiting(p *model.Partition) {
	if _, isInternal := internaltopic.TopicOf(p.Topic); isInternal {
		return
	}
	p.Losses = nil
	p.Facts = nil
	for _, cp := range p.Copies {
		cp.Shared = nil
		if cp.Log != nil {
			cp.Log.Shrink()
		}
	}
}

// afterCrash returns the plan's AfterCrash, which it adds if there is none.
func (b *builder) afterCrash() *plan.AfterCrash {
	p := b.Plan
	if c := &b.crashState; p.AfterCrash == nil {
		p.AfterCrash = new(plan.AfterCrash)
		if !b.HasBundles() {
			p.AfterCrash.OtherBrokers, p.AfterCrash.BundleFolder = b.bundledBrokers()
		}
		c.extensions, c.groups, c.lacking = map[*model.Partition]*tails.Extension{}, map[string]bool{}, map[string]bool{}
	}
	return p.AfterCrash
}

// noteUnextended lists a replica that the plan leaves short.
func (b *builder) noteUnextended(p *model.Partition, brokerID int32, reason string) {
	after := b.Plan.AfterCrash
	after.Unextended = append(after.Unextended, plan.Unextended{Partition: p.Name, Broker: brokerID, Reason: reason})
}

// noteRunning records the running brokers that prevent a needed extension of a partition.
func (b *builder) noteRunning(p *model.Partition) {
	if crash := p.PendingCrash(); crash == nil || crash.Shortest == nil {
		return
	}
	b.afterCrash().Partitions++
	b.cutShort = true
	for _, c := range tails.Running(p) {
		b.noteUnextended(p, c.Broker.ID, plan.ReasonRunning)
	}
}

// brokersThatPreventExtension returns those that noteRunning has recorded.
func (b *builder) brokersThatPreventExtension() map[int32]bool {
	if b.Plan.AfterCrash == nil {
		return nil
	}
	ids := map[int32]bool{}
	for _, u := range b.Plan.AfterCrash.Unextended {
		if u.Reason == plan.ReasonRunning {
			ids[u.Broker] = true
		}
	}
	return ids
}

// noteSkippingGroups records the groups that would skip records of the extended log.
func (b *builder) noteSkippingGroups(p *model.Partition, end int64) {
	groups := b.inc.Groups(b.Ctx)
	readers := groups.ReadersOf(p, nil, nil)
	for _, c := range groups.PositionsIn(p) {
		at := topics.GroupPosition{Commit: c, Meeting: readers.Meet(&c)}
		offset, needed := at.Reset()
		needed = needed && !at.Meeting.IsUpToClient
		// A damaged batch at the end of the longest log is not in the result, although a group may have read it.
		if !needed && c.Offset > end && !c.Deleted && !c.Pending {
			offset, needed = end, true
		}
		if needed && offset <= c.Offset {
			b.groups[c.Group] = true
			reset := plan.GroupReset{Group: c.Group, Share: c.Share, Topic: p.Topic, Partition: p.Number, Offset: min(offset, end)}
			if c.Share && !p.Cluster.Has(kafkacmd.ShareResetToOffset) {
				reset.ToTimeMs = &at.Meeting.ResetMs
			}
			b.Plan.AfterCrash.Resets = append(b.Plan.AfterCrash.Resets, reset)
		}
	}
}

// rewindPipelines moves the pipelines back to the last commit whose output survived, and reports whether any needs that or
// is in doubt.
func (b *builder) rewindPipelines(after *plan.AfterCrash) (needed bool) {
	for _, p := range b.inc.TracePipelines(b.Ctx) {
		if len(p.Rewinds) > 0 || p.Duplicates > 0 || p.Doubt != nil {
			needed = needed || p.Doubt != nil
			after.Pipelines = append(after.Pipelines, p)
		}
		for _, r := range p.Rewinds {
			needed, b.groups[p.ID()] = true, true
			i := slices.IndexFunc(after.Resets, func(x plan.GroupReset) bool {
				return x.Group == p.ID() && x.Topic == r.Topic && x.Partition == r.Partition
			})
			if i < 0 {
				after.Resets = append(after.Resets, plan.GroupReset{Group: p.ID(), Topic: r.Topic, Partition: r.Partition, Offset: r.To})
			} else {
				after.Resets[i].Offset = min(after.Resets[i].Offset, r.To)
			}
		}
	}
	return needed
}

// finishCrash decides on open transactions, and plans the partitions that waited for that.
func (b *builder) finishCrash() error {
	after, c := b.Plan.AfterCrash, &b.crashState
	if after == nil {
		return nil
	}
	if len(c.lacking) > 0 {
		return &NeedTails{lists.SortedKeys(c.lacking)}
	}
	result := c.resolver.Resolve(b.Reader, b.inc)
	c.batches, after.Transactions, after.StaleIDs = result.Batches, result.Transactions, result.StaleIDs
	rewinds := b.rewindPipelines(after)
	after.Groups = lists.SortedKeys(c.groups)
	c.resolver = opentxn.Resolver{FromBundles: c.resolver.FromBundles} // it refers to the partitions, which are freed one by one
	for i, p := range c.waiting {
		c.waiting[i] = nil
		b.planPartition(p)
		for _, cp := range p.Copies {
			if cp.Log != nil {
				cp.Log.Release()
			}
		}
	}
	forgotten := slices.ContainsFunc(after.Transactions, func(t plan.CrashTxn) bool { return t.EndedBy == plan.ByOperator })
	if !c.cutShort && !rewinds && !forgotten && len(after.StaleIDs) == 0 && !b.Plan.Extends() {
		b.Plan.AfterCrash = nil // nothing was lost, as when only the processes were killed
	}
	return b.Err()
}

// bundledBrokers returns the brokers with partitions that are given as bundles, and the name of their folder.
func (b *builder) bundledBrokers() (ids []int32, folder string) {
	for p := range b.inc.Case.AllPartitions() {
		if id := p.LogDir.Broker.ID; p.Collected != nil && !slices.Contains(ids, id) {
			ids, folder = append(ids, id), filepath.Base(filepath.Dir(p.Collected.LogDir.Bundle.Path))
		}
	}
	return ids, folder
}
