package verdict

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"kafsck/broker"
	"kafsck/diff"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/internal/lists"
)

// FactsOf returns the facts of a partition. It is the only function in this package that needs open logs, so a
// partition loaded from a shard must already contain its facts.
func FactsOf(p *model.Partition) *model.Facts {
	if p.Facts != nil {
		return p.Facts
	}
	f := new(model.Facts)
	if p.Cluster == nil {
		return f
	}
	f.OwnLogs = p.OwnLogs
	f.HasOwnLogs = true
	f.UncomparedDirs = UncomparedDirs(p)
	findUnkept(p, f)
	findVisits(p, f)
	if !p.Metadata.Foreign {
		findTakeovers(p, f) // history counts the elections of a deleted topic too
	}
	if p.Ruling.Removed || p.Metadata.Foreign {
		return f
	}
	f.HasRecords = p.HasRecords()
	f.Locked = lockedReplicas(p)
	findExtension(p, f)
	f.MayHaveCrashed = p.MayHaveCrashed()
	f.LosesIfAllDown = p.LosesIfAllDown()
	findStopped(p, f)
	findLeaders(p, f)
	findUnchecked(p, f)
	findPeriods(p, f)
	if len(f.Harmful)+len(p.Cluster.Dead)+len(p.Cluster.EmptyDisks) > 0 {
		f.Voters = model.VoterIDs(p.Cluster)
		f.DynamicQuorum = p.Cluster.Metadata != nil && p.Cluster.Metadata.KRaftVersion > 0
	}
	return f
}

func findExtension(p *model.Partition, f *model.Facts) {
	crash := p.PendingCrash()
	if crash == nil {
		return
	}
	x := tails.Of(p)
	if x == nil {
		f.Extend = crash.Shortest != nil && !p.Cluster.NoOutage && isWorthOutage(p)
		for _, c := range tails.Running(p) {
			f.Running = Union(f.Running, c.Broker)
		}
		return
	}
	f.Extend = crash.Shortest != nil || p.NeedsExtension()
	requests := x.Requests()
	for _, r := range x.Replicas {
		c := r.Copy
		if f.Extensible = f.Extensible || len(r.Takes) > 0; r.Obstacle != "" {
			f.Unextended = Union(f.Unextended, c.Broker)
		}
		if !c.Readable() || !c.Log.FromBundle() {
			continue
		}
		in := c.Log.Partition.Collected.LogDir.Bundle
		b := model.BundledBroker{Name: c.Broker.Name, Bundle: strings.TrimSuffix(in.Name, bundle.Extension)}
		for _, d := range in.LogDirs {
			b.Dirs = append(b.Dirs, d.Source)
		}
		b.LacksTails = slices.ContainsFunc(requests, func(r tails.Request) bool { return r.Source.Broker == c.Broker })
		f.Bundles = append(f.Bundles, b)
		f.BundleFolder = bundleFolder(c)
	}
}

// bundleFolder returns the name of the folder that has a copy's bundle.
func bundleFolder(c *model.Copy) string {
	return filepath.Base(filepath.Dir(c.Log.Partition.Collected.LogDir.Bundle.Path))
}

// hasCounted reports whether a partition lacks records that may have been committed, under any possible leader.
func hasCounted(p *model.Partition) bool {
	return slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() }) || slices.ContainsFunc(p.Candidates, Loses)
}

// isWorthOutage reports whether some replica may have records that a possible leader lacks, and that may have been committed.
func isWorthOutage(p *model.Partition) bool {
	hasUnread := len(p.ReadableLive()) < len(p.Live())
	mayBeKept := func(l model.Loss) bool {
		return l.Counts() && (hasUnread || len(l.Copies)+len(l.AskFor)+len(l.MayHaveMore) > 0)
	}
	loses := func(c model.Candidate) bool { return slices.ContainsFunc(c.Losses, mayBeKept) }
	return slices.ContainsFunc(p.Losses, mayBeKept) || slices.ContainsFunc(p.Candidates, loses)
}

// findStopped finds the replicas that are down, and the followers that stay diverged after a start. The metadata may be
// too old to show that a follower is down, but a follower that still has records which its leader has replaced cannot
// be running.
func findStopped(p *model.Partition, f *model.Facts) {
	crashed := func(id int32) bool {
		crash := p.PendingCrash()
		return crash != nil && slices.ContainsFunc(crash.Processes, func(x model.Process) bool { return x.Broker == id })
	}
	for _, c := range p.Live() {
		down := (c.Disk != nil && c.Activity().LooksStopped) || crashed(c.Broker.ID)
		// An idle broker's files do not show that it is down, and only a running replica can be elected.
		isFenced := !model.MayBeInService(p.Cluster, c.Broker.ID) && !c.Hot()
		down = down || (isFenced && NeedsUncleanElection(p))
		for i := range p.Divergences {
			d := &p.Divergences[i]
			if d.Ruled && d.B == c && Matters(d) && (d.Kind == diff.EpochFork || d.Kind == diff.ContentFork) && p.PendingCrash() == nil {
				down = down || !c.Hot()
				// A follower drops the records below its leader's log start, whatever they are.
				if to := TruncatedTo(p, d.A, c); to > max(d.From, p.LatestLogStart(d.A)) || splitsBatch(c, to) {
					f.Forked = Union(f.Forked, c.Broker)
				}
			}
			// A restore of lost records gives new values to the keys that the follower had compacted against them.
			if d.B == c && followerLacksKeys(d) && !slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() }) {
				f.Forked = Union(f.Forked, c.Broker)
			}
		}
		if down && !slices.Contains(f.Running, c.Broker) {
			f.Stopped = Union(f.Stopped, c.Broker)
		}
	}
	for _, id := range append(p.AbsentReplicas().NotGiven, emptyBrokers(p)...) {
		mayHaveReturned := p.Cluster.IsAbsent(id) && model.MayBeInService(p.Cluster, id)
		if crashed(id) || (!model.IsInService(p.Cluster, id) && !mayHaveReturned) {
			f.Stopped = Union(f.Stopped, BrokerRefs(id)...)
		}
	}
	unnoticed := unnoticedNewDisks(p)
	f.StartsEmpty = len(unnoticed) > 0
	f.Stopped = Union(f.Stopped, BrokerRefs(slices.Concat(p.EmptyLeaders(), unnoticed)...)...)
}

// unnoticedNewDisks returns the brokers that have lost their replica with a disk, although the metadata show them as running.
func unnoticedNewDisks(p *model.Partition) []int32 {
	last := p.Metadata.Last()
	if last == nil {
		return nil
	}
	return lists.Filter(last.Replicas, func(id int32) bool {
		return p.LacksDirectory(id) && p.Cluster.HasUnusedDisk(id) && model.IsInService(p.Cluster, id)
	})
}

// emptyBrokers returns the assigned brokers whose disks are formatted, and have not been used since.
func emptyBrokers(p *model.Partition) []int32 {
	last := p.Metadata.Last()
	if last == nil || p.Stale {
		return nil
	}
	return lists.Filter(last.Replicas, func(id int32) bool {
		b := p.Cluster.Broker(id)
		isUnused := b != nil && !b.HasPartitions() && !b.HasMetadataLog()
		return isUnused && !slices.Contains(p.Cluster.Dead, id)
	})
}

// splitsBatch reports whether an offset is inside one of a copy's batches. A follower that truncates there drops the
// entire batch but fetches only from that offset, which leaves a gap that Kafka never fills.
func splitsBatch(c *model.Copy, offset int64) bool {
	defer c.Log.Release()
	for b, err := range c.Log.Blocks(offset, offset+1) {
		return err == nil && b.Base < offset
	}
	return false
}

// findLeaders uses the controller model to find which replicas may be elected, and the truncation model to find what
// each election would lose.
func findLeaders(p *model.Partition, f *model.Facts) {
	crash, dead := p.PendingCrash(), func(id int32) bool { return slices.Contains(p.Cluster.Dead, id) }
	var last struct{ replicas, isr []int32 }
	ledByDead := false
	if n := len(p.Changes); n > 0 && !p.Stale {
		c := &p.Changes[n-1]
		last.replicas, last.isr, ledByDead = c.Replicas, c.ISR, dead(c.Leader)
	}
	switch {
	case crash != nil:
		f.MayLead, f.Awaited = crash.MayLead, crash.Awaited
	case ledByDead, p.Ruling.Leader != nil && slices.Contains(p.EmptyLeaders(), p.Ruling.Leader.ID):
		f.MayLead = last.isr
	case p.Ruling.Leader != nil:
		if isr := p.Ruling.Eligible; len(isr) > 1 && slices.ContainsFunc(isr, func(id int32) bool { return lacksCommitted(p, id) }) {
			f.ShortISR = slices.Sorted(slices.Values(isr))
		}
		return
	case len(last.replicas) == 0: // without the ISR, any replica may be elected
		for _, c := range p.Live() {
			f.MayLead = append(f.MayLead, c.Broker.ID)
		}
	default:
		f.MayLead = p.Ruling.MayLead
		f.Awaited = p.Ruling.Awaited
	}
	waitsForDead := slices.ContainsFunc(slices.Concat(f.MayLead, f.Awaited), dead)
	f.MayLead = slices.DeleteFunc(slices.Clone(f.MayLead), dead)
	// If all who may lead are running, the controller has not elected them by itself, and may prefer a new, empty disk.
	isOverdue := slices.ContainsFunc(last.replicas, dead) && !slices.ContainsFunc(f.MayLead, func(id int32) bool { return !model.IsInService(p.Cluster, id) })
	staysLeaderless := len(f.MayLead) == 0 || (waitsForDead && crash != nil) || (isOverdue && !ledByDead)
	alive := lists.Without(last.replicas, dead)
	if len(alive) > 0 && staysLeaderless {
		f.NeedsElection, f.Awaited, f.MayLead = true, nil, sortedIDs(f.MayLead, uncleanChoices(p, alive)...)
	}
	for _, c := range p.Live() {
		if isHarmful(p, f, c) {
			f.Harmful = append(f.Harmful, c.Broker.ID)
		}
	}
	addEmptyReplicas(p, f, alive)
}

// addEmptyReplicas counts those brokers as harmful that may be elected with an empty log. alive are the assigned
// brokers that are not dead.
func addEmptyReplicas(p *model.Partition, f *model.Facts, alive []int32) {
	for _, id := range f.MayLead {
		if !p.LacksDirectory(id) {
			continue
		}
		f.Harmful = append(f.Harmful, id)
		f.NoDirectory = append(f.NoDirectory, id)
		if !model.IsInService(p.Cluster, id) {
			f.Stopped = Union(f.Stopped, BrokerRefs(id)...)
		}
	}
	if !p.HasRecords() {
		return
	}
	f.Harmful = lists.AppendNew(f.Harmful, emptyBrokers(p)...)
	if f.NeedsElection { // It takes a later replica if the first one has to stay down for the sake of another partition.
		f.Harmful = lists.AppendNew(f.Harmful, lists.Filter(alive, p.LacksDirectory)...)
	}
}

// uncleanChoices returns the replicas that an unclean election may choose, which takes the first running one of the
// assignment. A reassignment can have put a broker first that has no directory yet. It has to start last, so the choice
// then falls on the next one.
func uncleanChoices(p *model.Partition, assigned []int32) []int32 {
	if at := slices.IndexFunc(assigned, func(id int32) bool { return !p.LacksDirectory(id) }); at >= 0 {
		return assigned[:at+1]
	}
	return assigned
}

// lacksCommitted reports whether a broker's replica ends below the high watermark of any replica.
func lacksCommitted(p *model.Partition, id int32) bool {
	live := p.ReadableLive()
	i := slices.IndexFunc(live, func(c *model.Copy) bool { return c.Broker.ID == id })
	return p.LacksDirectory(id) || i >= 0 && slices.ContainsFunc(live, func(c *model.Copy) bool {
		return c.Log.HighWatermark != nil && *c.Log.HighWatermark > live[i].Log.LogEndOffset
	})
}

// isHarmful reports whether electing leader would make another replica truncate records that the export does not preserve.
func isHarmful(p *model.Partition, f *model.Facts, leader *model.Copy) bool {
	if !leader.Readable() {
		return true
	}
	if f.Extend && !f.Extensible && !slices.Contains(f.Unextended, leader.Broker) {
		return false // it has the longest log, and only a diverged replica is truncated
	}
	if i := slices.IndexFunc(p.Candidates, func(c model.Candidate) bool { return c.Leader == leader.Broker }); i >= 0 && !f.Extend {
		return Loses(p.Candidates[i])
	}
	baseline := p.LossBaseline()
	return slices.ContainsFunc(p.ReadableLive(), func(follower *model.Copy) bool {
		kept := follower.Log.LogEndOffset
		if baseline != nil && baseline != follower && !f.Extend {
			kept = TruncatedTo(p, baseline, follower) // the export has all records from this offset on
		}
		return follower != leader && TruncatedTo(p, leader, follower) < kept
	})
}

// TruncatedTo returns where a follower's log ends once it has truncated to match a leader.
func TruncatedTo(p *model.Partition, leader, follower *model.Copy) int64 {
	release, _ := p.Cluster.ReleaseFor(broker.Version{}, false)
	lead, follow := leader.BrokerState(release), follower.BrokerState(release)
	next := max(lead.Epochs.Latest(), follow.Epochs.Latest()) + 1
	return broker.Truncate(release.Era(), broker.BecomeLeader(lead, next), follow).To
}

// findUnchecked finds the missing disks that a start depends on. Those of the brokers that have to start may be dead or
// damaged. A stopped broker's metadata ends when it stopped, so without newer metadata any missing broker may have been
// elected since.
func findUnchecked(p *model.Partition, f *model.Facts) {
	// Metadata from before the loss of a disk do not show whether its broker was the last in-sync replica by then.
	if f.StartsEmpty && len(f.NoDirectory) == 0 {
		f.Unchecked = lists.Filter(model.VoterIDs(p.Cluster), p.Cluster.IsAbsent)
	}
	absent := p.AbsentReplicas().NotGiven
	if len(absent) == 0 {
		return
	}
	current := p.Cluster.StateFromZooKeeper() || slices.ContainsFunc(p.Cluster.Brokers, p.Cluster.IsDedicatedController)
	for _, id := range absent {
		leads := p.Ruling.Leader != nil && p.Ruling.Leader.ID == id || slices.Contains(f.MayLead, id)
		if leads || !current || slices.Contains(f.Stopped, BrokerRefs(id)[0]) {
			f.Unchecked = lists.AppendNew(f.Unchecked, id)
		}
	}
}

// BrokerRefs converts broker ids to references.
func BrokerRefs(ids ...int32) (refs []model.BrokerRef) {
	for _, id := range ids {
		refs = Union(refs, model.BrokerRef{ID: id, Known: true, Name: strconv.Itoa(int(id))})
	}
	return refs
}

// sortedIDs returns the ids of list and more, each once. It does not modify list.
func sortedIDs(list []int32, more ...int32) []int32 {
	if !slices.ContainsFunc(more, func(id int32) bool { return !slices.Contains(list, id) }) {
		return list
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(list, more))))
}

// BrokerNamed returns the broker that a finding names by its id or its folder. It returns nothing for an empty name.
func BrokerNamed(name string) []model.BrokerRef {
	if id, err := strconv.ParseInt(name, 10, 32); err == nil {
		return BrokerRefs(int32(id))
	}
	if name == "" {
		return nil
	}
	return []model.BrokerRef{{ID: -1, Name: name}}
}
