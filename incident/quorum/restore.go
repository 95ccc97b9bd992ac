package quorum

import (
	"cmp"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// MetadataRestore says how a voter that lost its metadata can get them back from another node.
type MetadataRestore struct {
	Target *logdir.LogDir // the voter's metadata log directory
	Why    string         // what it lost
	// Refusal says why nothing can be restored; the fields below are set only without one.
	Refusal string
	Source  *logdir.Partition // the newest intact copy; its damaged snapshots are not needed
	Log     *kraft.Log        // its content
	// FromSnapshot is set if Source is the voter's own copy, of which only the snapshots can be kept.
	FromSnapshot bool
	// Reached is the highest metadata offset that any node is known to have had.
	Reached int64
	// DirectoryID is the id under which a dynamic quorum knows the voter; zero for a static one.
	DirectoryID wire.UUID
	// Voters of the quorum, and the highest raft epoch that any node remembers.
	Voters []int32
	Epoch  int32
}

// Restore says how the nodes of a cluster get the newest copy of its metadata.
type Restore struct {
	// Newest describes that copy, without a target. Nodes has an entry for each node that needs it.
	Newest MetadataRestore
	Nodes  []MetadataRestore
	// Refusal says why there is no safe restore, or is "". NoCopy and Unseen are two of the reasons; see model.QuorumOutage.
	Refusal string
	NoCopy  bool
	Unseen  []int32
	// Forgotten are the partitions on the disks that only another history knows.
	Forgotten []string
}

// Restores lists the voters to restore. There are none while a majority is intact: such a
// voter must fetch from its quorum instead.
func Restores(inc *model.Inputs) (out []MetadataRestore) {
	for _, cl := range inc.Clusters {
		if Lost(inc, cl) != nil {
			out = append(out, PlanRestore(inc, cl, nil).Nodes...)
		}
	}
	return out
}

// PlanRestore chooses the newest copy, and the nodes that need it. wanted is nil unless a plan names the voters.
func PlanRestore(inc *model.Inputs, cl *model.Cluster, wanted []int32) *Restore {
	lost := Lost(inc, cl)
	source, reached := newestSoundMetadata(inc, cl)
	r := new(Restore)
	switch {
	case source != nil:
		r.Newest = MetadataRestore{Source: source.Dir, Log: source.Log, Reached: reached, Voters: model.VoterIDs(cl), Epoch: highestEpoch(cl)}
	case snapshotSuffices(cl):
		r.Newest = MetadataRestore{Source: cl.MetadataCopies[0].Dir, Log: cl.MetadataCopies[0].Log, FromSnapshot: true}
	}
	for _, b := range cl.Brokers {
		x := r.Newest
		x.Why = whyRestored(cl, lost, b, x.Log, wanted)
		if x.Why == "" {
			continue
		}
		x.Target = cmp.Or(metadataHome(cl, b), b.Dirs[0])
		if own := ownCopy(cl, b); own != nil && source != nil && isEqualCopy(inc, cl, own, source) {
			x.Source = own.Dir
			x.Log = own.Log
		}
		if source != nil {
			x.DirectoryID = voterDirectory(source.Log, b.ID)
		}
		r.Nodes = append(r.Nodes, x)
	}
	r.check(inc, cl, lost, wanted != nil)
	if r.Refusal != "" {
		for i, x := range r.Nodes {
			r.Nodes[i] = MetadataRestore{Target: x.Target, Why: x.Why, Refusal: r.Refusal}
		}
	}
	return r
}

// whyRestored says why a node needs the newest copy, or returns "". newest may be nil.
func whyRestored(cl *model.Cluster, lost *Loss, b *logdir.Broker, newest *kraft.Log, wanted []int32) string {
	_, isLost := lost.of(b)
	own := ownCopy(cl, b)
	switch other := cl.OtherHistoryOf(b); {
	case isLost:
		return lost.Describe(b)
	case other != nil:
		return describeOtherHistory(other)
	case newest == nil || !b.IDKnown:
	case slices.Contains(wanted, b.ID):
		return "all new voters must begin with the same log"
	case wanted != nil && slices.Contains(model.VoterIDs(cl), b.ID):
		return "with its old log, this node would still act as a voter"
	case own != nil && own.Log == newest && len(newest.Damaged) > 0:
		return "its copy is the newest, but has damaged parts that it does not need"
	case own != nil && own.Log.Batches == 0 && own.Log.EndOffset > own.Log.StartOffset:
		return "its log was truncated below its snapshots"
	case own != nil && newerMetadata(own.Log, newest) && own.Log.EndOffset > newest.EndOffset:
		return "its copy is damaged, and has records that the voters will not have"
	}
	return ""
}

// isEqualCopy reports whether a node already has all of the newest copy, so that no bytes have to travel.
func isEqualCopy(inc *model.Inputs, cl *model.Cluster, own, newest *model.MetadataDir) bool {
	return compareMetadata(own.Log, newest.Log) == 0 && isPrefix(own.Log, newest.Log) && isIntact(inc, cl, own)
}

// metadataHome returns the directory in which a node keeps its metadata log, or nil if that is not known.
func metadataHome(cl *model.Cluster, b *logdir.Broker) *logdir.LogDir {
	if at := slices.IndexFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }); at >= 0 {
		return b.Dirs[at]
	}
	for _, d := range b.Dirs {
		isKnown := cl.Metadata != nil && d.HasMeta() && d.Meta.DirectoryID == voterDirectory(cl.Metadata, b.ID).String()
		if isKnown || len(b.Dirs) == 1 {
			return d
		}
	}
	return nil
}

// highestEpoch returns the highest raft epoch that any node remembers, in whichever history.
func highestEpoch(cl *model.Cluster) (epoch int32) {
	for _, c := range slices.Concat(cl.MetadataCopies, cl.OtherHistory) {
		epoch = max(epoch, c.Log.RaftEpoch)
		if q := c.Dir.QuorumState; q != nil && q.Malformed == nil {
			epoch = max(epoch, q.LeaderEpoch)
		}
	}
	return epoch
}

// snapshotSuffices reports whether the only node of a cluster can give up a log that contradicts its newest snapshot.
// The snapshot must know every partition on the disks, or the start would rename some to -stray.
func snapshotSuffices(cl *model.Cluster) bool {
	if !cl.IsAlone() || !endsBelowSnapshot(cl.MetadataCopies[0].Log) {
		return false
	}
	log := cl.MetadataCopies[0].Log
	for p := range cl.ListedPartitions() {
		topic := log.Topics[p.TopicID]
		known := topic != nil && topic.RemovedAt < 0 && log.Partitions[partitionID(p)] != nil
		if p.State == logdir.Live && !known {
			return false
		}
	}
	return true
}

// IntactState returns the newest state of a cluster that a controller, or ZooKeeper, could start from. It is nil if
// every copy is damaged or incomplete.
func IntactState(inc *model.Inputs, cl *model.Cluster) *clusterstate.State {
	if cl.StateFromZooKeeper() && len(cl.State.Gaps) == 0 {
		return cl.State
	}
	if best, _ := newestSoundMetadata(inc, cl); best != nil {
		if best.Outlined != nil { // it has the same batches as the copy that was read
			return cl.State
		}
		return clusterstate.FromKRaft(best.Log, best.Dir.Dir)
	}
	return nil
}

// newestSoundMetadata picks the newest copy whose log is undamaged and that holds the whole state, or nil.
// reached is the highest offset that any copy once had.
func newestSoundMetadata(inc *model.Inputs, cl *model.Cluster) (best *model.MetadataDir, reached int64) {
	for c := range lists.Pointers(cl.MetadataCopies) {
		s, _ := metadataAfterStart(inc, cl, c.Dir.LogDir.Broker)
		reached = max(reached, s.reached)
		if (best == nil || isBetterSource(c.Log, best.Log)) && isIntact(inc, cl, c) {
			best = c
		}
	}
	return best, reached
}

// isBetterSource prefers the newer copy, and of two equal ones that whose topics are in memory.
func isBetterSource(a, b *kraft.Log) bool {
	return cmp.Or(compareMetadata(a, b), cmp.Compare(len(a.Topics), len(b.Topics))) > 0
}

func isIntact(inc *model.Inputs, cl *model.Cluster, c *model.MetadataDir) bool {
	s, ok := metadataAfterStart(inc, cl, c.Dir.LogDir.Broker)
	conflict := model.HasCode(check.MetadataSnapshots(c.Dir, "", c.Log, nil), finding.MetadataSnapshotConflict)
	isComplete := ok && !s.lost() && hasWholeState(c.Log)
	// If log recovery removes all damage and no intact batch, only the last write was incomplete.
	recovers := len(c.Log.Damaged) > 0 && len(c.Log.Gaps) == 0 && s.unusable.why == ""
	isUndamaged := recovers || len(check.MetadataLog(c.Dir, "", c.Log)) == 0
	return isComplete && !conflict && isUndamaged
}

// hasWholeState reports whether a log continues without a gap from offset 0 or from an intact snapshot.
func hasWholeState(l *kraft.Log) bool {
	var from int64
	for _, s := range l.Snapshots {
		if s.Complete {
			from = s.EndOffset
		}
	}
	return from >= l.StartOffset && clusterstate.LastGapFrom(l.Gaps, from) == nil
}
