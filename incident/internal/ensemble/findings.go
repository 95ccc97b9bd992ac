package ensemble

import (
	"fmt"

	"kafsck/finding"
	"kafsck/incident/internal/model"
	"kafsck/internal/admin/zkstate"
	"kafsck/internal/base/words"
	"kafsck/internal/formats/zookeeper"
)

// maxEvidence bounds the examples in one finding.
const maxEvidence = 5

const (
	addMember = "Add the version-2 directory of another member of the ensemble."
	rebuild   = "Keep a copy of these files. If a majority of the ensemble is intact and running, stop this server, move its version-2 directories away and start it. " +
		"It then fetches the data from the leader. Never do that on a single server, or on several members at once."
)

// Findings judges the files of each ZooKeeper server, and the nodes of each cluster that was read from one.
func Findings(inc *model.Inputs) (out []finding.Finding) {
	for _, s := range inc.ZooKeeper {
		for i := range s.Rejected {
			out = append(out, rejectedSnapshot(s, &s.Rejected[i]))
		}
		for i := range s.Logs {
			if len(s.Logs[i].Damage) > 0 {
				out = append(out, damagedLog(s, i))
			}
		}
		if f, ok := incomplete(s); ok {
			out = append(out, f)
		}
	}
	for _, cl := range inc.Clusters {
		if zk := cl.ZooKeeper; zk != nil && len(zk.Invalid) > 0 {
			out = append(out, invalidNodes(zk))
		}
	}
	return out
}

func newFinding(code finding.Code, severity finding.Severity, file string, position int64, summary, next string) finding.Finding {
	return finding.Finding{Code: code, Severity: severity, Count: 1, Summary: summary, Next: next, Unrepairable: true,
		At: finding.Location{File: file, Position: position, Length: -1, From: -1, To: -1, Epoch: -1}}
}

func rejectedSnapshot(s *zkstate.Server, snap *zookeeper.Snapshot) finding.Finding {
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, snap.File.Path, snap.Damage.Pos, "ZooKeeper's snapshot cannot be used: "+snap.Damage.Why, rebuild)
	f.Evidence = []finding.Evidence{finding.About(snap.File.Path, ": %s were read before position %d", words.Count(snap.Nodes, "node", "nodes"), snap.Damage.Pos)}
	f.Kafka = "ZooKeeper skips this snapshot and loads an older one. If no snapshot is intact, ZooKeeper does not start."
	if s.Complete() {
		f.Next = "No action is needed now. Other files hold the same data, and ZooKeeper will write a new snapshot."
		if f.Severity = finding.Warning; snap.Unfinished {
			f.Severity = finding.Note
		}
	}
	return f
}

func damagedLog(s *zkstate.Server, i int) finding.Finding {
	log := &s.Logs[i]
	first := log.Damage[0]
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, first.Path, first.Pos, "ZooKeeper's transaction log is damaged: "+first.Why, rebuild)
	f.Count = len(log.Damage)
	for _, d := range log.Damage[:min(len(log.Damage), maxEvidence)] {
		f.Evidence = append(f.Evidence, finding.About(d.Path, ", position %d: %s", d.Pos, d.Why))
	}
	f.Kafka = "ZooKeeper does not start if a checksum is wrong. After other damage it may silently skip the rest of the file."
	// ZooKeeper starts reading at the last log that begins at or before the snapshot.
	if i+1 < len(s.Logs) && s.Logs[i+1].File.Zxid() <= s.SnapshotZxid() {
		f.Severity, f.Kafka = finding.Warning, "ZooKeeper does not read this file, because a later snapshot covers it."
		f.Next = "No action is needed. The history of leaders and in-sync replicas may have a gap there."
	}
	return f
}

// incomplete reports that the current state cannot be rebuilt from a server's files.
func incomplete(s *zkstate.Server) (f finding.Finding, found bool) {
	var summary, next string
	evidence := finding.About(s.Member.Dirs[0], ": %s and %s", words.Count(len(s.Member.Snapshots), "snapshot", "snapshots"),
		words.Count(len(s.Member.Logs), "transaction log", "transaction logs"))
	switch {
	case len(s.Errors) > 0:
		return f, false // the failed read is the cause, and is reported as an error
	case len(s.Member.Snapshots) == 0 && !s.Usable:
		summary, next = "ZooKeeper's transaction logs were not used, because its snapshots are missing", "Add the version-2 directory from ZooKeeper's dataDir."
	case !s.Usable:
		summary, next = "ZooKeeper's data was not used, because no snapshot is intact", addMember
	case len(s.Member.Logs) == 0:
		summary = "ZooKeeper's transaction logs are missing, so changes after its snapshot at " + zkstate.Numbering.Position(s.SnapshotZxid()) + " are not known"
		next = "Add the version-2 directory from ZooKeeper's dataLogDir."
	case !s.Complete():
		var missing []string
		for _, gap := range s.Gaps {
			if gap.To > s.SnapshotZxid()+1 {
				missing = append(missing, zkstate.Numbering.Positions(max(gap.From, s.SnapshotZxid()+1), gap.To))
			}
		}
		summary = "ZooKeeper's logs lack " + words.Some(missing, 3) + ", so some leaders and in-sync replicas may be out of date"
		next = addMember + " If ZooKeeper was copied while it ran, copy it again."
	default:
		return f, false
	}
	f = newFinding(finding.ZooKeeperIncomplete, finding.Warning, s.Member.Dirs[0], -1, summary, next)
	f.Evidence = []finding.Evidence{evidence}
	return f, true
}

func invalidNodes(zk *zkstate.Cluster) finding.Finding {
	f := newFinding(finding.ZooKeeperDamaged, finding.Damage, zk.Server.Member.Dirs[0], -1,
		fmt.Sprintf("the ZooKeeper node %q does not have the content that Kafka writes", zk.Invalid[0].Path),
		"Find its last correct content with kafsck dump --records, and set it again with zookeeper-shell.sh.")
	f.Count, f.Kafka = len(zk.Invalid), "The controller fails to read the node or ignores it. The topic or partition may stay offline."
	for _, n := range zk.Invalid[:min(len(zk.Invalid), maxEvidence)] {
		f.Evidence = append(f.Evidence, finding.About(zk.State.Source.FileOf(n.Zxid), ", %s: writes %q", zkstate.Numbering.Position(n.Zxid), n.Path))
	}
	return f
}
