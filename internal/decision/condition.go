package decision

// ConditionKind says what has to be true. The values appear in JSON.
type ConditionKind string

// The conditions of a start.
const (
	// PartitionsLed holds if every partition of the broker has a leader, apart from Partitions and those that Except describes. Nodes
	// are the voters that were down too, if no quorum exists without one of them or this node.
	PartitionsLed ConditionKind = "partitions-led"
	// BrokersRun holds if the other brokers answer. It replaces PartitionsLed if no quorum exists without this node.
	BrokersRun ConditionKind = "brokers-run"
	// VotersFollow holds if the quorum has a leader, and all of the other voters, Nodes, follow it without lag.
	VotersFollow ConditionKind = "voters-follow"
	// AnotherLeads holds if another broker leads Partitions, and this one is outside their ISR.
	AnotherLeads ConditionKind = "another-leads"
	// LastCopySafe holds if no other broker leads Partitions, or if their records are exported. They wait for Nodes too.
	LastCopySafe ConditionKind = "last-copy-safe"
	// MarkerSpared holds if a repair may empty or remove the clean shutdown marker, because no partition then waits for a stopped broker.
	MarkerSpared ConditionKind = "marker-spared"
	// SpaceFree holds if LogDir has room for all that the start fetches. That includes the leaders' logs of Partitions, which
	// take at least Bytes.
	SpaceFree ConditionKind = "space-free"
	// EndsKept holds if kafsck prestart has kept all records that the start can truncate.
	EndsKept ConditionKind = "ends-kept"
	// StepsTaken holds once the operator has taken the other steps before the start.
	StepsTaken ConditionKind = "steps-taken"
)

// The conditions of a stop.
const (
	// OthersInSync holds if every partition has another broker in its ISR.
	OthersInSync ConditionKind = "others-in-sync"
	// QuorumStands holds if the other voters, Nodes, that follow the leader are a majority without this node.
	QuorumStands ConditionKind = "quorum-stands"
)

// BackInSync follows a start. It holds if Partitions have a leader, and the broker is in their ISR.
const BackInSync ConditionKind = "back-in-sync"

// Exception describes the partitions that only this broker can lead, and that may therefore have no leader.
type Exception string

// The exceptions.
const (
	OnlyReplica Exception = "only-replica"
	OnlyInSync  Exception = "only-in-sync"
	// OnlyOnDead is for a start on new disks. It stands for the partitions that no running broker has.
	OnlyOnDead Exception = "only-on-dead"
)

// Condition is a fact that the files do not show, and that the running cluster or the broker's machine has to confirm.
type Condition struct {
	Kind       ConditionKind `json:"kind"`
	Partitions []string      `json:"partitions,omitempty"`
	Nodes      []int32       `json:"nodes,omitempty"`
	Except     Exception     `json:"except,omitempty"`
	// OutsideELR extends AnotherLeads to the eligible leader replicas.
	OutsideELR bool   `json:"outsideElr,omitempty"`
	LogDir     string `json:"logDir,omitempty"`
	Bytes      int64  `json:"bytes,omitempty"`
}
