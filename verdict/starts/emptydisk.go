package starts

import (
	"slices"

	"kafsck/format/restorecall"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// EmptyDisk describes a broker whose log directories have no partition.
type EmptyDisk struct {
	// Survey is nil unless the running cluster has answered.
	Survey *restorecall.Survey
	// Free has the free bytes of each directory, and Device its file system. Both may be nil.
	Free   map[string]int64
	Device map[string]uint64
}

// JudgeEmptyDisk returns the judgement on a node that has neither logs nor metadata. Such a disk shows nothing, so only the
// cluster can show an obstacle.
func JudgeEmptyDisk(disk EmptyDisk) *Judgement {
	f := Facts{Case: new(verdict.Case), Metadata: new(verdict.Metadata), IsOneDisk: true}
	if disk.Survey != nil {
		s := withStoppedBroker(disk.Survey)
		f.Case = &verdict.Case{Asked: verdict.Asked{Survey: s}}
		f.Metadata.OneDisk = verdict.OneDisk{Survey: s, Free: disk.Free, Device: disk.Device}
	}
	j := &Judgement{facts: f, isOfEmptyDisk: true}
	j.Obstacles = j.inAnswer()
	if s := f.Case.Asked.Survey; mayVote(s) && s != nil && s.Quorum != nil {
		j.Obstacles.addIf(s.Quorum.IsDynamic, decision.DeadNode) // the quorum knows a voter by its old disk
	}
	return j
}

// Survey returns the answer of the cluster on which the conditions are tested, or nil.
func (j *Judgement) Survey() *restorecall.Survey { return j.facts.Metadata.OneDisk.Survey }

// withStoppedBroker gives an answer the id of the only node that is down, if the disk has not shown one.
func withStoppedBroker(s *restorecall.Survey) *restorecall.Survey {
	if s.Broker != restorecall.AnyStopped {
		return s
	}
	stopped := slices.Clone(s.Silent)
	for _, p := range s.Partitions {
		stopped = lists.AppendNew(stopped, lists.Without(p.Replicas, s.IsUp)...)
	}
	if q := s.Quorum; q != nil {
		stopped = lists.AppendNew(stopped, lists.Without(q.Voters, func(id int32) bool { return slices.Contains(q.Following, id) })...)
	}
	if len(stopped) != 1 {
		return s
	}
	named := *s
	named.Broker = stopped[0]
	return &named
}

// mayVote reports whether the answer, which may be nil, leaves open that the node is a voter.
func mayVote(s *restorecall.Survey) bool {
	if s == nil || s.Quorum == nil {
		return s == nil || !s.UsesZooKeeper
	}
	if s.Broker == restorecall.AnyStopped {
		return len(s.Quorum.Following) < len(s.Quorum.Voters)
	}
	return slices.Contains(s.Quorum.Voters, s.Broker)
}

func (j *Judgement) emptyDiskConditions() []decision.Condition {
	list := []decision.Condition{{Kind: decision.PartitionsLed}}
	if j.Survey() != nil {
		list[0].Except = decision.OnlyReplica
	}
	if mayVote(j.Survey()) {
		list = append(list, decision.Condition{Kind: decision.VotersFollow})
	}
	return append(list, j.spaceFree()...)
}

// OnlyReplicas returns the partitions that have no other replica than that of the broker.
func OnlyReplicas(s *restorecall.Survey) []string {
	return lists.Filter(lists.SortedKeys(s.Partitions), func(name string) bool { return len(s.Partitions[name].Replicas) == 1 })
}
