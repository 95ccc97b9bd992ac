package check

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// MetadataSnapshots checks the snapshots of a metadata log: whether one reaches the log start, whether they are intact,
// and whether their epochs match the log. differences lists where a replay of the log disagreed with them.
func MetadataSnapshots(p *logdir.Partition, name string, l *kraft.Log, differences []kraft.SnapshotDifference) []finding.Finding {
	s := Subject{Broker: name}
	return slices.Concat(snapshotMissing(p, s), snapshotUnusable(p, s, l), snapshotConflict(p, s, l, differences))
}

// snapshotMissing reports a log that begins above 0 although no snapshot reaches its start. KafkaRaftLog then refuses
// to open it (IllegalStateException: Inconsistent snapshot state). Kafka looks only at the file names for this.
func snapshotMissing(p *logdir.Partition, s Subject) []finding.Finding {
	start := int64(-1)
	for _, seg := range p.Segments {
		if seg.HasCurrentLog() {
			start = seg.BaseOffset
			break
		}
	}
	if start <= 0 || p.Incomplete {
		return nil
	}
	newest := int64(-1)
	for _, f := range p.Snapshots {
		newest = max(newest, f.BaseOffset)
	}
	if newest >= start {
		return nil
	}
	at := s.At(p.Dir)
	at.From, at.To = max(newest, 0), start
	got := "no snapshot at all"
	if newest >= 0 {
		got = fmt.Sprintf("the newest ends at %d", newest)
	}
	f := raise(finding.MetadataSnapshotMissing, damage, at, fmt.Sprintf("the metadata log starts at offset %d and no snapshot covers the earlier offsets, so the changes in %s are missing", start, span(at.From, at.To)),
		mismatch(p.Dir, fmt.Sprintf("a snapshot with an end offset of at least %d", start), got))
	return only(f)
}

// snapshotUnusable reports a snapshot that RecordsSnapshotReader cannot read, or that lacks the footer which marks it
// as complete.
func snapshotUnusable(p *logdir.Partition, s Subject, l *kraft.Log) []finding.Finding {
	var bad []kraft.Damage
	files := map[string]bool{}
	for _, d := range l.Damaged {
		if isSnapshot(d.File) {
			bad = append(bad, d)
			files[d.File] = true
		}
	}
	if len(bad) == 0 {
		return nil
	}
	at := s.At(p.Dir + "/" + bad[0].File)
	at.Position = bad[0].Pos
	f := raise(finding.MetadataSnapshotUnusable, damage, at, words.Count(len(files), "snapshot of the cluster metadata is", "snapshots of the cluster metadata are")+" damaged")
	f.Count = len(files)
	for _, d := range bad {
		f.AddFile(p.Dir + "/" + d.File)
	}
	for _, d := range lists.Head(bad, maxExamples-1) {
		f.AddAbout(p.Dir+"/"+d.File, " position %d: %s", d.Pos, d.Why)
	}
	whole := wholeSnapshot(l)
	switch {
	case whole == nil && l.StartOffset > 0:
		f.AddClaim("no intact snapshot covers the offsets before the log start, %d, so this directory lacks the earlier state", l.StartOffset)
	case whole == nil:
		f.AddClaim("the log starts at offset 0, so replaying it gives the full state without a snapshot")
	default:
		f.AddClaim("%s is intact, and the log continues from it to offset %d, so together they give the full state", whole.Name, l.EndOffset)
	}
	return only(f)
}

// isSnapshot distinguishes the file names of snapshots from those of segments.
func isSnapshot(name string) bool { return strings.Contains(name, ".checkpoint") }

// setAside reports whether a file name marks the file for deletion.
func setAside(name string) bool { return strings.HasSuffix(name, ".deleted") }

// metadataTopicID is Uuid.METADATA_TOPIC_ID.
var metadataTopicID = wire.UUID{15: 1}

// snapshotConflict reports a snapshot that contradicts the log. A snapshot is the state of the log before its end
// offset, and has the epoch of the last record before that offset (Snapshots, SnapshotWriter).
func snapshotConflict(p *logdir.Partition, s Subject, l *kraft.Log, differences []kraft.SnapshotDifference) (out []finding.Finding) {
	for _, x := range l.Snapshots {
		if !x.Complete {
			continue
		}
		epoch, ok := epochBefore(l, x.EndOffset)
		if later, found := l.ElectionBelow(x); found && !ok {
			f := raisef(finding.MetadataSnapshotConflict, damage, s.At(p.Dir+"/"+x.Name),
				"the metadata log was cut below its snapshot %s, and goes on in raft epoch %d from offset %d", x.Name, later.RaftEpoch, later.Offset)
			f.Kafka = "Keeps the log because its epoch is newer, and fails to write below the snapshot (\"Can't create a new in-memory snapshot\")."
			out = append(out, f)
		}
		if !ok || epoch == x.Epoch {
			continue
		}
		at := s.At(p.Dir + "/" + x.Name)
		at.Epoch = x.Epoch
		out = append(out, raise(finding.MetadataSnapshotConflict, damage, at, fmt.Sprintf("snapshot %s has raft epoch %d, but the log has epoch %d just before offset %d", x.Name, x.Epoch, epoch, x.EndOffset),
			mismatch(p.Dir+"/"+x.Name, fmt.Sprintf("epoch %d", epoch), fmt.Sprintf("epoch %d", x.Epoch))))
	}
	for _, d := range differences {
		f := raisef(finding.MetadataSnapshotConflict, damage, s.At(p.Dir+"/"+d.Name), "snapshot %s differs from a replay of the log up to offset %d in %s", d.Name, d.EndOffset, words.Quantity(d.Count, "place"))
		f.Count = d.Count
		for _, x := range d.Examples {
			f.AddClaim("%s", x)
		}
		out = append(out, f)
	}
	return out
}

// epochBefore returns the raft epoch of the record before an offset, if the log certainly has that record. It does if
// an earlier election is known, and either a later election is known too or the log reaches that offset.
func epochBefore(l *kraft.Log, offset int64) (int32, bool) {
	epoch, found, beyond := int32(-1), false, false
	for _, e := range l.Leaders {
		if e.Offset < offset {
			epoch, found = e.RaftEpoch, true
		} else {
			beyond = true
		}
	}
	if !beyond {
		ends := slices.ContainsFunc(l.Snapshots, func(x kraft.Snapshot) bool { return x.EndOffset == l.EndOffset })
		beyond = offset < l.EndOffset && !ends
	}
	for _, g := range l.Gaps {
		if g.From < offset {
			return -1, false
		}
	}
	return epoch, found && beyond
}

// BootstrapCheckpoint judges what reading bootstrap.checkpoint found.
func BootstrapCheckpoint(d *logdir.LogDir, name string, bad []kraft.Damage) []finding.Finding {
	if len(bad) == 0 {
		return nil
	}
	at := onBroker(name, d.Bootstrap.Path)
	at.Position = bad[0].Pos
	f := raise(finding.BootstrapCheckpointDamaged, damage, at, "bootstrap.checkpoint is damaged")
	f.Count = len(bad)
	for _, x := range firstExamples(bad) {
		f.AddAbout(d.Bootstrap.Path, " position %d: %s", max(x.Pos, 0), x.Why)
	}
	return only(f)
}

// MetadataNode is what the inputs hold of one node of a quorum.
type MetadataNode struct {
	Name      string
	ID        int32
	Known     bool // ID is known
	Dir       *logdir.LogDir
	Log       *kraft.Log // the metadata log in Dir; nil if there is none or it could not be read
	Directory string     // directory.id
}

// Quorum checks the nodes of one cluster against its newest metadata, which is nil if no copy has any. It reports
// voters that lost their state, nodes that disagree about an election, and voters whose directory is not the one that
// the quorum knows.
func Quorum(nodes []MetadataNode, newest *kraft.Log) []finding.Finding {
	return slices.Concat(lostState(nodes, newest), leaderConflict(nodes, newest), voterDirectories(nodes, newest))
}

// lostState finds formatted nodes whose metadata directory is empty, so that they have forgotten their vote
// (FileQuorumStateStore). Formatting never leaves an empty __cluster_metadata-0, so somebody emptied it. If that
// directory is missing altogether, its disk may not be among the inputs, or the node was never started.
func lostState(nodes []MetadataNode, newest *kraft.Log) (out []finding.Finding) {
	voters := Voters(nodes, newest)
	for _, n := range nodes {
		d := n.Dir
		if d.Incomplete || d.Partial || !d.HasMeta() || d.Meta.Version < 1 {
			continue
		}
		p := d.Metadata
		if p != nil && (p.Incomplete || len(p.OddLogs()) > 0) {
			continue
		}
		voter := n.Known && slices.Contains(voters, n.ID)
		held := p != nil && holdsState(p)
		name := n.Name
		switch {
		case held && p.QuorumStateFile == nil && hasLog(p):
			if newest != nil && !voter && newest.Brokers[n.ID] != nil {
				continue // an observer, which never votes
			}
			f := raise(finding.VoterLostState, warning, onBroker(name, p.Dir), "the metadata log has no quorum-state file, so this node has forgotten its vote")
			f.AddAbout(p.Dir, " holds a log and no quorum-state")
			f.Kafka = "Starts, and uses the epoch of its log; any vote it cast in that epoch is forgotten."
			if voter && len(voters) == 1 {
				f.Next = "This node is the only voter, so forgetting its vote cannot lead to a second leader. Start the node, and it writes the file again. Do not format the node."
			}
			out = append(out, f)
			continue
		case held:
			continue
		case p == nil:
			if voter {
				f := raise(finding.VoterLostState, warning, onBroker(name, d.Path), "node "+name+" is a voter, but its metadata directory is missing or on a disk that is not among the inputs",
					finding.About(d.Path, " has no __cluster_metadata-0; %s", listVoters(voters)))
				f.Next = "Add the metadata.log.dir directory to the inputs (default: the first of log.dirs). " +
					"If it is empty, keep the node stopped until the other voters have elected a leader. See kafsck explain voter-lost-state."
				out = append(out, f)
			}
			continue
		}
		severity := warning
		var why finding.Evidence
		switch {
		case newest == nil:
			why = says("no other copy of the metadata among the inputs shows whether this node votes")
		case voter:
			severity, why = loss, says("node %s is a voter: %s", name, listVoters(voters))
		case newest.Brokers[n.ID] != nil:
			severity, why = note, says("in the newest metadata, node %s is a broker and not a voter, so it can simply fetch the metadata again", name)
		default:
			severity, why = loss, says("%s, and the metadata has no broker %s, so this node's role is unknown; controller.quorum.voters may list it", listVoters(voters), name)
		}
		f := raise(finding.VoterLostState, severity, onBroker(name, p.Dir), "the metadata directory is empty, although meta.properties shows that this node was formatted",
			finding.About(p.Dir, " has no log, no snapshot and no quorum-state; %s: node.id %d, cluster.id %s", d.MetaFile.Path, d.Meta.NodeID, d.Meta.ClusterID), why)
		if whole := withState(nodes); len(whole) > 0 {
			f.AddClaim("metadata directories that hold a log: %s", strings.Join(whole, ", "))
		}
		if severity == note {
			f.Next = "No action is needed. The node fetches the metadata when it starts."
		}
		out = append(out, f)
	}
	return out
}

// holdsState reports whether a metadata directory has anything that a running node wrote. The snapshot 0-0 does not
// count, because formatting writes it.
func holdsState(p *logdir.Partition) bool {
	return hasLog(p) || p.QuorumStateFile != nil ||
		slices.ContainsFunc(p.Snapshots, func(f *logdir.File) bool { return f.BaseOffset > 0 })
}

func hasLog(p *logdir.Partition) bool {
	return slices.ContainsFunc(p.Segments, (*logdir.Segment).HasCurrentLog)
}

func withState(nodes []MetadataNode) (out []string) {
	for _, n := range nodes {
		if n.Dir.Metadata != nil && hasLog(n.Dir.Metadata) {
			out = append(out, "node "+n.Name)
		}
	}
	return out
}

// Voters are the voters that the newest metadata or, with a static quorum, any quorum-state
// names.
func Voters(nodes []MetadataNode, newest *kraft.Log) (out []int32) {
	if newest != nil {
		for _, v := range newest.Voters {
			out = append(out, v.ID)
		}
	}
	for _, n := range nodes {
		if p := n.Dir.Metadata; p != nil && p.QuorumState != nil && p.QuorumState.Malformed == nil && (newest == nil || newest.KRaftVersion == 0) {
			out = append(out, p.QuorumState.Voters...)
		}
	}
	return lists.Distinct(out)
}

func listVoters(voters []int32) string {
	if len(voters) == 0 {
		return "nothing among the inputs names the voters"
	}
	return "the voters in the metadata and quorum-state are " + words.Join(voters, ", ")
}

// leaderConflict reports nodes that remember different leaders for one epoch, or another leader than that epoch's
// LEADER_CHANGE record. An epoch has only one leader (LeaderState, ElectionState), so a node voted twice or a file came
// from elsewhere.
func leaderConflict(nodes []MetadataNode, newest *kraft.Log) (out []finding.Finding) {
	type claim struct {
		leader int32
		where  string
		broker string
	}
	byEpoch := map[int32][]claim{}
	for _, n := range nodes {
		p := n.Dir.Metadata
		if p == nil || p.QuorumState == nil || p.QuorumState.Malformed != nil || p.QuorumState.LeaderID < 0 {
			continue
		}
		q := p.QuorumState
		lists.AppendAt(byEpoch, q.LeaderEpoch, claim{q.LeaderID, p.QuorumStateFile.Path, n.Name})
	}
	if newest != nil {
		for _, e := range newest.Leaders {
			if list := byEpoch[e.RaftEpoch]; len(list) > 0 {
				byEpoch[e.RaftEpoch] = append(list, claim{e.LeaderID, fmt.Sprintf("metadata record %d", e.Offset), ""})
			}
		}
	}
	for _, epoch := range lists.SortedKeys(byEpoch) {
		list := byEpoch[epoch]
		votes := map[int32]int{}
		for _, c := range list {
			votes[c.leader]++
			if c.broker == "" {
				votes[c.leader] += len(list) // the log's record outweighs all quorum-state files
			}
		}
		if len(votes) < 2 {
			continue
		}
		lists.SortStableBy(list, func(a claim) int { return votes[a.leader] })
		at := onBroker(list[0].broker, list[0].where)
		at.Epoch = epoch
		f := raisef(finding.QuorumLeaderConflict, damage, at, "raft epoch %d has %d different leaders", epoch, len(votes))
		for _, c := range firstExamples(list) {
			f.AddClaim("%s: leader %d in epoch %d", c.where, c.leader, epoch)
		}
		out = append(out, f)
	}
	return out
}

// voterDirectories reports a voter whose metadata directory has another directory.id than the quorum knows. With
// kraft.version 1, a voter is identified by its id and its directory (ReplicaKey, KIP-853).
func voterDirectories(nodes []MetadataNode, newest *kraft.Log) (out []finding.Finding) {
	if newest == nil || newest.KRaftVersion < 1 {
		return nil
	}
	for _, n := range nodes {
		isIdentified := n.Known && n.Dir.HasMeta() && n.Dir.Meta.HasNodeID // an empty file has a finding of its own
		if n.Dir.Metadata == nil || !isIdentified {
			continue
		}
		for _, v := range newest.Voters {
			if v.ID != n.ID || v.DirectoryID.IsZero() || v.DirectoryID.String() == n.Directory {
				continue
			}
			if n.Directory == "" {
				out = append(out, voterWithoutDirectory(n, v.DirectoryID.String()))
				continue
			}
			f := raise(finding.VoterDirectoryMismatch, warning, onBroker(n.Name, n.Dir.MetaFile.Path), fmt.Sprintf("the quorum has a different directory.id for voter %d", n.ID),
				mismatch(n.Dir.MetaFile.Path, "directory.id "+v.DirectoryID.String()+", as in the newest metadata", "directory.id "+n.Directory))
			out = append(out, f)
		}
	}
	return out
}

// voterWithoutDirectory reports a dynamic voter whose meta.properties has lost the id by which the quorum knows it.
func voterWithoutDirectory(n MetadataNode, id string) finding.Finding {
	file := n.Dir.MetaFile.Path
	f := raise(finding.DirectoryID, damage, onBroker(n.Name, file), "meta.properties lacks the directory.id by which the quorum knows this voter",
		mismatch(file, "directory.id "+id+", as in the newest metadata", "none"))
	f.Kafka = "Generates a new id. The node then is only an observer, so the quorum has one voter fewer than it lists."
	f.Next = "Add the line directory.id=" + id + " to " + file + "."
	return f
}

// MetadataFork is an offset at which copies of one metadata log diverge.
type MetadataFork struct {
	Offset int64 // base offset of the first batch that differs
	// Record is the first record that differs, or -1 if that is unknown.
	Record int64
	Sides  []ForkSide // grouped by content, with the rarest content first
}

// ForkSide is one copy at a fork.
type ForkSide struct {
	Broker   string
	File     string // shown path of the segment
	Position int64  // byte of the batch in it
	Epoch    int32  // raft epoch of the batch
	Says     string // the record, for people
	Content  int    // equal for copies with the same batch
	Snapshot int64  // the end offset of this copy's newest intact snapshot, or -1
	Doubt    string // evidence within this copy that it is wrong, or ""
	// SoleVoter is the only voter according to this copy, or -1. Committed is set if the copy is that voter's own.
	SoleVoter int32
	Committed bool
}

// Overruled returns the copy of an only voter that another quorum, or a later epoch, contradicts. It returns nil if
// there is none.
func (k *MetadataFork) Overruled() *ForkSide {
	for i, own := range k.Sides {
		if own.Committed && slices.ContainsFunc(k.Sides, func(x ForkSide) bool {
			return x.Content != own.Content && (x.SoleVoter != own.SoleVoter || x.Epoch > own.Epoch)
		}) {
			return &k.Sides[i]
		}
	}
	return nil
}

// MetadataForks judges copies of the metadata log that have different batches at one offset. Within one raft epoch that
// is damage, because the only leader writes each offset once. If the epochs differ, the older batch is a tail that was
// never committed. The exception is a copy with a snapshot beyond that offset, because snapshots have only committed
// records (KafkaRaftClient, KIP-630).
func MetadataForks(forks []MetadataFork) (out []finding.Finding) {
	for _, k := range forks {
		first, last := k.Sides[0], lists.Last(k.Sides)
		severity := warning
		odd := first
		for _, x := range k.Sides {
			if x.Epoch == last.Epoch && x.Content != last.Content || x.Snapshot > k.Offset && x.Epoch < last.Epoch {
				severity = damage
			}
		}
		at := onBroker(odd.Broker, odd.File)
		at.Position, at.Epoch = odd.Position, odd.Epoch
		at.From = k.Offset
		where := fmt.Sprintf("offset %d", k.Record)
		if k.Record < 0 {
			where = fmt.Sprintf("the batch at offset %d", k.Offset)
		}
		f := raisef(finding.MetadataLogDiverges, severity, at, "%s of the metadata log differ from %s on", words.Count(len(k.Sides), "copy", "copies"), where)
		if own := k.Overruled(); own != nil {
			f.Severity = damage
			f.Summary += ": node " + own.Broker + " committed its records as the only voter, and other nodes contradict them"
			f.Kafka = "If the others elect a leader, this node truncates its log to theirs. Brokers then rename the partitions of the forgotten topics to -stray."
			f.Next = fmt.Sprintf("Keep every node stopped, and save each __cluster_metadata-0. If node %s has the cluster's topics, start it as the only voter again, "+
				"and empty the metadata directories of the nodes that differ from it. Voters cannot be added by formatting new controllers and listing them.", own.Broker)
		} else if severity == warning {
			f.Summary += fmt.Sprintf(": the last records of raft epoch %d on node %s were not committed", odd.Epoch, odd.Broker)
			f.Kafka = "The node truncates those records when it fetches from the leader."
			f.Next = "No action is needed if the quorum is intact. The copy with the newer epoch is correct."
		}
		for _, x := range firstExamples(k.Sides) {
			claim := fmt.Sprintf("node %s, %s position %d, raft epoch %d", x.Broker, x.File, x.Position, x.Epoch)
			if x.Doubt != "" {
				claim += ", and " + x.Doubt
			}
			f.Evidence = append(f.Evidence, finding.Evidence{Claim: claim, Got: x.Says, Place: finding.InFile(x.File)})
		}
		out = append(out, f)
	}
	return out
}
