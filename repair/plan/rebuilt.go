package plan

import (
	"fmt"
	"math"

	"kafsck/broker/clusterstate"
	"kafsck/internal/wire"
)

// Rebuilt is the cluster metadata that the rebuild-metadata actions of a plan write. The fields up to
// NextProducerID are the content of the new snapshot, and may be edited. The others only describe the plan.
type Rebuilt struct {
	// Actions are the ids of the actions. They are carried out together or not at all.
	Actions []string `json:"actions"`
	// Offset and Epoch are the end of the snapshot. They exceed those of any older metadata among the inputs.
	Offset         int64          `json:"offset"`
	Epoch          int32          `json:"epoch"`
	TimeMs         int64          `json:"timeMs"`
	Controllers    []Controller   `json:"controllers"`
	Features       []FeatureLevel `json:"features"`
	Topics         []RebuiltTopic `json:"topics"`
	Settings       []OtherSetting `json:"settings,omitempty"`
	ACLs           []ACL          `json:"acls,omitempty"`
	NextProducerID int64          `json:"nextProducerId"`

	// Brokers are those among the inputs. AbsentBrokers have replicas according to the older metadata.
	Brokers       []int32 `json:"brokers"`
	AbsentBrokers []int32 `json:"absentBrokers,omitempty"`
	// FromZooKeeper is set if the brokers last ran with ZooKeeper.
	FromZooKeeper bool `json:"fromZooKeeper,omitempty"`
	// Older is the metadata that supplied the settings, or nil.
	Older *OlderMetadata `json:"older,omitempty"`
	// NotRebuilt names what the new metadata lack, if the cluster had it.
	NotRebuilt []Unrebuilt `json:"notRebuilt"`
	// Truncated is what followers remove when they start, because they have diverged from their leader.
	Truncated []Surplus `json:"truncated,omitempty"`
	// Transactions are the transactions that will hang, because the leader of their coordinator's log has lost them.
	// StaleIDs are the transactional ids whose latest producer epoch that leader has lost.
	Transactions []CrashTxn `json:"transactions,omitempty"`
	StaleIDs     []string   `json:"staleIds,omitempty"`
	// Empty are the partitions of which no copy is known. They are created without records.
	Empty []string `json:"empty,omitempty"`
	// Restored counts the -stray directories that get their names back. LeftOut lists the directories with
	// records that the new metadata do not assign.
	Restored int      `json:"restored,omitempty"`
	LeftOut  []string `json:"leftOut,omitempty"`
}

// Controller is a voter of the new quorum.
type Controller struct {
	ID int32 `json:"id"`
	// Root is the name of the root that has its metadata log.
	Root string `json:"root"`
	// These fields are set in a dynamic quorum only.
	DirectoryID wire.UUID `json:"directoryId,omitzero"`
	Listener    string    `json:"listener,omitempty"`
	Host        string    `json:"host,omitempty"`
	Port        uint16    `json:"port,omitempty"`
}

// FeatureLevel is the level of a feature such as metadata.version.
type FeatureLevel struct {
	Name  string `json:"name"`
	Level int16  `json:"level"`
}

// RebuiltTopic is a topic of the new metadata.
type RebuiltTopic struct {
	Name     string    `json:"name"`
	ID       wire.UUID `json:"id"`
	Settings []Setting `json:"settings"`
	// Adjusted holds the old value of each setting that was raised or left out, because the plan's release or a
	// later one refuses it.
	Adjusted []Setting `json:"adjusted,omitempty"`
	// Chosen is set if kafsck chose the settings, because no older metadata knows the topic.
	Chosen bool `json:"chosen,omitempty"`
	// Expiry is set if settings from the older metadata delete records soon after the start.
	Expiry *Expiry `json:"expiry,omitempty"`
	// Partitions are in the order of their numbers, from 0.
	Partitions []RebuiltPartition `json:"partitions"`
}

// RebuiltPartition is a partition of the new metadata. Its leader is its only in-sync replica, so that no other
// replica can be elected before it has caught up.
type RebuiltPartition struct {
	Replicas []int32 `json:"replicas"`
	// Directories has the directory.id of each replica, or the zero id if the broker is to report it.
	Directories []wire.UUID `json:"directories"`
	Leader      int32       `json:"leader"`
	LeaderEpoch int32       `json:"leaderEpoch"`
}

// Setting is one key of a configuration.
type Setting = clusterstate.SuccessorSetting

// OtherSetting is a dynamic setting of something other than a topic, such as a broker or a group.
type OtherSetting struct {
	ResourceType int8   `json:"resourceType"` // as in Kafka's ConfigResource.Type
	Resource     string `json:"resource"`     // empty for the default of all brokers
	Name         string `json:"name"`
	Value        string `json:"value"`
}

// ACL is an access control entry, with the codes of Kafka's AccessControlEntryRecord.
type ACL struct {
	ID             wire.UUID `json:"id"`
	ResourceType   int8      `json:"resourceType"`
	ResourceName   string    `json:"resourceName"`
	PatternType    int8      `json:"patternType"`
	Principal      string    `json:"principal"`
	Host           string    `json:"host"`
	Operation      int8      `json:"operation"`
	PermissionType int8      `json:"permissionType"`
}

// OlderMetadata describes an outdated or damaged copy of the cluster metadata.
type OlderMetadata struct {
	Source string `json:"source"`
	TimeMs int64  `json:"timeMs"` // time of its last change, -1 if unknown
}

// Unrebuilt is a part of the cluster metadata that no log directory shows.
type Unrebuilt string

// The parts that may be missing from rebuilt metadata.
const (
	NoACLs           Unrebuilt = "acls"
	NoCredentials    Unrebuilt = "credentials" // SCRAM users, delegation tokens, and passwords among the settings
	NoQuotas         Unrebuilt = "quotas"
	NoBrokerSettings Unrebuilt = "broker-settings" // also covers the settings of groups
	NoTopicSettings  Unrebuilt = "topic-settings"
	NoLaterChanges   Unrebuilt = "later-changes" // changes to settings and ACLs made after the older metadata
)

// MetadataVersion is the name of the feature that every cluster has.
const MetadataVersion = "metadata.version"

// Feature returns the level of a feature, or 0.
func (r *Rebuilt) Feature(name string) int16 {
	for _, f := range r.Features {
		if f.Name == name {
			return f.Level
		}
	}
	return 0
}

// Dynamic reports whether the metadata log names the voters (KIP-853), instead of controller.quorum.voters.
func (r *Rebuilt) Dynamic() bool { return len(r.Controllers) > 0 && r.Controllers[0].Host != "" }

// SnapshotName and LogName are the files that Metadata edits write.
func (r *Rebuilt) SnapshotName() string {
	return fmt.Sprintf("%020d-%010d.checkpoint", r.Offset, r.Epoch)
}

// LogName is the name of the only segment.
func (r *Rebuilt) LogName() string { return fmt.Sprintf("%020d.log", r.Offset) }

// problem returns what makes the metadata unusable, or "".
func (r *Rebuilt) problem() string {
	switch {
	case r.Offset <= 0 || r.Offset == math.MaxInt64 || r.Epoch <= 0 || r.NextProducerID < 0:
		return "offset and epoch must be positive, and nextProducerId cannot be negative"
	case len(r.Controllers) == 0:
		return "there is no controller"
	case r.Feature(MetadataVersion) <= 0:
		return "there is no " + MetadataVersion
	}
	for _, c := range r.Controllers {
		if r.Dynamic() != (c.Host != "") || r.Dynamic() && (c.Port == 0 || c.Listener == "" || c.DirectoryID.IsZero()) {
			return fmt.Sprintf("controller %d: either all controllers or none must have a directoryId, listener, host and port", c.ID)
		}
	}
	names, ids := map[string]bool{}, map[wire.UUID]bool{}
	for _, t := range r.Topics {
		name := t.Name
		if name == "" || t.ID.IsZero() || names[name] || ids[t.ID] {
			return fmt.Sprintf("topic %q needs a name and an id that no other topic has", abbreviate(name))
		}
		names[name], ids[t.ID] = true, true
		for i, p := range t.Partitions {
			if why := p.problem(); why != "" {
				return fmt.Sprintf("partition %s-%d: %s", abbreviate(name), i, why)
			}
		}
	}
	return ""
}

func (p *RebuiltPartition) problem() string {
	seen := map[int32]bool{}
	for _, id := range p.Replicas {
		if id < 0 || seen[id] {
			return fmt.Sprintf("replica %d is negative or appears twice", id)
		}
		seen[id] = true
	}
	switch {
	case !seen[p.Leader]:
		return fmt.Sprintf("the leader, %d, is not a replica", p.Leader)
	case len(p.Directories) != len(p.Replicas):
		return "each replica needs one directory"
	case p.LeaderEpoch < 0:
		return "the leader epoch is negative"
	}
	return ""
}
