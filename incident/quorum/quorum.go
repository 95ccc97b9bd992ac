package quorum

import (
	"context"
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// metadataState is what a node has of the cluster metadata after its next start.
type metadataState struct {
	dir *logdir.Partition // nil: no metadata directory is among the inputs
	// end is the offset up to which the node still knows the metadata. reached is the offset that
	// it once had.
	end, reached int64
	fetched      bool     // only the brokers' copies prove reached, so the node may have been copied earlier
	unusable     obstacle // why the node cannot load them
	// noSegments is set if only snapshots are left. Kafka always keeps a segment, so an unknown number of
	// records after end is gone.
	noSegments bool
	// cut is set if the log of a cluster's only node has lost its end, with the creation of a partition on its disks.
	cut bool
	// allGiven is set if the inputs include all of the node's directories, and none of them has a metadata log.
	allGiven bool
	// lostVote is set if its quorum-state cannot be read. Only Lost sets it, and only beside other voters.
	lostVote bool
	// other is the node's copy if that belongs to another history, or nil.
	other *model.MetadataDir
}

// lost reports whether the node has forgotten metadata that it had.
func (s metadataState) lost() bool {
	return s.dir == nil || s.end == 0 || s.lacksEnd()
}

func (s metadataState) lacksEnd() bool { return s.end < s.reached || s.noSegments || s.cut }

// noteLostVote marks an otherwise intact voter that does not start with its quorum-state, and may vote twice without it.
func (s *metadataState) noteLostVote() {
	if s.lost() || s.unusable.why != "" {
		return
	}
	if q := s.dir.QuorumState; q != nil && q.Malformed != nil {
		s.lostVote = true
		s.unusable = obstacle{file: s.dir.QuorumStateFile.Path, why: "quorum-state is malformed", certain: true}
	}
}

// metadataAfterStart models the recovery of a node's metadata log. ok is false if the inputs are
// too incomplete to say.
func metadataAfterStart(inc *model.Inputs, cl *model.Cluster, b *logdir.Broker) (s metadataState, ok bool) {
	if other := cl.OtherHistoryOf(b); other != nil {
		return metadataState{dir: other.Dir, other: other}, true
	}
	at := slices.IndexFunc(cl.MetadataCopies, func(c model.MetadataDir) bool { return slices.Contains(b.Dirs, c.Dir.LogDir) })
	if at < 0 {
		s.allGiven = allDirsGiven(cl, b)
		return s, !slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil || d.Partial || d.Incomplete || d.Bare })
	}
	dir, log := cl.MetadataCopies[at].Dir, cl.MetadataCopies[at].Log
	s = metadataState{dir: dir, end: max(log.EndOffset, 0), reached: log.EndOffset}
	s.noSegments = s.end > 0 && !slices.ContainsFunc(dir.Segments, (*logdir.Segment).HasCurrentLog)
	endsBadly := log.Batches == 0 || log.TornTail
	s.cut = endsBadly && cl.IsAlone() && !knowsAllPartitions(cl, log)
	var loaded *broker.Loaded
	if len(log.Damaged) > 0 { // recovery cuts the log at the first damaged batch
		var err error
		if loaded, err = broker.Load(context.Background(), dir, broker.LoadInput{Version: broker.Latest, KeepStray: true}); err != nil {
			return s, false
		}
		if loaded.Outcome != broker.OK {
			s.unusable = obstacle{file: dir.Dir, why: "the metadata log cannot be opened", certain: true}
			return s, !dir.Incomplete
		}
		s.end = loaded.LogEndOffset
		for _, x := range log.Snapshots {
			s.end = max(s.end, x.EndOffset)
		}
	}
	s.unusable = replayObstacle(&cl.MetadataCopies[at], loaded)
	if s.end == 0 || !inc.CopiedRunning(cl.BrokerRefs[b]) {
		for _, seg := range dir.Segments { // producer snapshots and indexes outlive a removed .log
			if seg.Suffix == logdir.NoSuffix {
				s.reached = max(s.reached, seg.BaseOffset)
			}
		}
		if e := dir.Epochs; e != nil && e.Malformed == nil && len(e.Entries) > 0 && dir.LogDir.CleanShutdown { // after a crash it may be ahead of the log
			s.reached = max(s.reached, lists.Last(e.Entries).StartOffset)
		}
	}
	if s.end >= s.reached && b.IDKnown && slices.Contains(model.VoterIDs(cl), b.ID) && missesCommitted(inc, cl, s.end) {
		s.reached, s.fetched = cl.Metadata.EndOffset, true
	}
	return s, !dir.Incomplete
}

// missesCommitted reports whether a voter whose metadata end at an offset lacks records that it may never fetch.
func missesCommitted(inc *model.Inputs, cl *model.Cluster, end int64) bool {
	return brokersAreAhead(inc, cl) || outvotes(inc, cl, end) || awaitsFirstElection(cl) && end < cl.Metadata.EndOffset
}

// awaitsFirstElection reports whether a repair has changed the voters, and they have not started since. One that has
// missed its patch would go by the old voters.
func awaitsFirstElection(cl *model.Cluster) bool {
	return cl.Metadata != nil && cl.Metadata.EndsWithUnledVoters()
}

// knowsAllPartitions reports whether a metadata log has the creation of every current partition directory with a topic id.
func knowsAllPartitions(cl *model.Cluster, log *kraft.Log) bool {
	for p := range cl.ListedPartitions() {
		if p.State == logdir.Live && p.HasTopicID && log.Partitions[partitionID(p)] == nil {
			return false
		}
	}
	return true
}

// brokersAreAhead reports whether a broker has fetched changes of partitions that no voter has.
// Copies of running nodes are of different moments, and prove nothing.
func brokersAreAhead(inc *model.Inputs, cl *model.Cluster) bool {
	if cl.Metadata == nil || anyCopiedRunning(inc, cl) {
		return false
	}
	var end int64
	for _, id := range model.VoterIDs(cl) {
		own, found := lists.Find(cl.MetadataCopies, func(c model.MetadataDir) bool { return c.Broker.Is(id) })
		if !found || own.Log.EndOffset >= cl.Metadata.EndOffset {
			return false
		}
		end = max(end, own.Log.EndOffset)
	}
	for _, p := range cl.Metadata.Partitions {
		if last := lists.LastOrNil(p.Changes); last != nil && last.Offset >= end && !last.FromSnapshot {
			return true
		}
	}
	return false
}

func anyCopiedRunning(inc *model.Inputs, cl *model.Cluster) bool {
	return slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return inc.CopiedRunning(cl.BrokerRefs[b]) })
}

// Loss describes a quorum in which no majority could vote even once started.
type Loss struct {
	voters []int32
	Nodes  map[*logdir.Broker]metadataState // the voters that lost their metadata
	// replaced are the other voters that have a new directory.id.
	replaced []int32
	// ForgetsFrom is the metadata offset from which no voter knows anything; -1 if one may.
	ForgetsFrom int64
}

// Lost returns nil while a majority may be able to vote. It counts together the voters that are dead, empty or damaged, or have
// another history or directory.id. One that is only stopped, or is not among the inputs, counts as intact.
func Lost(inc *model.Inputs, cl *model.Cluster) *Loss {
	q := &Loss{voters: model.VoterIDs(cl), Nodes: map[*logdir.Broker]metadataState{}}
	ids, certain := map[int32]bool{}, true
	for _, b := range cl.Brokers {
		if !b.IDKnown || !slices.Contains(q.voters, b.ID) || beginsMigration(cl, b) {
			continue
		}
		s, ok := metadataAfterStart(inc, cl, b)
		if len(q.voters) > 1 { // an only voter needs no record of its vote
			s.noteLostVote()
		}
		if ok && (s.lost() || s.unusable.why != "") {
			q.Nodes[b], ids[b.ID] = s, true
			q.ForgetsFrom, certain = max(q.ForgetsFrom, s.end), certain && (s.dir != nil || s.allGiven) && s.unusable.why == ""
		}
	}
	q.replaced = lists.Without(lists.SortedKeys(replacedVoters(cl)), func(id int32) bool { return ids[id] })
	gone := len(ids) + len(q.replaced) + len(deadVoters(cl))
	isHalfRepaired := len(ids) > 0 && awaitsFirstElection(cl)
	hasMajority := len(q.voters)-gone > len(q.voters)/2 && !isHalfRepaired
	if gone == 0 || hasMajority || neverStarted(cl) {
		return nil
	}
	if !certain || len(ids) < len(q.voters) {
		q.ForgetsFrom = -1
	}
	return q
}

// of returns what a node has left, and whether it is a voter that lost its metadata. q may be nil.
func (q *Loss) of(b *logdir.Broker) (s metadataState, isLost bool) {
	if q != nil {
		s, isLost = q.Nodes[b]
	}
	return s, isLost
}

// ownCopy returns a node's copy of the true history, or nil. b may be nil.
func ownCopy(cl *model.Cluster, b *logdir.Broker) *model.MetadataDir {
	for c := range lists.Pointers(cl.MetadataCopies) {
		if b != nil && slices.Contains(b.Dirs, c.Dir.LogDir) {
			return c
		}
	}
	return nil
}

// deadVoters returns the voters that were stated dead, and have no new disk among the inputs.
func deadVoters(cl *model.Cluster) []int32 {
	return lists.Filter(model.VoterIDs(cl), func(id int32) bool { return slices.Contains(cl.Dead, id) && cl.Broker(id) == nil })
}

// neverStarted reports whether a cluster was formatted and has done nothing since.
func neverStarted(cl *model.Cluster) bool {
	return cl.Metadata == nil && !slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool {
		return slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
			return len(d.Partitions) > 0 || d.Metadata != nil && len(d.Metadata.Segments) > 1
		})
	})
}

// Describe says what a voter has lost, and why no other voter can replace it.
func (q *Loss) Describe(b *logdir.Broker) string {
	role := "is the only voter"
	if len(q.voters) > 1 {
		role = "is a voter in a quorum without an intact majority"
	}
	what := "its metadata log is empty"
	switch s := q.Nodes[b]; {
	case s.other != nil:
		what = describeOtherHistory(s.other)
	case s.allGiven:
		what = "its metadata directory is gone"
	case s.dir == nil:
		what = "its metadata directory is gone, or on a disk that was not given"
	case s.fetched:
		what = "after a start from this copy it would lack metadata " + words.Offsets(s.end, s.reached)
	case s.end < s.reached:
		what = "after a start it would lack metadata " + words.Offsets(s.end, s.reached)
	case s.noSegments:
		what = fmt.Sprintf("its metadata log has no segments, so it lacks everything from offset %d on", s.end)
	case s.cut:
		what = fmt.Sprintf("it lacks everything from metadata offset %d on", s.end)
	case s.lostVote:
		what = "it has lost the record of its vote"
	case s.unusable.why != "":
		what = "it cannot start from its metadata"
	}
	return fmt.Sprintf("node %d %s, and %s", b.ID, role, what)
}

// Forgets reports whether the quorum no longer knows the topic of a directory after its start.
func (q *Loss) Forgets(cl *model.Cluster, p *logdir.Partition) bool {
	if q == nil || q.ForgetsFrom < 0 || !p.HasTopicID {
		return false
	}
	id := partitionID(p)
	return !slices.ContainsFunc(cl.MetadataCopies, func(c model.MetadataDir) bool {
		known := c.Log.Partitions[id]
		return known != nil && known.Changes[0].Offset < q.ForgetsFrom
	})
}

// twinCluster finds nodes with another cluster.id whose metadata record the same broker process.
// Incarnation ids are random, so they are one cluster with a wrong meta.properties.
func twinCluster(inc *model.Inputs, cl *model.Cluster) *model.Cluster {
	for _, o := range inc.Clusters {
		if o == cl || o.ID == "" || cl.ID == "" || o.Metadata == nil || cl.Metadata == nil {
			continue
		}
		for id, mine := range cl.Metadata.Brokers {
			theirs := o.Metadata.Brokers[id]
			if theirs != nil && slices.ContainsFunc(mine.Events, func(a kraft.BrokerEvent) bool {
				return !a.IncarnationID.IsZero() && slices.ContainsFunc(theirs.Events, func(b kraft.BrokerEvent) bool { return a.IncarnationID == b.IncarnationID })
			}) {
				return o
			}
		}
	}
	return nil
}

// formerCluster finds the cluster in which the nodes of cl were voters before they were formatted
// with a new cluster.id, as a container does that starts on an empty volume.
func formerCluster(inc *model.Inputs, cl *model.Cluster) *model.Cluster {
	hasBeenUsed := slices.ContainsFunc(cl.Brokers, (*logdir.Broker).HasPartitions)
	if cl.ID == "" || hasBeenUsed || cl.Metadata != nil && len(cl.Metadata.Topics) > 0 {
		return nil
	}
	for _, o := range inc.Clusters {
		voters := model.VoterIDs(o)
		if o != cl && o.ID != "" && !slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool {
			return !b.IDKnown || !slices.Contains(voters, b.ID) || o.Broker(b.ID) != nil
		}) {
			return o
		}
	}
	return nil
}

// partitionID returns the key of a directory's partition in the cluster metadata.
func partitionID(p *logdir.Partition) kraft.PartitionID {
	return kraft.PartitionID{Topic: p.TopicID, Partition: p.Partition}
}
