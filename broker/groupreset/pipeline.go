package groupreset

// Pipeline is a group that commits its offsets inside transactions. Its output is in the topics of
// those transactions, and it writes that output again for every input record that it reads again.
type Pipeline struct {
	Group      string   `json:"group"`
	GroupBytes []byte   `json:"groupBytes,omitempty"` // as in Reader
	Inputs     []string `json:"inputs"`
	Outputs    []string `json:"outputs"`
	// Undecided means that the files do not show which output belongs to which input.
	Undecided bool `json:"undecided"`
	// Rewinds move the group back to the last commit whose output is still on some disk.
	Rewinds []Rewind `json:"rewinds"`
	// Duplicates is the maximum number of output records that are written twice if the rewinds are applied and nothing
	// is restored.
	Duplicates int64 `json:"duplicates"`
	// FromMs is a time before which it had read none of the input that the loss concerns, or 0 if none is known.
	FromMs int64 `json:"fromMs,omitempty"`
	// Doubt is nil if the files account for all that it has read, written and committed.
	Doubt *Doubt `json:"doubt,omitempty"`
	// Transactions lists the transactions that the loss has affected. It is set only in an export.
	Transactions []Transaction `json:"transactions,omitempty"`
}

// ID is the group's id as Kafka knows it.
func (p *Pipeline) ID() string { return Reader{Group: p.Group, GroupBytes: p.GroupBytes}.ID() }

// Rewind is the position from which a pipeline must read an input partition again.
type Rewind struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	To        int64  `json:"to"`
	// Position is the group's newest commit in the files, even if its transaction is still open.
	Position int64 `json:"position"`
	// InputLost is set if the shortest replica also lacks the input record at To. The rewind is then needed only if the
	// cluster has that record at its original offset, because a longer replica was elected or a repair has extended the
	// replicas.
	InputLost bool `json:"inputLost,omitempty"`
}

// Applies reports whether a group at the given offset still needs the rewind. A group that has read further may already
// have been moved back by hand, and a second rewind would duplicate all its output since then.
func (r *Rewind) Applies(offset int64) bool { return r != nil && r.To < offset && offset <= r.Position }

// Transaction is one step of a pipeline.
type Transaction struct {
	ProducerID int64 `json:"producerId"`
	// CommitLost is set if the transaction's offset commits are, or may be, missing from __consumer_offsets.
	CommitLost bool    `json:"commitLost"`
	Reads      []Read  `json:"reads"` // empty if no copy has its offsets
	Writes     []Write `json:"writes"`
}

// Read is the range of offsets [From, To) that a transaction consumed from an input partition. The offsets from
// LostFrom on were lost.
type Read struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	LostFrom  int64  `json:"lostFrom"`
	// LeaderEpoch is that of the last record, or -1.
	LeaderEpoch int32 `json:"leaderEpoch"`
}

// Write describes the records of a transaction in one output partition. They lie within the offsets [From, To).
type Write struct {
	Topic         string `json:"topic"`
	Partition     int32  `json:"partition"`
	From          int64  `json:"from"`
	To            int64  `json:"to"`
	ProducerEpoch int16  `json:"producerEpoch"`
	// Visible counts the records that are committed in the log.
	Visible int64 `json:"visible"`
}
