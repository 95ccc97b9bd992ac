package model

// AckFate says what has become of an acknowledged record. The values appear in JSON output.
type AckFate string

// The fates.
const (
	AckOnLeader  AckFate = "on-leader"
	AckElsewhere AckFate = "other-copy"
	AckRemoved   AckFate = "removed" // by retention, compaction or a deletion
	AckGone      AckFate = "gone"
	AckUnknown   AckFate = "unknown"
)

// AckedRecord is the answer for one record of the acks files.
type AckedRecord struct {
	Offset int64
	// Number is its position among the acknowledgements of all files, from 1.
	Number int
	Fate   AckFate
	// Why is prose. It is "" for a record that the leader has at its offset.
	Why string `cbor:",omitempty"`
	// HeldBy are the brokers that have a record which is not on the leader.
	HeldBy []BrokerRef `cbor:",omitempty"`
}
