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

	"kafsck/incident/internal/controller"
	"kafsck/incident/internal/model"
	"kafsck/kraft"
)

// togetherMs is how far apart the controller fences brokers that died together: two sessions of
// the default length.
const togetherMs = 18_000

type judge struct {
	inputs  *model.Inputs
	cluster *model.Cluster
	p       *model.Partition
}

// Find sets p.Crashes. The leader must have been found.
func Find(in *model.Inputs, p *model.Partition) {
	if p.Cluster.Metadata == nil || len(p.Changes) == 0 || p.Ruling.Removed || p.Metadata.Foreign {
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
	began := &j.p.Changes[outage]
	members := j.inSync(outage)
	if slices.Contains(members, elected.Leader) {
		members = []int32{elected.Leader} // its log is the one that counts from now on
		if run := runAt(j.cluster, elected.Leader, began.Offset); run == nil || !run.Replaced.Recorded() || run.Replaced.Offset > elected.Offset {
			return // the same process came back
		}
	}
	if !elected.FromSnapshot && j.allCrashed(members, began.Offset) {
		j.addPast(j.describe(outage, began.TimeMs), elected)
	}
}

// restartsOfLeader finds a leader that registered again before the controller had fenced it.
// Controllers without ELR may leave it in place.
func (j judge) restartsOfLeader(i int) {
	c := &j.p.Changes[i]
	run := runAt(j.cluster, c.Leader, c.Offset)
	if run == nil || !run.Replaced.Recorded() || j.indexAt(run.Replaced.Offset) != i {
		return
	}
	if next := i + 1; next < len(j.p.Changes) && (j.p.Changes[next].FromSnapshot || j.p.Changes[next].Uncertain) {
		return // records in between are missing
	}
	if j.allCrashed(c.ISR, c.Offset) {
		j.addPast(j.describe(i, run.Replaced.TimeMs), c)
	}
}

func (j judge) addPast(c model.Crash, elected *kraft.Change) {
	c.Recorded, c.Leader, c.LeaderEpoch = true, elected.Leader, elected.LeaderEpoch
	if leader := j.p.Ruling.LeaderCopy; leader != nil {
		if resumed, ok := model.StartAtOrAfter(leader, c.LeaderEpoch); ok && leader.Log.LogStartOffset > resumed {
			return // retention has since removed that part of the log
		}
	}
	j.p.Crashes = append(j.p.Crashes, c)
}

// pending judges the newest state. outage is the change since which nobody leads, or -1.
func (j judge) pending(outage int) {
	last := len(j.p.Changes) - 1
	at, offset, ms := outage, j.cluster.Metadata.EndOffset, j.cluster.Metadata.EndTimeMs
	if outage < 0 {
		at = last
	} else {
		offset, ms = j.p.Changes[outage].Offset, j.p.Changes[outage].TimeMs
	}
	if !j.allCrashed(j.inSync(at), offset) {
		return
	}
	c := j.describe(at, ms)
	c.Pending, c.Recorded, c.Leader, c.LeaderEpoch = true, outage >= 0, -1, -1
	state := controller.At(&j.p.Changes[last], Rules(j.inputs, j.p), nil)
	c.MayLead = state.MayLead(func(b int32) bool { return RegistersClean(j.cluster, b) })
	if _, named := j.inputs.Options.Leaders[j.p.Name]; !named && !c.Single {
		c.Shortest = j.shortest(c.MayLead)
	}
	j.p.Crashes = append(j.p.Crashes, c)
}

// Rules returns the rules under which the controller elects a leader of p now. An unknown
// unclean.leader.election.enable counts as false, its default.
func Rules(in *model.Inputs, p *model.Partition) controller.Rules {
	rules := controller.RulesAt(p.Cluster.Metadata, controller.Now, p.Topic)
	rules.Unclean = in.UncleanSetting(p.Cluster, p.Topic).Enabled
	return rules
}

// shortest returns the possible leader with the least of the history, if it has lost the end of
// its log: another replica continues it, or it ends below a high watermark. A replica that was out
// of sync is short for another reason, which the candidates of a partition without a leader show.
func (j judge) shortest(mayLead []int32) *model.BrokerRef {
	live := j.p.ReadableLive()
	var possible []*model.Copy
	for _, c := range live {
		if c.Broker.Known && slices.Contains(mayLead, c.Broker.ID) {
			possible = append(possible, c)
		}
	}
	if len(possible) == 0 || len(live) < len(j.p.Live()) {
		return nil
	}
	short := slices.MinFunc(possible, func(a, b *model.Copy) int {
		return cmp.Or(cmp.Compare(a.Log.LogEndOffset, b.Log.LogEndOffset), cmp.Compare(a.Broker.ID, b.Broker.ID))
	})
	// Every member of the ISR or ELR has had all that lies below any high watermark.
	cut := func(c *model.Copy) bool {
		return slices.Contains(j.inSync(j.lastOutage()), c.Broker.ID) && slices.ContainsFunc(live, func(o *model.Copy) bool {
			watermark := o.Log.HighWatermark
			return watermark != nil && *watermark > c.Log.LogEndOffset && (o == c || model.Continues(o, c)) || c == short && model.Continues(o, c)
		})
	}
	if !slices.ContainsFunc(possible, cut) {
		return nil
	}
	return &short.Broker
}

// lastOutage is the change since which nobody leads, or else the newest.
func (j judge) lastOutage() int {
	i := len(j.p.Changes) - 1
	for i > 0 && j.p.Changes[i].Leader < 0 && j.p.Changes[i-1].Leader < 0 {
		i--
	}
	return i
}

// inSync returns the replicas that had every committed record at a change. A change that leaves
// nobody to lead has just removed the last of them from the ISR.
func (j judge) inSync(i int) []int32 {
	c := &j.p.Changes[i]
	members := slices.Concat(c.ISR, c.ELR, c.LastKnownELR)
	if c.Leader < 0 && i > 0 && !c.FromSnapshot {
		members = append(members, j.p.Changes[i-1].ISR...)
	}
	return slices.Compact(slices.Sorted(slices.Values(members)))
}

func (j judge) allCrashed(brokers []int32, offset int64) bool {
	return len(brokers) > 0 && !slices.ContainsFunc(brokers, func(b int32) bool { return !j.crashed(runAt(j.cluster, b, offset)) })
}

// describe lists the crashed processes of the replicas that were in sync at change i, and of those
// that the controller had just removed because they died at the same time.
func (j judge) describe(i int, ms int64) model.Crash {
	changes := j.p.Changes
	c := model.Crash{TimeMs: ms, Single: len(changes[i].Replicas) == 1}
	add := func(brokers []int32, offset int64) {
		for _, b := range brokers {
			run := runAt(j.cluster, b, offset)
			if !slices.ContainsFunc(c.Processes, func(p model.Process) bool { return p.Broker == b }) && j.crashed(run) {
				c.Processes = append(c.Processes, run.Process)
			}
		}
	}
	add(j.inSync(i), changes[i].Offset)
	for ; i > 0 && changes[i].TimeMs >= ms-togetherMs; i-- {
		add(changes[i-1].ISR, changes[i].Offset)
	}
	slices.SortFunc(c.Processes, func(a, b model.Process) int { return cmp.Compare(a.Broker, b.Broker) })
	return c
}

// indexAt returns the change that was in force at a metadata offset, or -1.
func (j judge) indexAt(offset int64) int {
	return sort.Search(len(j.p.Changes), func(i int) bool { return j.p.Changes[i].Offset > offset }) - 1
}

// UnderShortest calls find, which looks for what the leader lacks. Before the start after a crash
// there is no leader to rely on, so the shortest log that Kafka may elect takes its place.
func UnderShortest(p *model.Partition, find func() error) error {
	if c := p.PendingCrash(); c != nil && c.Shortest != nil {
		ruling, short := p.Ruling, p.LossBaseline()
		defer func() { p.Ruling = ruling }()
		p.Ruling.Leader, p.Ruling.LeaderCopy, p.Ruling.Judged = &short.Broker, short, true
	}
	return find()
}
