package model

import (
	"math"
	"slices"
	"strings"

	"kafsck/broker"
	"kafsck/check"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/kraft"
	"kafsck/logdir"
)

// Cluster is the brokers that belong together.
type Cluster struct {
	ID      string // cluster.id, "" unknown
	Brokers []*logdir.Broker
	// State is what the controller knew about topics, partitions and brokers; nil if no input has it.
	State *clusterstate.State
	// Properties are the server.properties files that the user gave.
	Properties []clusterstate.Properties

	// Metadata is joined from all readable copies, or the newest alone if they conflict; nil without a copy.
	Metadata       *kraft.Log
	MetadataFrom   string // as text: whose copies, and where
	MetadataCopies []MetadataDir
	Joined         func() JoinedMetadata // of all copies; reads them once
	JoinReported   bool                  // its failed reads are among Incident.Errors
	AbsentQuorum   string                // what to do if the controllers' metadata, which the inputs lack, are gone
	Disks          map[*logdir.Broker]*Disk
	BrokerRefs     map[*logdir.Broker]BrokerRef
	Runs           map[int32][]Run // of each broker, oldest first
}

// MetadataDir is one copy of the metadata log that could be read.
type MetadataDir struct {
	Broker            BrokerRef
	Dir               *logdir.Partition
	SnapshotsCompared bool       // Log.SnapshotDifferences is set
	Log               *kraft.Log // of the live files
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
	if cl.Metadata == nil || cl.Metadata.Brokers[id] == nil {
		return false
	}
	if d := cl.Disks[cl.Broker(id)]; d != nil && d.Window.LostPower {
		return false
	}
	events := cl.Metadata.Brokers[id].Events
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
	return cl.Metadata != nil && b.IDKnown && cl.Metadata.Brokers[b.ID] == nil &&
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
	return check.Voters(QuorumNodes(cl), newest)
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

const UncleanEnable = "unclean.leader.election.enable"

// IsTrue parses a boolean setting as Kafka's ConfigDef does.
func IsTrue(value string) bool { return strings.EqualFold(strings.TrimSpace(value), "true") }

// MayIgnoreUnclean reports whether the metadata.version allows controllers older than 3.9, which
// do not obey unclean.leader.election.enable.
func MayIgnoreUnclean(cl *Cluster) bool {
	v, _ := cl.ReleaseFor(broker.Latest, false)
	return !kafkacmd.KRaftUnclean.In(v)
}

// UncleanSetting is what the last active controller applies to a topic: the metadata, else its
// own properties file (ConfigurationControlManager.uncleanLeaderElectionEnabledForTopic).
func (inc *Inputs) UncleanSetting(cl *Cluster, topic string) UncleanSetting {
	m, controller := cl.Metadata, int32(-1)
	if n := len(m.Leaders); n > 0 {
		controller = m.Leaders[n-1].LeaderID
	}
	if value, source, ok := m.Effective(math.MaxInt64, topic, controller, UncleanEnable); ok {
		return UncleanSetting{Enabled: IsTrue(value), Source: source}
	}
	static := inc.Options.ServerProperties
	if enabled := IsTrue(static[UncleanEnable]); enabled || strings.Contains(static["process.roles"], "controller") {
		return UncleanSetting{Enabled: enabled, Source: "--server-properties"}
	}
	return UncleanSetting{Unknown: true} // a broker's file says nothing about the controller
}
