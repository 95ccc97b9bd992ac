package quorum

import (
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// identityObstacles compares the meta.properties of a node with what the cluster metadata record
// about it.
func identityObstacles(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) []obstacle {
	if m := b.Dirs[0].Meta; m != nil && m.Malformed == nil && m.Version >= 1 && m.ClusterID == "" && cl.ID != "" {
		return []obstacle{{file: b.Dirs[0].MetaFile.Path, why: "its cluster.id is empty, but other nodes have " + cl.ID + " (INCONSISTENT_CLUSTER_ID)"}}
	}
	if cl.Metadata == nil || !b.IDKnown || !wholeMeta(b.Dirs[0]) {
		return nil
	}
	return []obstacle{wrongCluster(inc, cl, b), foreignDisk(cl, b), relabelledDisk(inc, cl, b), unknownVoterDirectory(inc, cl, b), unknownNode(cl, b)}
}

func wrongCluster(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) obstacle {
	twin := twinCluster(inc, cl)
	if former, found := lists.Find(inc.Clusters, func(o *model.Cluster) bool { return o != cl && formerCluster(inc, o) == cl }); twin == nil && found {
		twin = former
	}
	if twin == nil || keepsMajority(model.VoterIDs(cl), twin.Brokers) {
		return obstacle{}
	}
	return obstacle{file: b.Dirs[0].MetaFile.Path, why: fmt.Sprintf("its cluster.id is %q, but its controllers have %q (INCONSISTENT_CLUSTER_ID)", cl.ID, twin.ID), certain: true}
}

// keepsMajority reports whether the voters still have a majority without some nodes. It is true if the voters are
// unknown.
func keepsMajority(voters []int32, without []*logdir.Broker) bool {
	left := lists.Without(voters, func(id int32) bool {
		return slices.ContainsFunc(without, func(b *logdir.Broker) bool { return b.IDKnown && b.ID == id })
	})
	return len(voters) == 0 || len(left) > len(voters)/2
}

// RegisteredOwner finds a directory of b that is registered to another broker, and that broker's id.
func RegisteredOwner(cl *model.Cluster, b *logdir.Broker) (dir *logdir.LogDir, owner int32) {
	if cl.Metadata == nil || !b.IDKnown {
		return nil, 0
	}
	for _, id := range lists.SortedKeys(cl.Metadata.Brokers) {
		for _, d := range b.Dirs {
			if id != b.ID && cl.IsRegistered(id, d) {
				return d, id
			}
		}
	}
	return nil, 0
}

// FindRelabelled fills Cluster.Relabelled.
func FindRelabelled(cl *model.Cluster) {
	cl.Relabelled = map[int32]int32{}
	for _, b := range cl.Brokers {
		if d, owner := RegisteredOwner(cl, b); d != nil && cl.Broker(owner) == nil {
			cl.Relabelled[owner] = b.ID
		}
	}
}

// foreignDisk finds a directory that is registered to another broker. The controller refuses the
// registration, but the broker has read the metadata by then and removes what they do not assign to its id.
func foreignDisk(cl *model.Cluster, b *logdir.Broker) obstacle {
	d, owner := RegisteredOwner(cl, b)
	if d == nil {
		return obstacle{}
	}
	return obstacle{file: d.MetaFile.Path, why: fmt.Sprintf("it has node.id=%d, but its directory.id is registered to broker %d", b.ID, owner), certain: true, late: true,
		advice: fmt.Sprintf("Do not try to start it as node %d: the attempt takes broker %d's partitions on this disk out of service. ", b.ID, owner) + returnDisk(cl, b, d, owner)}
}

// returnDisk says what to do with a disk that is registered to another broker. It never gives two nodes one id.
func returnDisk(cl *model.Cluster, b *logdir.Broker, d *logdir.LogDir, owner int32) string {
	rival := rivalFor(cl, b, owner)
	switch {
	case rival == nil:
		return fmt.Sprintf("Put node.id=%d back in meta.properties, and configure the node with that id. Then the partitions stay in service. ", owner) + check.IfCloned
	case slices.ContainsFunc(rival.Dirs, func(o *logdir.LogDir) bool { return o.Meta != nil && o.Meta.DirectoryID == d.Meta.DirectoryID }):
		return fmt.Sprintf("This disk and %s are clones of one disk, and only one of them can be broker %d. To add a broker, give it an empty, newly formatted directory.", rival.Dirs[0].Path, owner)
	}
	return fmt.Sprintf("The disk belongs with %s. Move it back to that broker with node.id=%d in its meta.properties, and do not configure a second node with that id.", rival.Dirs[0].Path, owner)
}

// rivalFor returns another node among the inputs that has an id, or whose disk is registered to it too. It may be nil.
func rivalFor(cl *model.Cluster, b *logdir.Broker, id int32) *logdir.Broker {
	for _, other := range cl.Brokers {
		if d, owner := RegisteredOwner(cl, other); other.ID != b.ID && other.IDKnown && (other.ID == id || d != nil && owner == id) {
			return other
		}
	}
	return nil
}

// relabelledDisk finds a registered disk of b that was taken for another node's, because its
// meta.properties names another node or cluster.
func relabelledDisk(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) obstacle {
	for _, other := range inc.Case.Brokers {
		for _, d := range other.Dirs {
			if other.ID == b.ID && other.ClusterID == b.ClusterID || !cl.IsRegistered(b.ID, d) {
				continue
			}
			if !slices.ContainsFunc(b.Dirs, func(own *logdir.LogDir) bool { return own.Meta != nil && own.Meta.DirectoryID == d.Meta.DirectoryID }) {
				return obstacle{file: d.MetaFile.Path, why: fmt.Sprintf("this disk of broker %d has node id %d and cluster id %s, which differs from %s", b.ID, other.ID, other.ClusterID, b.Dirs[0].MetaFile.Path), certain: true}
			}
		}
	}
	return obstacle{}
}

// unknownVoterDirectory finds a voter that is only an observer, in a quorum that has no majority without it.
func unknownVoterDirectory(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) (o obstacle) {
	var observers []*logdir.Broker
	for _, c := range observerCopies(cl) {
		d := c.Dir.LogDir
		if observers = append(observers, d.Broker); d.Broker == b {
			o = obstacle{file: d.MetaFile.Path, certain: true,
				why: fmt.Sprintf("the quorum knows this voter by directory.id=%s, and cannot elect a leader without this voter", voterDirectory(cl.Metadata, b.ID))}
		}
	}
	if !o.certain || (keepsMajority(model.VoterIDs(cl), observers) && Lost(inc, cl) == nil) {
		return obstacle{}
	}
	return o
}

// unknownNode finds a node of a static quorum that has a metadata log but no role in it, while a
// voter is missing from the inputs. A new broker that never got to register looks the same.
func unknownNode(cl *model.Cluster, b *logdir.Broker) obstacle {
	m, voters := cl.Metadata, model.VoterIDs(cl)
	if disk := cl.Disks[b]; disk == nil || disk.Metadata == nil || m.KRaftVersion >= 1 || len(m.Damaged) > 0 || m.Brokers[b.ID] != nil || slices.Contains(voters, b.ID) || !model.LacksAnyOf(cl, voters) {
		return obstacle{}
	}
	return obstacle{file: b.Dirs[0].MetaFile.Path, why: fmt.Sprintf("it has node.id=%d, but the metadata has no such broker or voter; compare the id with server.properties", b.ID)}
}

// electionObstacle finds a quorum-state with which a node that is no voter cannot follow the quorum.
func electionObstacle(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker, dir *logdir.Partition) obstacle {
	q, voters := dir.QuorumState, model.VoterIDs(cl)
	if q == nil || q.Malformed != nil || cl.Metadata == nil || !b.IDKnown || len(voters) == 0 || slices.Contains(voters, b.ID) {
		return obstacle{}
	}
	if q.VotedID == b.ID && cl.Metadata.KRaftVersion == 0 {
		return obstacle{file: dir.QuorumStateFile.Path, why: "it says that this node was a candidate in an election, but the node is not a voter"}
	}
	newest, seen := int32(0), 0
	for _, c := range cl.MetadataCopies {
		if v := c.Dir.QuorumState; slices.Contains(voters, c.Broker.ID) && !inc.CopiedRunning(c.Broker) {
			if newest, seen = max(newest, c.Log.RaftEpoch), seen+1; v != nil {
				newest = max(newest, v.LeaderEpoch)
			}
		}
	}
	if seen < len(voters) || q.LeaderEpoch <= newest+1 { // the voters' start begins one more epoch
		return obstacle{}
	}
	return obstacle{file: dir.QuorumStateFile.Path, why: fmt.Sprintf("it has raft epoch %d, so the node ignores the voters, which are still at the older epoch %d", q.LeaderEpoch, newest)}
}
