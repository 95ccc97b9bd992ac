package receipt

import "kafsck/broker/groupreset"

// An export of lost records ends with lines that describe the incident, so that kafsck-restore
// needs no other input. These are their types.
const (
	ExportedPartitionType    = "lost-partition"
	RemovedPartitionType     = "removed-partition"
	PipelineType             = "pipeline" // a groupreset.Pipeline
	CommittedTransactionType = "committed-transaction"
	ConfirmationType         = "confirmation"
)

// ExportedPartition is what an export says about a partition that lost records, or may have.
type ExportedPartition struct {
	Partition string  `json:"partition"` // "orders-0"
	TopicID   *string `json:"topicId"`
	ClusterID *string `json:"clusterId"`
	// CleanupPolicy is delete or compact; nil if the inputs do not show it.
	CleanupPolicy *string `json:"cleanupPolicy"`
	// Records is the number of the partition's records in the export.
	Records int64  `json:"records"`
	Ranges  []Loss `json:"ranges"`
	// LeaderEpoch and Crashes have the same meaning as in [Partition].
	LeaderEpoch *int32  `json:"leaderEpoch,omitempty"`
	Crashes     []Crash `json:"crashes,omitempty"`
	// CrashEnd is the log end after the first crash of this incident, if there was one and the files show that offset.
	CrashEnd *int64 `json:"crashEnd,omitempty"`
	// Groups are the groups that read the partition. Their offsets may have to be reset.
	Groups []groupreset.Reader `json:"groups,omitempty"`
	// Resumed has, by group, the first offset that it committed after the crash or the election.
	Resumed map[string]int64 `json:"resumed,omitempty"`
	// Taken are the offsets of the leader's log whose records stand for records that are not in the export.
	Taken Taken `json:"taken,omitempty"`
	// GivenUp is set if the export leaves out the lost records because the operator has given them up.
	GivenUp bool `json:"givenUp,omitempty"`
	// Hanging are the first offsets of the hanging transactions that were not committed.
	Hanging []int64 `json:"hanging,omitempty"`
	// WithoutLeader is set if the export knew only the epochs and offsets of the leader's log.
	WithoutLeader bool `json:"withoutLeader,omitempty"`
	// MayLackGroups is set if the export was made from one broker, so that the restore has to find the other groups.
	MayLackGroups bool `json:"mayLackGroups,omitempty"`
	// Unproved are the exported records of transactions whose outcome that broker does not show.
	Unproved []UnprovedTransaction `json:"unproved,omitempty"`
}

// UnprovedTransaction is the records that a producer has written among some offsets of a leader epoch, and that have no marker.
type UnprovedTransaction struct {
	ProducerID    int64 `json:"producerId"`
	ProducerEpoch int16 `json:"producerEpoch"`
	EpochRange
}

// Has reports whether a record without a marker belongs to the transaction.
func (t UnprovedTransaction) Has(producerID int64, producerEpoch int16, offset int64, leaderEpoch int32) bool {
	isOfProducer := producerID == t.ProducerID && producerEpoch == t.ProducerEpoch
	isInRange := leaderEpoch == t.Epoch && t.From <= offset && offset < t.To
	return isOfProducer && isInRange
}

// RemovedPartition is what an export says about a partition whose records Kafka had removed.
type RemovedPartition struct {
	Partition string  `json:"partition"`
	TopicID   *string `json:"topicId"`
	ClusterID *string `json:"clusterId"`
	Reason    string  `json:"reason"`
	// TopicGone means that any topic with this name in the cluster is another one.
	TopicGone bool `json:"topicGone"`
	// Partitions is the number of partitions of a topic that is gone, or 0 if no metadata show it.
	Partitions int32 `json:"partitions,omitempty"`
	// Groups are the groups that had read a topic that is gone.
	Groups []groupreset.Reader `json:"groups,omitempty"`
}

// CommittedTransaction is a transaction that has no marker in a partition, although its coordinator has committed
// it. Its records are among the offsets [From, To).
type CommittedTransaction struct {
	Partition     string `json:"partition"`
	ProducerID    int64  `json:"producerId"`
	ProducerEpoch int16  `json:"producerEpoch"`
	From          int64  `json:"from"`
	To            int64  `json:"to"`
	// The records have the leader epochs [FromLeaderEpoch, ToLeaderEpoch). Both are 0 in the exports of earlier releases.
	FromLeaderEpoch int32 `json:"fromLeaderEpoch"`
	ToLeaderEpoch   int32 `json:"toLeaderEpoch"`
}

// Has reports whether a record of the partition belongs to the transaction. Another fork has other records at the same
// offsets.
func (t CommittedTransaction) Has(producerID int64, producerEpoch int16, offset int64, leaderEpoch int32) bool {
	isOfProducer := producerID == t.ProducerID && producerEpoch == t.ProducerEpoch
	isInFork := t.ToLeaderEpoch == 0 || (t.FromLeaderEpoch <= leaderEpoch && leaderEpoch < t.ToLeaderEpoch)
	isInRange := t.From <= offset && offset < t.To
	return isOfProducer && isInFork && isInRange
}

// Confirmation holds the flags and paths that follow "kafsck --known RECEIPT".
type Confirmation struct {
	Arguments []string `json:"arguments"`
	// Paths is how many of the last arguments are paths. It is 0 in the exports of earlier releases.
	Paths int `json:"paths,omitempty"`
	// Unproved is set if the records have no proved outcome, so that the restore of a folder leaves this export out.
	Unproved bool `json:"unproved,omitempty"`
}
