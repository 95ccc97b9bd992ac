package quorum

import (
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/replica/copywindow"
)

// Assess fills Cluster.Quorum.
func Assess(inc *model.Inputs, cl *model.Cluster) {
	// A separate controller has nothing but its metadata, so its new disk is judged like any other.
	cl.Dead = lists.Without(cl.Dead, func(id int32) bool { return !cl.IsBroker(id) && cl.MayBeNewVoterDisk(id) })
	voters := model.VoterIDs(cl)
	if len(voters) == 0 || cl.UsesZooKeeper() {
		return
	}
	cl.Quorum = model.Quorum{ClusterID: cl.ID, Dynamic: isDynamic(cl), Voters: voters}
	q := &cl.Quorum
	if q.Dynamic {
		q.Addressed = rebuildFlags(cl)
		q.Replaced = replacedVoters(cl)
	}
	q.Removed = lists.Filter(cl.Dead, func(id int32) bool { return cl.WasVoter(id) && !slices.Contains(voters, id) })
	q.Restored = lists.Filter(voters, func(id int32) bool {
		own := ownCopy(cl, cl.Broker(id))
		return slices.Contains(cl.Dead, id) && own != nil && own.Log.EndOffset > 0
	})
	if len(inc.Clusters) > 1 { // the other nodes may only have a wrong cluster id
		return
	}
	q.Outage = findOutage(inc, cl)
	if q.Outage == nil {
		q.Unseen = decisiveVoters(inc, cl)
	}
}

// decisiveVoters returns the voters that were not seen, if the inputs look like all that is left of a cluster whose quorum
// depends on them.
func decisiveVoters(inc *model.Inputs, cl *model.Cluster) []int32 {
	unseen := unseenNodes(cl)
	lacksBrokers := cl.Metadata == nil || slices.ContainsFunc(unseen, cl.IsBroker)
	voters := len(cl.Quorum.Voters)
	able := voters - len(unseen) - len(deadVoters(cl)) - len(cl.Quorum.Replaced)
	if wasServing(inc) || lacksBrokers || able > voters/2 {
		return nil
	}
	return unseen
}

// wasServing reports whether a broker is proved to have been running with a quorum when it was copied.
func wasServing(inc *model.Inputs) bool {
	return slices.ContainsFunc(inc.HotCopies, func(h model.HotCopy) bool { return h.Proved })
}

// unseenNodes returns the voters and registered brokers that are neither among the inputs nor dead.
func unseenNodes(cl *model.Cluster) []int32 {
	nodes := model.VoterIDs(cl)
	if cl.Metadata != nil {
		for id, b := range cl.Metadata.Brokers {
			if lists.Last(b.Events).Kind != kraft.Unregistered {
				nodes = append(nodes, id)
			}
		}
	}
	return lists.Without(lists.Distinct(nodes), func(id int32) bool { return !cl.IsAbsent(id) })
}

// findOutage returns nil if the quorum may be able to start with its metadata, or if one node's own files are all that is
// at fault.
func findOutage(inc *model.Inputs, cl *model.Cluster) *model.QuorumOutage {
	lost := Lost(inc, cl)
	o := &model.QuorumOutage{Dead: deadVoters(cl)}
	if lost != nil {
		o.Replaced = lost.replaced
	}
	needsOtherNodes := lost != nil && (len(cl.Brokers) > 1 || len(o.Dead) > 0)
	hasMoved := describeMove(cl) != "" && !wasServing(inc) // a working quorum does not run with those files
	if len(cl.MetadataCopies) == 0 || !needsOtherNodes && !hasMoved {
		return nil
	}
	for _, b := range cl.Brokers {
		if b.IDKnown {
			noteNode(cl, o, lost, b)
		}
	}
	hasLogElsewhere := func(h model.HotCopy) bool { return h.Proved && slices.Contains(o.WithoutLog, h.Broker.ID) }
	if slices.ContainsFunc(inc.HotCopies, hasLogElsewhere) {
		return nil
	}
	wanted := chooseVoters(cl, o)
	r := PlanRestore(inc, cl, wanted)
	o.Unseen = r.Unseen
	o.Refusal = r.Refusal
	o.NoCopy = r.NoCopy
	return o
}

func noteNode(cl *model.Cluster, o *model.QuorumOutage, lost *Loss, b *logdir.Broker) {
	o.Nodes = append(o.Nodes, b.ID)
	if copywindow.SeenRunning(b) {
		o.Running = append(o.Running, b.ID)
	}
	if cl.OtherHistoryOf(b) != nil && !slices.Contains(cl.Dead, b.ID) {
		noteStrays(cl, o, b)
	}
	s, isLost := lost.of(b)
	if !isLost || slices.Contains(cl.Dead, b.ID) {
		return
	}
	if s.dir == nil && !s.allGiven {
		o.WithoutLog = append(o.WithoutLog, b.ID)
	}
	switch {
	case !cl.MayBeNewVoterDisk(b.ID) || !cl.IsAssigned(b.ID):
	case allDirsGiven(cl, b) || hadOneDisk(cl.Metadata, b.ID) && s.end == 0:
		o.Emptied = append(o.Emptied, b.ID)
	default:
		o.MaybeEmptied = append(o.MaybeEmptied, b.ID)
	}
}

// noteStrays finds the replicas that a node has set aside because the other history did not know them.
func noteStrays(cl *model.Cluster, o *model.QuorumOutage, b *logdir.Broker) {
	var strays []*logdir.Partition
	inService := map[kraft.PartitionID]bool{}
	names := map[string]int{}
	for p := range (&logdir.Case{Brokers: []*logdir.Broker{b}}).AllPartitions() {
		names[p.Name()]++
		if p.State == logdir.Stray {
			strays = append(strays, p)
		} else if p.State == logdir.Live {
			inService[partitionID(p.Listed())] = true
		}
	}
	wanted := lists.Filter(strays, func(p *logdir.Partition) bool { return !inService[partitionID(p)] && isAssigned(cl.Metadata, p, b.ID) })
	if len(wanted) == 0 {
		return
	}
	isAmbiguous := func(p *logdir.Partition) bool {
		return names[p.Name()] > 1 || cl.Metadata.Topics[p.TopicID].Name != p.Topic
	}
	o.Renamed = append(o.Renamed, b.ID)
	o.OtherStrays = o.OtherStrays || len(wanted) < len(strays) || slices.ContainsFunc(wanted, isAmbiguous)
}

// isAssigned reports whether some metadata, which may be nil, have a directory's partition on a broker.
func isAssigned(m *kraft.Log, p *logdir.Partition, id int32) bool {
	if m == nil || m.Topics[p.TopicID] == nil || m.Partitions[partitionID(p)] == nil {
		return false
	}
	last := lists.Last(m.Partitions[partitionID(p)].Changes)
	return m.Topics[p.TopicID].RemovedAt < 0 && last.Members != nil && slices.Contains(last.Replicas, id)
}

// hadOneDisk reports whether all partitions of a voter were in the directory of its metadata log.
func hadOneDisk(m *kraft.Log, id int32) bool {
	return m.Brokers[id] != nil && slices.Equal(lists.Last(m.Brokers[id].Events).LogDirs, []wire.UUID{voterDirectory(m, id)})
}

// chooseVoters returns the voters that a plan should name, or nil if they stay as they are. A dynamic quorum shrinks to
// its survivors, because it can grow again while it runs. It gets to know each by its present directory.
func chooseVoters(cl *model.Cluster, o *model.QuorumOutage) []int32 {
	q := &cl.Quorum
	left := lists.Without(q.Voters, func(id int32) bool { return slices.Contains(o.Dead, id) })
	if len(left) == 0 || !q.Dynamic {
		o.NeedsDisks = len(left) <= len(q.Voters)/2
		return nil
	}
	addresses := addressesOf(cl)
	if len(o.Dead)+len(o.Replaced) == 0 && !slices.ContainsFunc(left, func(id int32) bool { return addresses[id].hasMoved() }) {
		return nil
	}
	for _, id := range left {
		o.Controllers = append(o.Controllers, controllerFlag(cl, id, addresses[id]))
		if addresses[id].wanted.Port == 0 {
			o.Unaddressed = append(o.Unaddressed, id)
		}
	}
	return left
}
