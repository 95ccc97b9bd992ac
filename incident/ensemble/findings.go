package ensemble

import (
	"fmt"
	"slices"

	"kafsck/broker/zkstate"
	"kafsck/format/zookeeper"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
)

// maxEvidence bounds the examples in one finding.
const maxEvidence = 5

const addMember = "Add the version-2 directory of another member of the ensemble."

// Findings judges the files of each ZooKeeper server, the servers of an ensemble against each other, and the nodes
// of each cluster that was read from one.
func Findings(inc *model.Inputs) (out []finding.Finding) {
	for _, e := range ensemblesOf(inc.ZooKeeper) {
		for _, s := range e {
			out = slices.Concat(out, e.obstacles(s), e.otherFaults(s))
		}
		out = slices.Concat(out, e.emptyMembers(), e.divergences(inc))
		if s := e.withoutKafka(); s != nil && len(inc.Clusters) == 0 { // beside brokers, the cluster id is compared
			out = append(out, newFinding(finding.ZooKeeperIncomplete, finding.Warning, s.Member.Dirs[0], -1, "ZooKeeper starts, but has none of Kafka's nodes",
				"If a Kafka cluster has used this ZooKeeper, look for its old version-2 directories or a backup, and add the brokers' log directories to the inputs."))
		}
	}
	for _, cl := range inc.Clusters {
		if zk := cl.ZooKeeper; zk != nil && len(zk.Invalid) > 0 {
			out = append(out, invalidNodes(zk))
		}
	}
	return out
}

// otherFaults reports the damaged and missing files that do not stop a server.
func (e ensemble) otherFaults(s *zkstate.Server) (out []finding.Finding) {
	stops := func(path string) bool {
		return slices.ContainsFunc(s.NextStart.Obstacles, func(o zookeeper.Obstacle) bool { return o.Path == path })
	}
	for log := range lists.Pointers(s.Logs) {
		if len(log.Damage) > 0 && !stops(log.File.Path) {
			out = append(out, e.damagedLog(s, log))
		}
	}
	if stops(s.Member.Dirs[0]) {
		return out // the finding about the missing snapshot covers the rest
	}
	for i := range s.Rejected {
		out = append(out, e.rejectedSnapshot(s, &s.Rejected[i]))
	}
	if f, ok := incomplete(s); ok {
		out = append(out, f)
	}
	return out
}

func newFinding(code finding.Code, severity finding.Severity, file string, position int64, summary, next string) finding.Finding {
	return finding.Finding{Code: code, Severity: severity, Count: 1, Summary: summary, Next: next, Unrepairable: true,
		At: finding.Location{File: file, Position: position, Length: -1, From: -1, To: -1, Epoch: -1}}
}

func (e ensemble) rejectedSnapshot(s *zkstate.Server, snap *zookeeper.Snapshot) finding.Finding {
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, snap.File.Path, snap.Damage.Pos, "ZooKeeper's snapshot cannot be used: "+snap.Damage.Why, e.advice(s, restoreBackup))
	f.AddAbout(snap.File.Path, ": %s were read before position %d", words.Quantity(snap.Nodes, "node"), snap.Damage.Pos)
	f.Kafka = "ZooKeeper skips this snapshot and loads an older one. If no snapshot is intact, ZooKeeper does not start."
	if s.Complete() {
		f.Next = "No action is needed now. Other files hold the same data, and ZooKeeper will write a new snapshot."
		if f.Severity = finding.Warning; snap.Unfinished {
			f.Severity = finding.Note
		}
	}
	return f
}

func (e ensemble) damagedLog(s *zkstate.Server, log *zookeeper.Log) finding.Finding {
	first := log.Damage[0]
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, first.Path, first.Pos, "ZooKeeper's transaction log is damaged: "+first.Why, e.advice(s, cutOutDamage(s, log)))
	f.Count = len(log.Damage)
	for _, d := range lists.Head(log.Damage, maxEvidence) {
		f.AddAbout(d.Path, ", position %d: %s", d.Pos, d.Why)
	}
	switch {
	case s.Needs(log) && first.Fatal:
		f.Summary = fmt.Sprintf("%s%s is damaged at position %d: %s", doesNotStart, log.File.Name, first.Pos, first.Why)
		f.Kafka = "ZooKeeper exits while it loads its database."
	case s.Needs(log) && (log.Last > s.SnapshotZxid() || !s.Complete()):
		f.Kafka = "ZooKeeper starts, but silently skips the rest of this file, so it lacks those changes."
	default:
		f.Severity, f.Kafka = finding.Warning, "ZooKeeper does not need the damaged part, because a later snapshot covers it."
		f.Next = "No action is needed. The history of leaders and in-sync replicas may have a gap there."
	}
	return f
}

// incomplete reports that the current state cannot be rebuilt from a server's files.
func incomplete(s *zkstate.Server) (f finding.Finding, found bool) {
	var summary, next string
	evidence := finding.About(s.Member.Dirs[0], ": %s and %s", words.Quantity(len(s.Member.Snapshots), "snapshot"),
		words.Quantity(len(s.Member.Logs), "transaction log"))
	switch {
	case len(s.Errors) > 0:
		return f, false // the failed read is the cause, and is reported as an error
	case len(s.Member.Snapshots) == 0:
		return f, false // a server without any files is judged as an empty one
	case !s.Usable:
		summary, next = "ZooKeeper's data was not used, because no snapshot is intact", addMember
	case len(s.Member.Logs) == 0:
		summary = "ZooKeeper's transaction logs are missing, so changes after its snapshot at " + zkstate.Numbering.Position(s.SnapshotZxid()) + " are not known"
		next = "Add the version-2 directory from ZooKeeper's dataLogDir."
	case !s.Complete():
		summary = "ZooKeeper's logs lack " + missing(s) + ", so some leaders and in-sync replicas may be out of date"
		next = addMember + " If ZooKeeper was copied while it ran, copy it again."
	default:
		return f, false
	}
	f = newFinding(finding.ZooKeeperIncomplete, finding.Warning, s.Member.Dirs[0], -1, summary, next)
	f.Evidence = []finding.Evidence{evidence}
	return f, true
}

// missing names the transactions that neither the newest intact snapshot nor a log holds.
func missing(s *zkstate.Server) string {
	var ranges []string
	for _, gap := range s.Gaps {
		if gap.To > s.SnapshotZxid()+1 {
			ranges = append(ranges, zkstate.Numbering.Positions(max(gap.From, s.SnapshotZxid()+1), gap.To))
		}
	}
	return words.Some(ranges, 3)
}

func invalidNodes(zk *zkstate.Cluster) finding.Finding {
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, zk.Server.Member.Dirs[0], -1,
		fmt.Sprintf("the ZooKeeper node %q does not have the content that Kafka writes", zk.Invalid[0].Path),
		"Find its last correct content with kafsck dump --records, and set it again with zookeeper-shell.sh.")
	f.Count, f.Kafka = len(zk.Invalid), "The controller fails to read the node or ignores it. The topic or partition may stay offline."
	for _, n := range lists.Head(zk.Invalid, maxEvidence) {
		f.AddAbout(zk.State.Source.FileOf(n.Zxid), ", %s: writes %q", zkstate.Numbering.Position(n.Zxid), n.Path)
	}
	return f
}
