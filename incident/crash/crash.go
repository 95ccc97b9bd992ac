// Package crash decides whether all in-sync replicas of a partition crashed, and whether other
// evidence shows what that lost.
//
// Kafka acknowledges a record when all in-sync replicas have it in memory. It is safe as long as
// one of them stays up or shuts down cleanly. If none does, the partition continues from a log
// that may lack its end, and the followers truncate to match it.
package crash

import (
	"cmp"
	"slices"
	"sort"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/controller"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// togetherMs is how far apart the controller fences brokers that died together.
const togetherMs = 5_000

type judge struct {
	inputs  *model.Inputs
	cluster *model.Cluster
	*model.Partition
}

// Find sets p.Crashes. The leader must have been found.
func Find(in *model.Inputs, p *model.Partition) {
	hasHistory := p.Cluster.State != nil && len(p.Changes) > 0
	if !hasHistory || p.Ruling.Removed || p.Metadata.Foreign {
		return
	}
	j := judge{in, p.Cluster, p}
	outage := -1 // the change since which nobody has led
	for i := range p.Changes {
		c := &p.Changes[i]
		switch {
		case c.Uncertain:
			outage = -1
		case c.Leader < 0 && outage < 0:
			outage = i
		case c.Leader >= 0:
			if outage >= 0 {
				j.afterOutage(outage, c)
			} else if i > 0 && c.LeaderWritten && c.Unclean {
				j.afterTakeover(i)
			} else if i > 0 && c.LeaderWritten {
				j.afterHandover(i)
			}
			outage = -1
			j.restartsOfLeader(i)
		}
	}
	if !p.Stale {
		j.pending(outage)
	}
}

// afterOutage judges the election that ended a time without a leader.
func (j judge) afterOutage(outage int, elected *kraft.Change) {
	began := &j.Changes[outage]
	members := j.inSync(outage)
	resumed := slices.Contains(members, elected.Leader)
	if began.FromSnapshot && resumed && elected.Unclean {
		j.afterExpiredCrash(outage, elected)
		return
	}
	if resumed {
		if !j.restartedBefore(elected, began.Offset) {
			return // the same process came back
		}
		members = []int32{elected.Leader} // only the elected broker's log matters from now on
	}
	if !elected.FromSnapshot && j.allCrashed(members, began.Offset) {
		c := j.describe(outage, began.Offset, began.TimeMs)
		c.Resumed = resumed
		j.addPast(c, elected)
	}
}

// afterExpiredCrash records the crash of a last known leader that only its election shows. It crashed and registered
// again, so that the controller removed it from the ELR. A snapshot then replaced those records during the outage.
func (j judge) afterExpiredCrash(outage int, elected *kraft.Change) {
	began := &j.Changes[outage]
	c := j.describe(outage, began.Offset, began.TimeMs)
	c.Resumed = true
	if !slices.ContainsFunc(c.Processes, func(p model.Process) bool { return p.Broker == elected.Leader }) {
		c.Processes = append(c.Processes, model.Process{Broker: elected.Leader, BrokerEpoch: -1})
		lists.SortBy(c.Processes, func(p model.Process) int32 { return p.Broker })
	}
	j.addPast(c, elected)
}

// afterTakeover judges an unclean election without an outage. If such elections are enabled, the controller replaces the
// last in-sync replica in the same change that fences it.
func (j judge) afterTakeover(i int) {
	elected := &j.Changes[i]
	if !elected.FromSnapshot && j.allCrashed(j.inSync(i-1), elected.Offset) {
		j.addPast(j.describe(i-1, elected.Offset, elected.TimeMs), elected)
	}
}

// afterHandover judges an election from the ISR. Without ELR, a broker that registers again before
// the controller has fenced it stays in the ISR, and can take over from a dead leader at once.
func (j judge) afterHandover(i int) {
	before, elected := &j.Changes[i-1], &j.Changes[i]
	isRecorded := !elected.FromSnapshot && !before.Uncertain
	if isRecorded && j.restartedBefore(elected, elected.Offset) && j.allCrashed(before.ISR, elected.Offset) {
		c := j.describe(i, elected.Offset, elected.TimeMs)
		c.Resumed = true
		j.addPast(c, elected)
	}
}

// restartsOfLeader finds a leader that registered again before the controller had fenced it.
func (j judge) restartsOfLeader(i int) {
	changes := j.Changes
	state := &changes[i]
	run := runAt(j.cluster, state.Leader, state.Offset)
	if run == nil || !run.Replaced.Recorded() || j.indexAt(run.Replaced.Offset) != i {
		return
	}
	if next := i + 1; next < len(changes) && (changes[next].FromSnapshot || changes[next].Uncertain) {
		return // records in between are missing
	}
	if j.allCrashed(state.ISR, state.Offset) {
		c := j.describe(i, state.Offset, run.Replaced.TimeMs)
		c.Resumed, c.InPlace = true, true
		j.addPast(c, state)
	}
}

// restartedBefore reports whether the elected broker was restarted between the metadata offset, at which it was in sync,
// and its election.
func (j judge) restartedBefore(elected *kraft.Change, offset int64) bool {
	run := j.syncedRun(elected.Leader, offset)
	return run != nil && run.Replaced.Recorded() && run.Replaced.Offset < elected.Offset
}

// syncedRun returns the process that caught up with the leader and so put a broker in the ISR or ELR at a metadata
// offset, or nil. Usually that is the current process. It is the previous one if the broker kept its place through a
// restart while the leader was down, because the new process could not catch up then.
func (j judge) syncedRun(broker int32, offset int64) *model.Run {
	run := runAt(j.cluster, broker, offset)
	if run == nil {
		return nil
	}
	previous, i := runAt(j.cluster, broker, run.Registered.Offset-1), j.indexAt(run.Registered.Offset)
	changes := j.Changes
	keptItsPlace := i >= 0 && changes[i].Leader >= 0 && slices.Contains(changes[i].ISR, broker)
	if previous == nil || !keptItsPlace {
		return run
	}
	soon := run.Registered.TimeMs + j.cluster.Timing.Fencing().LongestMs
	leader := runAt(j.cluster, changes[i].Leader, changes[i].Offset)
	// The leader was dead already if the controller noticed that soon after this broker had registered.
	leaderWasDown := leader != nil && leader.Down.Recorded() && leader.Down.TimeMs <= soon
	if !leaderWasDown || changes[j.indexAt(offset)].TimeMs > soon {
		return run
	}
	return previous
}

// addPast records a crash that an election has ended. While the controller still hands a partition
// among dead brokers, one crash can seem to end several times; the last time counts.
func (j judge) addPast(c model.Crash, elected *kraft.Change) {
	c.Recorded, c.Leader, c.LeaderEpoch = true, elected.Leader, elected.LeaderEpoch
	j.Crashes = slices.DeleteFunc(j.Crashes, func(old model.Crash) bool {
		return lists.ContainsAny(old.Processes, c.Processes)
	})
	j.Crashes = append(j.Crashes, c)
}

// pending judges the newest state. outage is the change since which nobody leads, or -1.
func (j judge) pending(outage int) {
	changes := j.Changes
	last := len(changes) - 1
	cluster := j.cluster
	if len(cluster.Runs) == 0 {
		j.beforeFirstStart(&changes[last])
		return
	}
	at, offset, ms := outage, cluster.State.EndOffset, cluster.State.EndTimeMs
	if outage < 0 {
		if j.serves(changes[last].Leader) {
			return
		}
		at = last
	} else {
		offset, ms = changes[outage].Offset, changes[outage].TimeMs
	}
	setting := j.inputs.UncleanSetting(cluster, j.Topic)
	unclean := setting.Enabled
	if !j.allCrashed(j.inSync(at), offset) {
		if outage >= 0 {
			outlook := Outlook(j.Partition, unclean)
			j.Ruling.MayLead = outlook.MayLead
			j.Ruling.Awaited = outlook.Awaited
			j.Ruling.NeedsUnclean = len(outlook.MayLead) == 0
			j.Ruling.IsShutDown = !unclean && !j.Ruling.NeedsUnclean && !slices.ContainsFunc(changes[last].Replicas, j.mayNotHaveFlushed)
			j.Ruling.LacksUncleanSetting = j.Ruling.IsShutDown && setting.Unknown
		}
		return
	}
	c := j.describe(at, offset, ms)
	c.Pending, c.Recorded, c.Leader, c.LeaderEpoch = true, outage >= 0, -1, -1
	outlook := Outlook(j.Partition, unclean)
	c.MayLead, c.Awaited = outlook.MayLead, outlook.Awaited
	j.Ruling.NeedsUnclean = outage >= 0 && len(outlook.MayLead) == 0
	j.Ruling.MayLead = c.MayLead
	if _, named := j.inputs.Options.Leaders[j.Name]; !named && !c.Single {
		c.Shortest = j.shortest(&c, j.inSync(at))
	}
	j.Crashes = append(j.Crashes, c)
}

// beforeFirstStart judges rebuilt metadata, in which no broker has registered yet. Only the disks show how the brokers
// went down then.
func (j judge) beforeFirstStart(state *kraft.Change) {
	live := j.Live()
	intact := func(c *model.Copy) bool {
		b := j.cluster.Broker(c.Broker.ID)
		return b == nil || shutDownCleanly(b) || !j.cluster.Disks[b].Window.LostPower
	}
	if len(live) == 0 || slices.ContainsFunc(live, intact) {
		return
	}
	c := model.Crash{TimeMs: -1, Pending: true, Leader: -1, LeaderEpoch: -1, MayLead: state.ISR, Single: len(state.Replicas) == 1}
	for _, id := range state.ISR {
		c.Processes = append(c.Processes, model.Process{Broker: id, BrokerEpoch: -1})
	}
	j.Ruling.MayLead, j.Crashes = c.MayLead, append(j.Crashes, c)
}

// serves reports whether the newest process of a broker is unfenced and has not crashed. A leader that restarted
// without losing its place serves again as soon as it is unfenced, although the partition's state never changes.
func (j judge) serves(broker int32) bool {
	run := runAt(j.cluster, broker, j.cluster.State.EndOffset)
	return run != nil && !run.Down.Recorded() && !j.crashed(run)
}

// Outlook says who becomes leader of a partition whose metadata name no leader, or a crashed one.
// unclean is unclean.leader.election.enable.
func Outlook(p *model.Partition, unclean bool) controller.Outlook {
	cl, last := p.Cluster, lists.LastOrNil(p.Changes)
	rules := controller.RulesAt(cl.State, clusterstate.Now, p.Topic)
	rules.Unclean = unclean
	up := lists.Without(last.Replicas, func(b int32) bool { return !model.IsInService(cl, b) || slices.Contains(last.ISR, b) })
	state := controller.At(last, rules, up)
	clean := func(b int32) bool { return !slices.Contains(last.ISR, b) && registersClean(cl, b) }
	// A marker is missing from a copy of "DIR/*", but also after a repair, so both outcomes count.
	ifCopied := state.Outlook(clean)
	ifRemoved := state.Outlook(func(b int32) bool { return clean(b) && !lacksMarker(cl, b) })
	return controller.Outlook{
		MayLead: lists.Distinct(slices.Concat(ifCopied.MayLead, ifRemoved.MayLead)),
		Awaited: lists.Distinct(slices.Concat(ifCopied.Awaited, ifRemoved.Awaited)),
	}
}

// shortest returns the possible leader with the shortest log, provided that an in-sync replica has lost the end of its
// log. A replica that was out of sync does not count, because it is short for another reason; Partition.Candidates
// covers that case.
func (j judge) shortest(crash *model.Crash, inSync []int32) *model.BrokerRef {
	// A plan truncates a diverged replica if two others agree, so its length then says nothing about the crash. With
	// fewer, the operator has to choose the leader.
	readable := j.ReadableLive()
	newest := model.MostRecent(readable)
	live := lists.Without(readable, func(c *model.Copy) bool { return c.Log.DivergesFrom(newest.Log) })
	if len(live) < 2 {
		live = readable
	}
	among := func(brokers []int32) []*model.Copy {
		return lists.Without(live, func(c *model.Copy) bool { return !c.Broker.In(brokers) })
	}
	// A diverged replica comes last. An export leaves out the records of the baseline, and the steps prefer the newest
	// history, which would truncate them.
	diverged := func(c *model.Copy) int { return model.BoolToInt(c.Log.DivergesFrom(newest.Log)) }
	// Of equal logs, one that Kafka elects comes first, so that a gap in another one is no loss.
	unlikely := func(c *model.Copy) int { return model.BoolToInt(!c.Broker.In(crash.MayLead)) }
	byLength := func(a, b *model.Copy) int {
		byEnd := cmp.Or(cmp.Compare(a.Log.LogEndOffset, b.Log.LogEndOffset), cmp.Compare(intactEnd(a), intactEnd(b)))
		return cmp.Or(diverged(a)-diverged(b), byEnd, unlikely(a)-unlikely(b), cmp.Compare(a.Broker.ID, b.Broker.ID))
	}
	// A member of the ISR or ELR once had every offset below any replica's high watermark. Any other replica had at
	// least the offsets below its own.
	belowWatermark := func(c *model.Copy) bool {
		return slices.ContainsFunc(live, func(o *model.Copy) bool {
			watermark := o.Log.HighWatermark
			if watermark == nil || *watermark <= c.Log.LogEndOffset {
				return false
			}
			return o == c || (slices.Contains(inSync, c.Broker.ID) && model.Continues(o, c))
		})
	}
	var crashed []int32
	for _, p := range crash.Processes {
		crashed = append(crashed, p.Broker)
	}
	// A cut of less than a checkpoint interval stays above every high watermark. It shows only as
	// a difference between replicas that went down together.
	cut := func(c *model.Copy) bool {
		run := runAt(j.cluster, c.Broker.ID, j.cluster.State.EndOffset)
		together := run != nil && (!run.Down.Recorded() || run.Down.TimeMs >= crash.TimeMs-togetherMs)
		isLonger := func(o *model.Copy) bool { return model.Continues(o, c) }
		return belowWatermark(c) || (together && slices.ContainsFunc(live, isLonger))
	}
	if slices.ContainsFunc(among(crashed), cut) {
		// Any of them may be elected, because the expected one may fail to start, and the controller's own properties
		// may allow unclean elections.
		return &slices.MinFunc(among(slices.Concat(crashed, crash.MayLead)), byLength).Broker
	}
	if possible := among(crash.MayLead); len(possible) > 0 {
		short := slices.MinFunc(possible, byLength)
		outgrown := slices.Contains(inSync, short.Broker.ID) && slices.ContainsFunc(live, func(o *model.Copy) bool { return model.Continues(o, short) })
		// The records of a diverged replica must be saved first, whichever of the others leads.
		if outgrown || len(live) < len(readable) {
			return &short.Broker
		}
	}
	return nil
}

// inSync returns the replicas that had every committed record at a change. A change that leaves
// nobody to lead has just removed the last of them from the ISR.
func (j judge) inSync(i int) []int32 {
	c := &j.Changes[i]
	members := slices.Concat(c.ISR, c.ELR, c.LastKnownELR)
	if c.Leader < 0 && i > 0 && !c.FromSnapshot {
		members = append(members, j.Changes[i-1].ISR...)
	}
	return lists.Distinct(members)
}

func (j judge) allCrashed(brokers []int32, offset int64) bool {
	return len(brokers) > 0 && !slices.ContainsFunc(brokers, func(b int32) bool { return !j.crashed(j.syncedRun(b, offset)) })
}

// describe lists the crashed processes of the replicas that were in sync at change i, and of those
// that the controller had just removed because they died at the same time. judgedAt is the metadata
// offset at which allCrashed found them.
func (j judge) describe(i int, judgedAt, ms int64) model.Crash {
	changes := j.Changes
	c := model.Crash{TimeMs: ms, Single: len(changes[i].Replicas) == 1, MaybeRestored: j.Stale && j.cluster.StateFromZooKeeper()}
	add := func(brokers []int32, offset int64) {
		for _, b := range brokers {
			run := j.syncedRun(b, offset)
			if !slices.ContainsFunc(c.Processes, func(p model.Process) bool { return p.Broker == b }) && j.crashed(run) {
				c.Processes = append(c.Processes, run.Process)
				if run.Down.Recorded() && run.Down.TimeMs > 0 {
					seenMs, isLate := clusterstate.LastSeenMs(j.cluster.State, j.cluster.Timing, run.Registered.Offset, run.Down.Offset, run.Down.TimeMs)
					c.LeadMs = max(c.LeadMs, ms-seenMs)
					if run.IsDownDated(j.cluster.State) {
						c.Down = append(c.Down, model.Downtime{Broker: b, TimeMs: seenMs})
					}
					c.NoticedLate = c.NoticedLate || isLate
				}
			}
		}
	}
	add(j.inSync(i), changes[i].Offset)
	add(j.inSync(i), judgedAt) // the metadata may show a broker's process only after the change
	// A broker that a reassignment has removed left the ISR for that reason. If it is added again, it begins with an empty log.
	assigned := changes[i].Replicas
	for ; i > 0 && changes[i].TimeMs >= ms-togetherMs; i-- {
		assigned = lists.Without(assigned, func(b int32) bool { return !slices.Contains(changes[i].Replicas, b) })
		add(lists.Without(changes[i-1].ISR, func(b int32) bool { return !slices.Contains(assigned, b) }), changes[i].Offset)
	}
	lists.SortBy(c.Processes, func(a model.Process) int32 { return a.Broker })
	return c
}

// indexAt returns the change that was in force at a metadata offset, or -1.
func (j judge) indexAt(offset int64) int {
	return sort.Search(len(j.Changes), func(i int) bool { return j.Changes[i].Offset > offset }) - 1
}

// intactEnd returns the offset after a log's last intact batch. Its start truncates the damaged ones that follow.
func intactEnd(c *model.Copy) int64 {
	if last := lists.LastOrNil(c.Log.Lineage); last != nil && model.HasUnreadableBytes(c) {
		return last.To
	}
	return c.Log.LogEndOffset
}

// UnderShortest calls find, which looks for what the leader lacks. Before the start after a crash
// there is no leader to rely on, so the shortest log that Kafka may elect takes its place.
func UnderShortest(p *model.Partition, find func() error) error {
	if c := p.PendingCrash(); c != nil && c.Shortest != nil && p.Ruling.Basis != model.LeaderByCluster {
		ruling, short := p.Ruling, p.LossBaseline()
		defer func() { p.Ruling = ruling }()
		p.Ruling.Leader, p.Ruling.LeaderCopy, p.Ruling.Judged = &short.Broker, short, true
	}
	return find()
}
