package model

import (
	"slices"

	"kafsck/check"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/formats/serverprops"
	"kafsck/kraft"
	"kafsck/logdir"
)

// Cluster is the nodes that have the same cluster id, with what their files say about the cluster.
type Cluster struct {
	ID      string // cluster.id; empty if unknown
	Brokers []*logdir.Broker
	// State is what the controller knew about topics, partitions and brokers; nil if no input has it.
	State *clusterstate.State
	// Properties are the server.properties files that the user gave.
	Properties []clusterstate.Properties
	// OwnProperties are those of them that are known to belong to a node.
	OwnProperties map[*logdir.Broker]clusterstate.Properties
	// Relabelled maps the id of a broker to the other node.id that its registered disk has now.
	Relabelled map[int32]int32
	// Refetching are the nodes whose own metadata are gone, or are contradicted by newer ones. They depend on
	// what their controllers have.
	Refetching []BrokerRef

	// Metadata is the KRaft metadata log, joined from all readable copies. If the copies conflict, it is
	// the newest copy alone. It is nil if no copy holds a record. Use it only for questions about the
	// quorum and its log; State answers all others.
	Metadata       *kraft.Log
	MetadataFrom   string // names the copies that Metadata was read from, for people
	MetadataCopies []MetadataDir
	// Joined merges all copies, including their .deleted files. Only its first call reads them.
	Joined func() JoinedMetadata
	// JoinReported is set if the failed reads of Joined are already in Incident.Errors.
	JoinReported bool
	// AbsentQuorum is advice for when the inputs lack the controllers' metadata logs and those logs are lost.
	AbsentQuorum string

	Disks      map[*logdir.Broker]*Disk
	BrokerRefs map[*logdir.Broker]BrokerRef
	Runs       map[int32][]Run // of each broker, oldest first
}

// MetadataDir is one copy of the metadata log that could be read.
type MetadataDir struct {
	Broker            BrokerRef
	Dir               *logdir.Partition
	SnapshotsCompared bool       // Log.SnapshotDifferences is set
	Log               *kraft.Log // of the live files
	// Outlined is set if this copy was not read, because its digests are equal to those of another copy.
	// Log then has only what kraft.Log.Outline describes.
	Outlined *UnreadDir
}

// JoinedMetadata is one history of all copies of a cluster's metadata log.
type JoinedMetadata struct {
	Log    *kraft.Log // nil without a copy that says anything
	Copies []JoinedCopy
	Errors []logdir.PathError // failed reads
}

// JoinedCopy is a copy, compared with the newer ones.
type JoinedCopy struct {
	MetadataDir
	Line kraft.Line
}

// IsRunning reports whether the newest metadata show a broker as registered and not fenced,
// and its disk does not show that it lost power since.
func IsRunning(cl *Cluster, id int32) bool {
	if cl.State == nil || cl.State.Brokers[id] == nil {
		return false
	}
	if d := cl.Disks[cl.Broker(id)]; d != nil && d.Window.LostPower {
		return false
	}
	events := cl.State.Brokers[id].Events
	last := events[len(events)-1]
	return last.Kind != kraft.Unregistered && !last.Fenced
}

// Broker returns the node with that id, or nil if it is not among the inputs.
func (cl *Cluster) Broker(id int32) *logdir.Broker {
	for _, b := range cl.Brokers {
		if b.IDKnown && b.ID == id {
			return b
		}
	}
	return nil
}

// IsDedicatedController reports whether a node has a metadata log, but neither partitions nor a
// registration as a broker.
func (cl *Cluster) IsDedicatedController(b *logdir.Broker) bool {
	return cl.State != nil && b.IDKnown && cl.State.Brokers[b.ID] == nil &&
		slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil }) &&
		!slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return len(d.Partitions) > 0 })
}

// VoterIDs are the ids of the metadata quorum, as far as the inputs name them.
func VoterIDs(cl *Cluster) []int32 {
	newest := cl.Metadata
	for _, c := range cl.MetadataCopies { // a snapshot without a log still names a dynamic quorum
		if cl.Metadata == nil && len(c.Log.Voters) > 0 && (newest == nil || c.Log.EndOffset > newest.EndOffset) {
			newest = c.Log
		}
	}
	if ids := check.Voters(QuorumNodes(cl), newest); len(ids) > 0 {
		return ids
	}
	for _, b := range cl.Brokers {
		if ids := serverprops.Settings(cl.OwnProperties[b].Values).Voters(); len(ids) > 0 {
			return ids
		}
	}
	return nil
}

// QuorumNodes are the log directories in which the nodes keep their metadata logs, of a node without
// one the first.
func QuorumNodes(cl *Cluster) []check.MetadataNode {
	var out []check.MetadataNode
	for _, b := range cl.Brokers {
		ref := cl.BrokerRefs[b]
		with := slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool { return d.Metadata != nil })
		for i, d := range b.Dirs {
			if d.Metadata == nil && (with || i > 0) {
				continue
			}
			n := check.MetadataNode{Name: ref.Name, ID: ref.ID, Known: ref.Known, Dir: d}
			if d.Meta != nil && d.Meta.Malformed == nil {
				n.Directory = d.Meta.DirectoryID
			}
			out = append(out, n)
		}
	}
	return out
}
