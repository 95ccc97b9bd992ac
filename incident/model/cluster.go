package model

import (
	"context"
	"io"
	"iter"
	"slices"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/format/kraft"
	"kafsck/format/restorecall"
	"kafsck/format/serverprops"
	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Cluster groups the nodes that have the same cluster id, and holds what their files say about the cluster.
type Cluster struct {
	ID      string // cluster.id; empty if unknown
	Brokers []*logdir.Broker
	// Earlier are the earlier copies of some Brokers. They only hold records, and are no replicas.
	Earlier []*logdir.Broker
	// State is what the controller knew about topics, partitions and brokers; nil if no input has it.
	State *clusterstate.State
	// Survey is what the running cluster says about the only broker among the inputs. It is nil unless the caller sets it
	// before the partitions are judged.
	Survey *restorecall.Survey
	// Probe, unless nil, puts a small question about its batches to a leader of that survey.
	Probe func(context.Context, restorecall.BatchQuestion) ([]byte, restorecall.Ending)
	// FetchLog is set with Probe, and takes an answer of any size. That is nil unless it is complete.
	FetchLog func(context.Context, restorecall.BatchQuestion) (*io.SectionReader, restorecall.Ending)
	// FailedRepairs has the partitions whose repair could not be applied in this run, each with the reason.
	FailedRepairs map[string]string
	// Properties are the server.properties files that the user gave.
	Properties []clusterstate.Properties
	// Timing says how long the cluster takes to notice and to record events.
	Timing clusterstate.Timing
	// Address is that of --bootstrap-server, or "".
	Address string
	// NamedRelease is the Kafka release that the user named for the whole run, or zero.
	NamedRelease broker.Version
	// OwnProperties maps a node to its own server.properties, if that file was given and could be identified.
	OwnProperties map[*logdir.Broker]clusterstate.Properties
	// Relabelled lists brokers whose disks now carry another node.id. It maps the registered id to the id on the
	// disk.
	Relabelled map[int32]int32
	// Dead are the nodes whose disks are gone for good; see Options.Dead.
	Dead []int32
	// EmptyDisks has an entry for each node that has an empty log directory beside its others.
	EmptyDisks []EmptyDisk
	// DiskLosses has the partitions whose replicas have all lost their disks.
	DiskLosses map[kraft.PartitionID]*DiskLoss
	// NoOutage is Options.NoOutage.
	NoOutage bool
	// CommandConfig is Options.CommandConfig.
	CommandConfig string
	// Refetching lists the nodes whose own metadata log is missing, or is contradicted by a newer copy. When they
	// start, they must fetch the metadata from the controllers.
	Refetching []BrokerRef

	// ZooKeeper is what the newest ZooKeeper server among the inputs holds about the cluster, or nil. It is set
	// even if State comes from elsewhere, which happens if ZooKeeper has another cluster id or if KRaft was in
	// charge.
	ZooKeeper *zkstate.Cluster
	// EmptyZooKeeper is a ZooKeeper server that has none of Kafka's znodes. It is set only if no server has the
	// cluster's state.
	EmptyZooKeeper *zkstate.Server
	// ZooKeeperWithoutLogs is the path of a dataDir, if each ZooKeeper server was given without its dataLogDir.
	ZooKeeperWithoutLogs string
	// ZooKeeperDown holds the findings that prevent a majority of the cluster's ZooKeeper servers from starting.
	ZooKeeperDown []finding.Finding
	// FormerIDs maps the id on a broker's disks to the ids that ZooKeeper suggests it had before.
	FormerIDs map[int32][]int32

	// Metadata is the KRaft metadata log, joined from all readable copies. If the copies conflict, it is
	// the newest copy alone. It is nil if no copy holds a record. Use it only for questions about the
	// quorum and its log; State answers all others.
	Metadata       *kraft.Log
	MetadataFrom   string // a readable description of the copies that Metadata was read from
	MetadataCopies []MetadataDir
	// EarlierMetadata are the logs in earlier copies of the nodes that reach further back than any of MetadataCopies.
	EarlierMetadata []MetadataDir
	// OtherHistory are the copies that another quorum with this cluster id has written. They are not in MetadataCopies.
	OtherHistory []MetadataDir
	Quorum       Quorum
	// Bootstraps has the bootstrap.checkpoint of each log directory that has one.
	Bootstraps map[*logdir.LogDir]Bootstrap
	// Joined merges all copies, including their .deleted files. Only its first call reads them.
	Joined func() JoinedMetadata
	// JoinReported is set if the failed reads of Joined are already in Incident.Errors.
	JoinReported bool
	// AbsentQuorum is set if the inputs lack the controllers' metadata logs. It says what to do if those logs
	// are really lost, and not just left out of the copy.
	AbsentQuorum string

	Disks      map[*logdir.Broker]*Disk
	BrokerRefs map[*logdir.Broker]BrokerRef
	// Runs lists the processes of each broker, oldest first.
	Runs map[int32][]Run
}

// Bootstrap is what a bootstrap.checkpoint holds. It is zero if the file could not be read.
type Bootstrap struct {
	Damage []kraft.Damage
	Level  int16 // the metadata.version with which the directory was formatted, or 0
}

// MetadataDir is one copy of the metadata log that could be read.
type MetadataDir struct {
	Broker BrokerRef
	Dir    *logdir.Partition
	// SnapshotsCompared is set if the snapshots have been compared with the log. The result is in
	// Log.SnapshotDifferences.
	SnapshotsCompared bool
	// Log is the result of replaying this copy alone, without its .deleted files.
	Log *kraft.Log
	// Outlined is set if this copy was not read, because its digests show that another copy holds the same batches.
	// Log then has only the fields that kraft.Log.Outline fills in.
	Outlined *UnreadDir
}

// JoinedMetadata is the result of merging all copies of a cluster's metadata log.
type JoinedMetadata struct {
	Log    *kraft.Log // nil if no copy holds a record
	Copies []JoinedCopy
	Errors []logdir.PathError // failed reads
}

// JoinedCopy is one copy of the metadata log. Line says how it compares with the newer copies.
type JoinedCopy struct {
	MetadataDir
	Line kraft.Line
}

// service says whether a broker takes part in its cluster.
type service uint8

const (
	outOfService service = iota
	inService
	// mayHaveReturned means that the broker was last seen out of service, before a gap in the metadata.
	mayHaveReturned
)

func serviceOf(cl *Cluster, id int32) service {
	if cl.State == nil || slices.Contains(cl.Dead, id) {
		return outOfService
	}
	if d := cl.Disks[cl.Broker(id)]; d != nil && d.Window.LostPower {
		return outOfService
	}
	if b := cl.State.Brokers[id]; b != nil {
		if last := b.Events[len(b.Events)-1]; last.Kind != kraft.Unregistered && !last.Fenced {
			return inService
		}
	}
	if cl.State.HasGapAfter(id) {
		return mayHaveReturned
	}
	return outOfService
}

// IsInService reports whether the cluster state shows a broker as registered and not fenced. It is false if the
// broker's disk is dead, or shows that it has lost power since then. False does not prove that the broker is down.
func IsInService(cl *Cluster, id int32) bool { return serviceOf(cl, id) == inService }

// MayBeInService is IsInService, but also holds if a gap in the metadata may hide the broker's return.
func MayBeInService(cl *Cluster, id int32) bool { return serviceOf(cl, id) != outOfService }

// Broker returns the node with that id, or nil if it is not among the inputs.
func (cl *Cluster) Broker(id int32) *logdir.Broker {
	for _, b := range cl.Brokers {
		if b.IDKnown && b.ID == id {
			return b
		}
	}
	return nil
}

// EarlierCopiesOf returns the copies that a node has replaced.
func (cl *Cluster) EarlierCopiesOf(b *logdir.Broker) []*logdir.Broker {
	return lists.Filter(cl.Earlier, func(earlier *logdir.Broker) bool { return earlier.Later == b })
}

// IsAbsent reports whether a node's disks are not among the inputs, and have not been declared dead.
func (cl *Cluster) IsAbsent(id int32) bool {
	return cl.Broker(id) == nil && !slices.Contains(cl.Dead, id)
}

// LacksAnyOf reports whether one of the nodes is not among the inputs.
func LacksAnyOf(cl *Cluster, ids []int32) bool {
	return slices.ContainsFunc(ids, func(id int32) bool { return cl.Broker(id) == nil })
}

// IsDedicatedController reports whether a node has a metadata log, but neither partitions nor a
// registration as a broker.
func (cl *Cluster) IsDedicatedController(b *logdir.Broker) bool {
	return cl.State != nil && b.IDKnown && cl.State.Brokers[b.ID] == nil &&
		b.HasMetadataLog() &&
		!b.HasPartitions()
}

// VoterIDs returns the node ids of the voters in the metadata quorum, or nothing if no input names them.
func VoterIDs(cl *Cluster) []int32 {
	newest := cl.Metadata
	// A copy that has only a snapshot still names the voters of a dynamic quorum.
	for _, c := range cl.MetadataCopies {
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

// QuorumNodes returns the log directories that contain a metadata log. For a node without a metadata log, it
// returns the node's first log directory.
func QuorumNodes(cl *Cluster) (out []check.MetadataNode) {
	for _, b := range cl.Brokers {
		if cl.OtherHistoryOf(b) != nil {
			continue
		}
		ref := cl.BrokerRefs[b]
		with := b.HasMetadataLog()
		for i, d := range b.Dirs {
			if d.Metadata == nil && (with || i > 0) {
				continue
			}
			n := check.MetadataNode{Name: ref.Name, ID: ref.ID, Known: ref.Known, Dir: d}
			if d.HasMeta() {
				n.Directory = d.Meta.DirectoryID
			}
			out = append(out, n)
		}
	}
	return out
}

// LogDirs returns the log directories of the cluster's nodes.
func (cl *Cluster) LogDirs() []*logdir.LogDir { return (&logdir.Case{Brokers: cl.Brokers}).LogDirs() }

// AllPartitions yields the partition directories of the cluster's nodes.
func (cl *Cluster) AllPartitions() iter.Seq[*logdir.Partition] {
	return (&logdir.Case{Brokers: cl.Brokers}).AllPartitions()
}

// ListedPartitions is AllPartitions for a caller that needs the files or the topic ids of partitions that were not selected.
func (cl *Cluster) ListedPartitions() iter.Seq[*logdir.Partition] {
	return func(yield func(*logdir.Partition) bool) {
		for p := range cl.AllPartitions() {
			if !yield(p.Listed()) {
				return
			}
		}
	}
}

// LogDirsOf returns the log directories of some brokers that are among the inputs.
func LogDirsOf(cl *Cluster, brokers []int32) (dirs []*logdir.LogDir) {
	for _, b := range cl.Brokers {
		if b.IDKnown && slices.Contains(brokers, b.ID) {
			dirs = append(dirs, b.Dirs...)
		}
	}
	return dirs
}
