package starts

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// A broker whose clean shutdown marker is empty or gone leaves the ELR of all its partitions when it starts
// (ReplicationControlManager.handleBrokerShutdown). That protects a log which was moved aside, but can take another partition offline.

// EmptiesMarker reports whether .kafka_cleanshutdown has to be emptied when some logs are moved aside.
func (j *Judgement) EmptiesMarker(moved []verdict.OwnLog) bool {
	partitions, _ := j.NeedMarker()
	return j.facts.mayBeElected(moved...) && len(partitions) == 0
}

// MayBeElected reports whether the broker may be in the ISR or the ELR of some logs, unless its marker is emptied.
func (j *Judgement) MayBeElected(logs []verdict.OwnLog) bool { return j.facts.mayBeElected(logs...) }

// mayBeElected reports whether the broker may be in the ISR or the ELR of some logs.
func (f Facts) mayBeElected(logs ...verdict.OwnLog) bool {
	s := f.Metadata.OneDisk.Survey
	return slices.ContainsFunc(logs, func(x verdict.OwnLog) bool {
		if s == nil || s.Partitions[x.Name] == nil {
			return !x.IsUnelectable
		}
		p := s.Partitions[x.Name]
		return p.IsELRUnknown || slices.Contains(p.ISR, s.Broker) || slices.Contains(p.ELR, s.Broker)
	})
}

// NeedMarker returns the partitions that this broker would lead with its marker, and the brokers for which they wait without it.
func (j *Judgement) NeedMarker() (partitions []string, awaited []int32) {
	add := func(name string, others []int32) {
		if len(others) > 0 {
			partitions = append(partitions, name)
			awaited = lists.AppendNew(awaited, others...)
		}
	}
	disk := &j.facts.Metadata.OneDisk
	s := disk.Survey
	if s == nil {
		for _, x := range j.LogsOf(model.LastInSync) {
			if x.HasCleanMarker {
				add(x.Name, x.OtherELR)
			}
		}
		return partitions, awaited
	}
	isSelf := func(id int32) bool { return id == s.Broker }
	for _, name := range lists.SortedKeys(s.Partitions) {
		p := s.Partitions[name]
		choosesFromELR := p.Leader < 0 && len(p.ISR) == 0
		switch {
		case !disk.RegistersAsClean, !choosesFromELR, !slices.Contains(p.Replicas, s.Broker):
		case p.IsELRUnknown:
			add(name, lists.Without(p.Replicas, func(id int32) bool { return isSelf(id) || s.IsUp(id) }))
		case !slices.Contains(p.ELR, s.Broker):
		case len(p.ELR) == 1 && p.LastLeader != nil:
			add(name, lists.Without([]int32{*p.LastLeader}, isSelf))
		default:
			add(name, lists.Without(p.ELR, isSelf))
		}
	}
	return partitions, awaited
}

// markerSpared has a condition if the repair of a log that stays empties or removes the marker.
func (j *Judgement) markerSpared() []decision.Condition {
	if j.facts.Plan == nil || j.facts.Metadata.OneDisk.Survey == nil {
		return nil
	}
	moved := Names(j.Obstacles.Logs(decision.Refetch))
	repaired := lists.Without(j.facts.Plan.dropsMarker, func(name string) bool { return slices.Contains(moved, name) })
	if len(repaired) == 0 {
		return nil
	}
	return []decision.Condition{{Kind: decision.MarkerSpared, Partitions: repaired}}
}

// HeldByMarker returns the partitions whose repair has to wait, because another partition needs the marker.
func (j *Judgement) HeldByMarker() []string {
	if failed := j.Failed(j.markerSpared()); len(failed) > 0 {
		return failed[0].Partitions
	}
	return nil
}
