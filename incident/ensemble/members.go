package ensemble

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// ensemble holds the servers among the inputs that replicate the same data. A standalone server is one too.
type ensemble []*zkstate.Server

// ensemblesOf groups servers by their cluster ids and their lists of members. A server whose files show neither
// joins the only ensemble, if there is just one.
func ensemblesOf(servers []*zkstate.Server) (all []ensemble) {
	var blank ensemble
	for _, s := range servers {
		if i := slices.IndexFunc(all, func(e ensemble) bool { return slices.ContainsFunc(e, related(s)) }); i >= 0 {
			all[i] = append(all[i], s)
		} else if s.Empty || !s.Usable || len(s.Chroots) == 0 && len(s.Gaps) > 0 {
			blank = append(blank, s)
		} else {
			all = append(all, ensemble{s})
		}
	}
	if len(all) == 1 {
		all[0] = append(all[0], blank...)
	} else if len(blank) > 0 {
		all = append(all, blank)
	}
	return all
}

func related(a *zkstate.Server) func(*zkstate.Server) bool {
	return func(b *zkstate.Server) bool {
		return a.Voters() > 0 && a.Config == b.Config || slices.ContainsFunc(a.Chroots, func(x *zkstate.Chroot) bool {
			return slices.ContainsFunc(b.Chroots, func(y *zkstate.Chroot) bool {
				return x.Path == y.Path && (len(x.ClusterIDs)+len(y.ClusterIDs) == 0 || lists.ContainsAny(x.ClusterIDs, y.ClusterIDs))
			})
		})
	}
}

// ensembleFor returns the ensemble that has a cluster. Failing that, brokers that need ZooKeeper get the one that
// has no other cluster. The result is nil if there is none.
func ensembleFor(all []ensemble, cl *model.Cluster) ensemble {
	for _, e := range all {
		if cl.ZooKeeper != nil && slices.Contains(e, cl.ZooKeeper.Server) ||
			cl.ZooKeeper == nil && !slices.ContainsFunc(e, hasKafka) && slices.ContainsFunc(cl.Brokers, model.FormattedForZooKeeper) {
			return e
		}
	}
	return nil
}

func hasKafka(s *zkstate.Server) bool { return len(s.Chroots) > 0 }

// size returns the number of voters. If no server lists them, it is the smallest odd number that covers the inputs.
func (e ensemble) size() int {
	listed := 0
	for _, s := range e {
		listed = max(listed, s.Voters())
	}
	return max(cmp.Or(listed, len(e)|1), len(e))
}

func (e ensemble) majority() int { return e.size()/2 + 1 }

// down returns the findings of the servers that do not start, if the others are no majority. A member that is
// not among the inputs counts as one that starts.
func (e ensemble) down() (causes []finding.Finding) {
	starting := e.size()
	for _, s := range e {
		if s.NextStart.Fails() {
			starting, causes = starting-1, append(causes, e.obstacles(s)...)
		}
	}
	if starting >= e.majority() {
		return nil
	}
	return causes
}

// startsEmpty reports whether a server certainly starts without any node of Kafka.
func startsEmpty(s *zkstate.Server) bool {
	return !hasKafka(s) && !s.NextStart.Fails() && len(s.Errors) == 0
}

// lacksLogs reports whether only a folder with snapshots was given of each server. The first snapshot is always empty,
// and the next comes some 100,000 transactions later, so all of Kafka's nodes may be in the dataLogDir.
func (e ensemble) lacksLogs() bool {
	return !slices.ContainsFunc(e, func(s *zkstate.Server) bool {
		return len(s.Member.Snapshots) == 0 || len(s.Member.Logs) > 0 || len(s.Member.Dirs) > 1
	})
}

// withoutKafka returns a server that starts without any node of Kafka. It returns nil if another server may have them.
func (e ensemble) withoutKafka() *zkstate.Server {
	if e.lacksLogs() || slices.ContainsFunc(e, func(s *zkstate.Server) bool { return !startsEmpty(s) }) {
		return nil
	}
	return e[0]
}

// emptyMembers reports the members that start without Kafka's nodes, while another member has them.
func (e ensemble) emptyMembers() (out []finding.Finding) {
	holders := lists.Without(e, func(s *zkstate.Server) bool { return !hasKafka(s) })
	if len(holders) == 0 {
		return nil
	}
	best := slices.MaxFunc(holders, zkstate.Compare)
	for _, s := range e {
		if !startsEmpty(s) {
			continue
		}
		f := newFinding(finding.ZooKeeperMembersDiffer, finding.Note, s.Member.Dirs[0], -1, "this ZooKeeper server has none of Kafka's nodes, but "+best.Name()+" has them",
			"Start it only after the other members have a leader. It then fetches the data.")
		if e.canWin(s) {
			f.Severity, f.Summary = finding.Damage, f.Summary+". It can win an election, which erases them on every member"
			f.Next = "Stop every member and keep a copy of each version-2. Replace this server's version-2 by a copy of " + best.Name() + ", leave its myid as it is, and start the members."
		}
		out = append(out, f)
	}
	return out
}

// canWin reports whether a majority of the members among the inputs would vote for a server (FastLeaderElection).
func (e ensemble) canWin(s *zkstate.Server) bool {
	votes := 0
	for _, other := range e {
		mine, theirs := &s.NextStart, &other.NextStart
		if !theirs.Fails() && cmp.Or(cmp.Compare(mine.Epoch, theirs.Epoch), cmp.Compare(mine.Zxid, theirs.Zxid)) >= 0 {
			votes++
		}
	}
	return votes >= e.majority()
}

// divergences compares Kafka's nodes on each member with those on the newest. A member with a gap has its own finding.
func (e ensemble) divergences(inc *model.Inputs) (out []finding.Finding) {
	complete := lists.Without(e, func(s *zkstate.Server) bool {
		return !hasKafka(s) || !s.Complete() || len(s.Logs) == 0 || len(s.Errors) > 0
	})
	if len(complete) < 2 {
		return nil
	}
	slices.SortStableFunc(complete, func(a, b *zkstate.Server) int { return zkstate.Compare(b, a) })
	newest := complete[0]
	var reference zookeeper.Tree
	for _, s := range complete {
		tree, err := s.Tree(func(path []byte) bool { return isLasting(newest, path) })
		if failed, ok := errors.AsType[*zookeeper.ReadError](err); ok {
			inc.AddError(failed.Path, failed.Err)
			return out
		}
		if s == newest {
			reference = tree
		} else if paths := differingNodes(tree, reference, s.End, newest.End); len(paths) > 0 {
			out = append(out, diverged(s, newest, paths))
		}
	}
	return out
}

// isLasting reports whether a node is part of a cluster's state, and outlives the session that created it.
func isLasting(s *zkstate.Server, path []byte) bool {
	return slices.ContainsFunc(s.Chroots, func(c *zkstate.Chroot) bool {
		kind := zkstate.Classify(c.Path, path).Kind
		return kind != zkstate.OtherNode && kind != zkstate.BrokerNode && kind != zkstate.ControllerNode
	})
}

// differingNodes returns the paths whose difference is explained neither by the older member's lag, nor by
// transactions at its end that a later leader has discarded.
func differingNodes(older, newer zookeeper.Tree, olderEnd, newerEnd int64) []string {
	sameLeader := zookeeper.EpochOf(olderEnd) == zookeeper.EpochOf(newerEnd)
	differing := map[string]bool{}
	for path, n := range newer {
		switch o := older[path]; {
		case n.Mzxid > olderEnd, o != nil && sameWrite(o, n):
		case sameLeader, o != nil && o.Mzxid <= n.Mzxid:
			differing[path] = true
		}
	}
	for path := range older {
		if newer[path] == nil && olderEnd == newerEnd {
			differing[path] = true
		}
	}
	return lists.SortedKeys(differing)
}

// sameWrite reports whether two members have the same content of a node. A bundle has an asterisk in place of a value that
// could be a secret.
func sameWrite(a, b *zookeeper.TreeNode) bool {
	masked := bytes.ContainsRune(a.Data, '*') || bytes.ContainsRune(b.Data, '*')
	return a.Mzxid == b.Mzxid && a.MtimeMs == b.MtimeMs && (masked || sameContent(a.Data, b.Data))
}

// sameContent compares settings by their values, because a bundle writes them anew.
func sameContent(a, b []byte) bool {
	var x, y map[string]any
	if bytes.Equal(a, b) {
		return true
	}
	return json.Unmarshal(a, &x) == nil && json.Unmarshal(b, &y) == nil && x["config"] != nil && reflect.DeepEqual(x["config"], y["config"])
}

func diverged(s, newest *zkstate.Server, paths []string) finding.Finding {
	f := newFinding(finding.ZooKeeperMembersDiffer, finding.Damage, s.Member.Dirs[0], -1,
		fmt.Sprintf("this ZooKeeper server and %s disagree about %s of Kafka, although both have reached %s", newest.Name(), words.Quantity(len(paths), "node"), zkstate.Numbering.Position(s.End)),
		"Run kafsck on the brokers with each of the two alone, to see which agrees with the disks. "+refetch+" Do that for the member that is wrong.")
	f.Count = len(paths)
	for _, path := range lists.Head(paths, maxEvidence) {
		f.AddClaim("%q differs", path)
	}
	return f
}
