package model

import (
	"slices"

	"kafsck/internal/lists"
	"kafsck/logdir"
)

// Quorum is the state of a cluster's KRaft quorum, as plain data.
type Quorum struct {
	ClusterID string
	Dynamic   bool
	Voters    []int32
	// Addressed has the value of --controller for each voter of a dynamic quorum, with the name of its listener.
	Addressed map[int32]string
	// Unseen are the voters that are neither among the inputs nor dead. It is empty unless the others are no majority.
	Unseen []int32
	// Removed are the dead nodes that once were voters.
	Removed []int32
	// Restored are the dead voters that have the metadata on a new disk, but no partitions.
	Restored []int32
	// Replaced has the voters whose metadata are on another disk, each with the directory.id by which the quorum still knows it.
	Replaced map[int32]string `cbor:",omitempty"`
	// Outage is nil unless the quorum needs a repair before any node starts.
	Outage *QuorumOutage
}

// QuorumOutage says what the repair of a quorum needs.
type QuorumOutage struct {
	// Nodes are all nodes among the inputs. Running are those that held their lock.
	Nodes, Running []int32
	// Unseen are the nodes that may have newer metadata, and are neither among the inputs nor dead.
	Unseen []int32
	// Dead are the dead voters that have no new disk among the inputs. NeedsDisks is set if the plan cannot do without them.
	Dead       []int32
	NeedsDisks bool
	// Replaced are the voters that lack nothing but their old directory.id.
	Replaced []int32 `cbor:",omitempty"`
	// Emptied are the voters that have lost their partitions with their metadata, and were not stated dead. MaybeEmptied
	// are those whose partitions may be on a disk that was not given.
	Emptied, MaybeEmptied []int32
	// Renamed are the nodes whose partitions became -stray under another history. OtherStrays is set if they also have
	// -stray directories that cannot simply get their names back.
	Renamed     []int32
	OtherStrays bool
	// WithoutLog are the voters whose metadata log may be on a disk that was not given.
	WithoutLog []int32
	// Controllers are the values of --controller if the voters or their addresses have to change. Unaddressed are those of
	// them whose new address is not known.
	Controllers []string
	Unaddressed []int32
	// Refusal says why no plan can be made, or is "". NoCopy is set if that is because no copy of the metadata will do.
	Refusal string
	NoCopy  bool
}

// WasVoter reports whether a node is a voter, or has been one according to the metadata.
func (cl *Cluster) WasVoter(id int32) bool {
	return slices.Contains(VoterIDs(cl), id) || cl.Metadata != nil && cl.Metadata.Endpoints[id] != nil
}

// IsBroker reports whether the cluster's state has ever had a broker with that id.
func (cl *Cluster) IsBroker(id int32) bool { return cl.State != nil && cl.State.Brokers[id] != nil }

// IsAssigned reports whether the cluster's state gives a broker a replica of a topic that exists.
func (cl *Cluster) IsAssigned(id int32) bool {
	if cl.State == nil {
		return false
	}
	for key, p := range cl.State.Partitions {
		topic, last := cl.State.Topics[key.Topic], lists.Last(p.Changes)
		exists := topic != nil && topic.RemovedAt < 0
		if exists && last.Members != nil && slices.Contains(last.Replicas, id) {
			return true
		}
	}
	return false
}

// MayBeNewVoterDisk reports whether the directories of a node may be the replacement for those of a dead voter. They then
// have no replica of any of the cluster's topics.
func (cl *Cluster) MayBeNewVoterDisk(id int32) bool {
	node := cl.Broker(id)
	if node == nil || !cl.WasVoter(id) {
		return false
	}
	isReplica := func(p *logdir.Partition) bool {
		mayBeKnown := cl.State == nil || !p.HasTopicID || cl.State.Topics[p.TopicID] != nil
		return p.State == logdir.Live && mayBeKnown
	}
	return !slices.ContainsFunc(node.Dirs, func(d *logdir.LogDir) bool { return slices.ContainsFunc(d.Partitions, isReplica) })
}

// HasNewVoterDisk is like MayBeNewVoterDisk, but is false for a separate controller that has taken part in the quorum with
// the log that it has.
func (cl *Cluster) HasNewVoterDisk(id int32) bool {
	hasTakenPart := slices.ContainsFunc(cl.MetadataCopies, func(c MetadataDir) bool {
		// A restore leaves it to the first start to write the epochs.
		return c.Broker.Is(id) && c.Log.EndOffset > 0 && c.Dir.EpochsFile != nil
	})
	return cl.MayBeNewVoterDisk(id) && (cl.IsBroker(id) || !hasTakenPart)
}

// OtherHistoryOf returns the entry of OtherHistory for a node, or nil.
func (cl *Cluster) OtherHistoryOf(b *logdir.Broker) *MetadataDir {
	for i, c := range cl.OtherHistory {
		if slices.Contains(b.Dirs, c.Dir.LogDir) {
			return &cl.OtherHistory[i]
		}
	}
	return nil
}
