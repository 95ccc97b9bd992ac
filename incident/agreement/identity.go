package agreement

import (
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// OtherClusterID returns the meta.properties for which a broker refuses to start with the cluster's
// ZooKeeper, and a clause that says why. The path is empty if the cluster ids agree.
func OtherClusterID(cl *model.Cluster, b *logdir.Broker) (path, why string) {
	for _, d := range b.Dirs {
		switch zk := cl.ZooKeeper; {
		case !cl.UsesZooKeeper() || !d.HasMeta() || d.Meta.ClusterID == "":
		case cl.EmptyZooKeeper != nil:
			return d.MetaFile.Path, fmt.Sprintf("its cluster.id is %q, but if %s is its ZooKeeper, the broker finds none there and makes another",
				d.Meta.ClusterID, cl.EmptyZooKeeper.Name())
		case zk != nil && zk.ID != "" && d.Meta.ClusterID != zk.ID:
			return d.MetaFile.Path, fmt.Sprintf("its cluster.id is %q, but ZooKeeper has %q", d.Meta.ClusterID, zk.ID)
		}
	}
	return "", ""
}

// FindFormerIDs fills Cluster.FormerIDs. A broker's id has changed if most of its partitions were never
// assigned to it, and all of those are assigned to one other broker. If that broker still exists, the disk is a clone.
func FindFormerIDs(cl *model.Cluster) {
	if !knowsEverything(cl) {
		return
	}
	cl.FormerIDs = map[int32][]int32{}
	for _, b := range cl.Brokers {
		all := owners(cl, b)
		former := lists.Without(all, func(id int32) bool { return exists(cl, b, id) })
		if cl.FormerIDs[b.ID] = former; len(former) == 1 {
			cl.Relabelled[former[0]] = b.ID
		} else if len(former) == 0 {
			cl.FormerIDs[b.ID] = all
		}
	}
}

// exists reports whether a broker with an id exists beside b.
func exists(cl *model.Cluster, b *logdir.Broker, id int32) bool {
	return cl.Broker(id) != nil || model.IsInService(cl, id) && cl.State.Brokers[b.ID] != nil
}

// assignments counts the partitions on a broker's disks that were ever assigned to it. For each of the
// others, it returns the current replicas.
func assignments(s *clusterstate.State, b *logdir.Broker) (own int, foreign [][]int32) {
	for _, d := range b.Dirs {
		for _, dir := range d.Partitions {
			topic := currentTopic(s, dir.Topic)
			if dir.State != logdir.Live || topic == nil {
				continue
			}
			switch part := s.Partitions[kraft.PartitionID{Topic: topic.ID, Partition: dir.Partition}]; {
			case part == nil:
			case slices.ContainsFunc(part.Changes, func(c kraft.Change) bool { return slices.Contains(c.Replicas, b.ID) }):
				own++
			default:
				foreign = append(foreign, lists.Last(part.Changes).Replicas)
			}
		}
	}
	return own, foreign
}

// Findings reports the cluster id and the broker ids that differ from those in ZooKeeper, and what a migration left there.
func Findings(cl *model.Cluster) (out []finding.Finding) {
	refused := newFinding(finding.ZooKeeperClusterID, "")
	for _, b := range cl.Brokers {
		if path, _ := OtherClusterID(cl, b); path != "" {
			refused.AddAbout(path, ": cluster.id=%s", b.ClusterID)
		}
		if former := cl.FormerIDs[b.ID]; b.IDKnown && len(former) > 0 {
			out = append(out, changedBrokerID(cl, b, former))
		}
	}
	if f, found := leftoverMigration(cl); found {
		out = append(out, f)
	}
	if empty := cl.EmptyZooKeeper; empty != nil && cl.UsesZooKeeper() {
		refused.At.File = empty.Member.Dirs[0]
		refused.Summary = "ZooKeeper has none of Kafka's nodes, so " + words.If(len(refused.Evidence) > 0, "no broker starts with it", "the brokers would start without their topics")
		out = append(out, refused)
	} else if zk := cl.ZooKeeper; len(refused.Evidence) > 0 {
		refused.Summary = fmt.Sprintf("ZooKeeper has cluster id %q and the brokers have %q, so no broker starts with this ZooKeeper", zk.ID, cl.ID)
		created := finding.About(zk.State.Source.FileOf(zk.IDCreated.Zxid), ", %s: creates %s/cluster/id", zkstate.Numbering.Position(zk.IDCreated.Zxid), zk.Chroot)
		refused.Evidence = slices.Insert(refused.Evidence, 0, created)
		out = append(out, refused)
	}
	return out
}

func changedBrokerID(cl *model.Cluster, b *logdir.Broker, former []int32) finding.Finding {
	if exists(cl, b, former[0]) {
		return cloned(finding.ZooKeeperBrokerID, cl, b, former)
	}
	_, foreign := assignments(cl.State, b)
	f := newFinding(finding.ZooKeeperBrokerID, cl.BrokerRefs[b].Name)
	f.Summary = fmt.Sprintf("ZooKeeper assigns %s on this disk to %s and not to broker %d, so the broker's id has probably changed",
		words.Partitions(len(foreign)), model.BrokerList(former), b.ID)
	for _, other := range cl.Brokers {
		if other.ID != b.ID && lists.ContainsAny(cl.FormerIDs[other.ID], former) {
			f.Next = fmt.Sprintf("Broker %d may have had the same id, and no two brokers can share one. Find out from their old configurations which disk had which id. ", other.ID) + check.Next(f.Code)
		}
	}
	for _, d := range b.Dirs {
		if d.MetaFile != nil {
			f.AddAbout(d.MetaFile.Path, ": broker.id=%d", b.ID)
		}
	}
	return f
}

func newFinding(code finding.Code, broker string) finding.Finding {
	return finding.Finding{Code: code, Severity: finding.Damage, Count: 1, Next: check.Next(code), Unrepairable: true, At: check.Subject{Broker: broker}.At("")}
}
