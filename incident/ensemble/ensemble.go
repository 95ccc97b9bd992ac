// Package ensemble matches the ZooKeeper directories among the inputs with the clusters, reads the
// state of a cluster from the newest server, and judges the files and the next start of each server.
package ensemble

import (
	"errors"
	"fmt"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Open checks the files of every ZooKeeper server, and sets Cluster.ZooKeeper for the clusters that they describe.
func Open(inc *model.Inputs) {
	members := inc.Case.ZooKeeperMembers()
	if len(members) == 0 {
		return
	}
	wanted := topicNames(inc.Case.Brokers)
	for _, m := range members {
		s := zkstate.Open(m, wanted)
		inc.ZooKeeper = append(inc.ZooKeeper, s)
		for _, err := range s.Errors {
			inc.AddError(err.Path, err.Err)
		}
	}
	for _, cl := range inc.Clusters {
		for _, c := range candidates(inc, cl) {
			zk, err := c.server.Read(c.chroot.Path)
			if failed, ok := errors.AsType[*zookeeper.ReadError](err); ok {
				inc.AddError(failed.Path, failed.Err)
				continue
			}
			cl.ZooKeeper = zk
			break
		}
	}
	all := ensemblesOf(inc.ZooKeeper)
	for _, cl := range inc.Clusters {
		if e := ensembleFor(all, cl); e != nil {
			cl.ZooKeeperDown = e.down()
			if e.lacksLogs() {
				cl.ZooKeeperWithoutLogs = e[0].Member.Dirs[0]
			}
			if cl.ZooKeeper == nil && cl.ZooKeeperDown == nil {
				cl.EmptyZooKeeper = e.withoutKafka()
			}
		}
	}
	for _, s := range inc.ZooKeeper {
		if why := whyUnused(inc, s); why != "" {
			note(inc, s, why)
		}
	}
}

// StateOf reads a cluster whose brokers are among other inputs. The state is nil unless a server is in charge of it.
func StateOf(inc *model.Inputs, cl *model.Cluster) (*clusterstate.State, error) {
	for _, c := range candidates(inc, cl) {
		zk, err := c.server.Read(c.chroot.Path)
		if err != nil {
			return nil, err
		}
		if !zk.KRaftInCharge && (zk.ID == cl.ID || zk.ID == "" || cl.ID == "") {
			return zk.State, nil
		}
	}
	return nil, nil
}

func topicNames(brokers []*logdir.Broker) map[string]bool {
	names := map[string]bool{}
	for _, b := range brokers {
		for _, d := range b.Dirs {
			for _, p := range d.Partitions {
				names[p.Topic] = true
			}
		}
	}
	return names
}

// candidate is a chroot on one server.
type candidate struct {
	server *zkstate.Server
	chroot *zkstate.Chroot
}

// candidates returns the places that may describe a cluster, best first. They are those with its cluster
// id. Failing that, they are the servers of the one other cluster that shares the most topics with it. A
// ZooKeeper with another cluster id is returned too, so that the difference can be reported.
func candidates(inc *model.Inputs, cl *model.Cluster) []candidate {
	var same, others []candidate
	for _, s := range inc.ZooKeeper {
		for _, c := range s.Chroots {
			switch {
			case slices.Contains(c.ClusterIDs, cl.ID):
				same = append(same, candidate{s, c})
			case !slices.ContainsFunc(inc.Clusters, func(other *model.Cluster) bool { return slices.Contains(c.ClusterIDs, other.ID) }):
				others = append(others, candidate{s, c})
			}
		}
	}
	if len(same) == 0 && !usesOnlyKRaft(cl) {
		same = byTopics(others, topicNames(cl.Brokers))
	}
	slices.SortStableFunc(same, func(a, b candidate) int { return zkstate.Compare(b.server, a.server) })
	return same
}

func usesOnlyKRaft(cl *model.Cluster) bool {
	for _, d := range cl.LogDirs() {
		if !d.HasMeta() || d.Meta.Version == 0 {
			return false
		}
	}
	return true
}

// byTopics returns the candidates of the cluster that has the most of these topics, or nothing if two clusters tie.
func byTopics(all []candidate, topics map[string]bool) []candidate {
	sameCluster := func(a, b candidate) bool {
		return a.chroot.Path == b.chroot.Path && slices.Equal(a.chroot.ClusterIDs, b.chroot.ClusterIDs)
	}
	var best candidate
	most, tied := -1, false
	for _, c := range all {
		n := 0
		for name := range c.chroot.Topics {
			if topics[name] {
				n++
			}
		}
		if n > most {
			best, most, tied = c, n, false
		} else if n == most && !sameCluster(c, best) {
			tied = true
		}
	}
	return slices.DeleteFunc(all, func(c candidate) bool { return tied || !sameCluster(c, best) })
}

// whyUnused explains why no cluster takes anything from a server. It returns "" for a further member of an
// ensemble that is used, and for a server whose files have a finding that says why.
func whyUnused(inc *model.Inputs, s *zkstate.Server) string {
	if !s.Usable || len(s.Logs) == 0 || len(inc.Clusters) == 0 || s.Empty && len(inc.ZooKeeper) > 1 ||
		slices.ContainsFunc(inc.Clusters, func(cl *model.Cluster) bool { return cl.EmptyZooKeeper == s }) {
		return ""
	}
	var ids []string
	for _, c := range s.Chroots {
		for _, cl := range inc.Clusters {
			if zk := cl.ZooKeeper; zk != nil && (zk.Server == s || zk.Chroot == c.Path && (zk.ID == "" || slices.Contains(c.ClusterIDs, zk.ID))) {
				return ""
			}
		}
		ids = append(ids, c.ClusterIDs...)
	}
	if len(s.Chroots) == 0 {
		return "it has no nodes of Kafka"
	}
	return "none of its Kafka clusters could be matched with these brokers" + words.Prefixed("; its cluster ids are ", words.Some(ids, 3))
}

func note(inc *model.Inputs, s *zkstate.Server, why string) {
	inc.Notes = append(inc.Notes, logdir.Note{Kind: logdir.NoteZooKeeper, Paths: s.Member.Dirs,
		Text: fmt.Sprintf("ZooKeeper's data in %q was not used, because %s", s.Member.Dirs[0], why)})
}

// ReadState returns the state in ZooKeeper if ZooKeeper was in charge of the cluster. It must be called
// after the KRaft metadata log has been read, and it discards that log if KRaft was not in charge.
func ReadState(inc *model.Inputs, cl *model.Cluster) *clusterstate.State {
	zk := cl.ZooKeeper
	migrated, migratedMs := firstKRaftTopic(cl)
	switch {
	case zk == nil:
		if !migrated && slices.ContainsFunc(cl.Brokers, model.FormattedForZooKeeper) {
			discardKRaft(cl) // the controllers are waiting for the migration to begin
		}
	case zk.KRaftInCharge && !migrated:
		note(inc, zk.Server, "a KRaft controller has taken over the cluster; add a controller's __cluster_metadata-0")
	case migrated && (zk.KRaftInCharge || lastElectionMs(zk) < migratedMs):
		note(inc, zk.Server, "the cluster has migrated to KRaft")
	case cl.ID != "" && zk.ID != "" && zk.ID != cl.ID:
		if !cl.UsesZooKeeper() { // otherwise the difference is a finding
			note(inc, zk.Server, fmt.Sprintf("it has cluster id %q and the brokers have %q", zk.ID, cl.ID))
		}
	default: // this includes a migration that was reverted, after which a broker became the controller again
		discardKRaft(cl)
		return zk.State
	}
	return nil
}

// firstKRaftTopic returns when the metadata log got its first topic. A migration copies all topics at once.
func firstKRaftTopic(cl *model.Cluster) (found bool, ms int64) {
	if cl.Metadata == nil {
		return false, 0
	}
	for _, t := range cl.Metadata.Topics {
		if !found || t.CreatedMs < ms {
			found, ms = true, t.CreatedMs
		}
	}
	return found, ms
}

func lastElectionMs(zk *zkstate.Cluster) int64 {
	if list := zk.State.Controllers; len(list) > 0 {
		return list[len(list)-1].TimeMs
	}
	return -1
}

// discardKRaft keeps the copies of the metadata log for the checks of their files, but no longer as a source.
func discardKRaft(cl *model.Cluster) {
	cl.State, cl.Metadata, cl.MetadataFrom = nil, nil, ""
	cl.Joined = func() model.JoinedMetadata { return model.JoinedMetadata{} }
	for _, d := range cl.Disks {
		d.Metadata = nil
	}
}
