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
	// Rewinds lead back to the last commit whose output is on some disk.
	Rewinds []Rewind `json:"rewinds"`
	// Duplicates is the most output records that are written a second time, with the rewinds and without a restore.
	Duplicates int64 `json:"duplicates"`
	// Transactions are those that the loss has affected. Only an export has them.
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
	// InputLost means that the shortest replica lacks the input at To as well. The rewind is needed only if the
	// cluster has that input in its place, because a longer replica was elected or a repair has extended them.
	InputLost bool `json:"inputLost,omitempty"`
}

// Applies reports whether a group at an offset still needs the rewind. A group that has read on may have
// been moved back by hand, and a second rewind would double all its output since.
func (r *Rewind) Applies(offset int64) bool { return r != nil && r.To < offset && offset <= r.Position }

// Transaction is one step of a pipeline.
type Transaction struct {
	ProducerID int64 `json:"producerId"`
	// CommitLost means that its offsets are not in __consumer_offsets any more, or may not be.
	CommitLost bool    `json:"commitLost"`
	Reads      []Read  `json:"reads"` // empty if no copy has its offsets
	Writes     []Write `json:"writes"`
}

// Read is the offsets [From, To) that a transaction took from an input partition. Those from LostFrom on were lost.
type Read struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	LostFrom  int64  `json:"lostFrom"`
	// LeaderEpoch is that of the last record, or -1.
	LeaderEpoch int32 `json:"leaderEpoch"`
}

// Write is the records of a transaction in one output partition, among the offsets [From, To).
type Write struct {
	Topic         string `json:"topic"`
	Partition     int32  `json:"partition"`
	From          int64  `json:"from"`
	To            int64  `json:"to"`
	ProducerEpoch int16  `json:"producerEpoch"`
	// Visible counts those that the log has as committed.
	Visible int64 `json:"visible"`
}
