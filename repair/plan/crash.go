package plan

import (
	"slices"

	"kafsck/broker/groupreset"
)

// AfterCrash describes the partitions whose in-sync replicas all crashed, and what remains to be done for them once the
// brokers run.
type AfterCrash struct {
	Partitions int `json:"partitions"`
	// OtherBrokers are those that were given as bundles. Each of them makes and applies its own plan.
	OtherBrokers []int32 `json:"otherBrokers,omitempty"`
	BundleFolder string  `json:"bundleFolder,omitempty"` // the name of the folder with those bundles
	// Ends has the log end offset of each partition that keeps its longest log, whichever replica Kafka elects.
	Ends []LogEnd `json:"ends,omitempty"`
	// Missing are the offsets that a high watermark shows as committed and that no copy has.
	Missing []MissingTail `json:"missing,omitempty"`
	// Unextended are the replicas that stay as they are although they may differ from the others.
	Unextended   []Unextended `json:"unextended,omitempty"`
	Transactions []CrashTxn   `json:"transactions,omitempty"`
	StaleIDs     []StaleID    `json:"staleIds,omitempty"`
	// Groups are the groups that would skip records, because they had read beyond the end of an extended log.
	Groups []string `json:"groups,omitempty"`
	// Resets are the positions that those groups have to be moved back to.
	Resets []GroupReset `json:"resets,omitempty"`
	// Pipelines are the groups that commit offsets inside transactions and will write some output again, or are in doubt.
	Pipelines []groupreset.Pipeline `json:"pipelines,omitempty"`
}

// GroupReset is the new position of a group in one partition.
type GroupReset = groupreset.Reset

// LogEnd is the offset at which a partition continues after the start.
type LogEnd struct {
	Partition    string `json:"partition"`
	LogEndOffset int64  `json:"logEndOffset"`
}

// MissingTail is the offsets [From, To) at the end of a partition.
type MissingTail struct {
	Partition string `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
}

// Unextended is a replica that the plan cannot extend.
type Unextended struct {
	Partition string `json:"partition"`
	Broker    int32  `json:"broker"`
	// Reason is "absent", "running", "forked", "unreadable" or "disordered".
	Reason string `json:"reason"`
}

// The reasons that do not depend on the replica's files.
const (
	ReasonAbsent  = "absent"  // it is not among the inputs
	ReasonRunning = "running" // its broker is running, so no replica of the partition is extended
)

// CrashTxn is a transaction that is open at the end of an extended log.
type CrashTxn struct {
	Topic           string `json:"topic"`
	Partition       int32  `json:"partition"`
	ProducerID      int64  `json:"producerId"`
	TransactionalID string `json:"transactionalId,omitempty"`
	First           int64  `json:"first"` // the offset of its first record
	Records         int64  `json:"records"`
	// Outcome is "committed", "aborted" or "unknown", and Proof the evidence for the first two.
	Outcome string  `json:"outcome"`
	Proof   string  `json:"proof,omitempty"`
	EndedBy EndedBy `json:"endedBy"`
	// An abort before Kafka 3.0 needs these epochs.
	ProducerEpoch    int16 `json:"producerEpoch,omitempty"`
	CoordinatorEpoch int32 `json:"coordinatorEpoch,omitempty"`
}

// Committed reports whether its commit is proved.
func (t CrashTxn) Committed() bool { return t.Outcome == TxnCommitted }

// EndedBy says who ends an open transaction.
type EndedBy string

// The ways in which a transaction ends.
const (
	ByPlan        EndedBy = "plan"        // the plan writes its marker
	ByCoordinator EndedBy = "coordinator" // the coordinator still knows it
	ByOperator    EndedBy = "operator"    // it hangs until it is aborted
)

// StaleID is a transactional id whose producer has written under a later epoch than __transaction_state knows.
// The partitions would refuse the coordinator's markers, so that the id could never be used again.
type StaleID struct {
	TransactionalID string `json:"transactionalId"`
	// Expired means that the plan writes a tombstone for the id, as its expiry would. The producer then gets a new
	// producer id.
	Expired bool `json:"expired"`
}

// Extended is what an extend action adds to a log.
type Extended struct {
	From    int64   `json:"from"` // the first offset that the log lacked
	To      int64   `json:"to"`   // its end in the result
	Records int64   `json:"records"`
	Bytes   int64   `json:"bytes"`
	Sources []int32 `json:"sources"` // brokers
}

// Extends reports whether the plan has an extend action.
func (p *Plan) Extends() bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool { return a.Kind == Extend })
}
