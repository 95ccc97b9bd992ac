package visibility

import (
	"context"

	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/segment"
)

// Facts are the reasons why a consumer may not get a record. A false field means that the inputs do not show it.
type Facts struct {
	// Transaction is "" if it was not looked up.
	Transaction   TransactionState
	BelowLogStart bool
	// MayBeBelowLogStart is set if a deletion is not proved, or the next start undoes it.
	MayBeBelowLogStart bool
	NotOnLeader        bool
}

// Marks returns the facts in words. It is empty if nothing is known to hide the record from consumers.
func (f Facts) Marks() (marks []string) {
	switch f.Transaction {
	case Aborted:
		marks = append(marks, "aborted")
	case Open, Hanging:
		marks = append(marks, "in an open transaction")
	case Unknown:
		marks = append(marks, "transaction outcome not known")
	}
	if f.BelowLogStart {
		marks = append(marks, "below the log start")
	}
	if f.MayBeBelowLogStart {
		marks = append(marks, "may be below the log start")
	}
	if f.NotOnLeader {
		marks = append(marks, "not on the leader")
	}
	return marks
}

// Lookup finds the facts for some records of one copy. It reads only as much as those records need, and least if they come
// in ascending order. It is for one goroutine at a time.
type Lookup struct {
	states    *States
	placement *Placement
}

// NewLookup begins the lookups in a log, which a quick read may have given. The other arguments are as for NewStates and
// NewPlacement.
func NewLookup(log *replica.Log, served Served, hanging func(producer, first int64) bool, compacted bool) *Lookup {
	return &Lookup{states: NewStatesOnDemand(log, hanging, compacted), placement: NewPlacement(log, served)}
}

// Of returns the facts for a record. If a read fails, the outcome of its transaction is Unknown.
func (l *Lookup) Of(ctx context.Context, r *segment.Record) (Facts, error) {
	h := &r.Frame.Batch.Header
	record := Record{Offset: r.Offset, Timestamp: r.Timestamp, Epoch: h.PartitionLeaderEpoch, BatchCRC: h.CRC}
	if r.Legacy != nil {
		record.Epoch = -1
		record.BatchCRC = r.Frame.Legacy.CRC
	}
	f := WithoutLog(r)
	f.BelowLogStart, f.NotOnLeader = l.placement.Of(record)
	f.MayBeBelowLogStart = !f.BelowLogStart && r.Offset < l.placement.inDoubtBelow
	if f.Transaction == None {
		return f, nil
	}
	b := block.Block{Base: h.BaseOffset, ProducerID: h.ProducerID}
	if r.Frame.Damage != nil {
		b.Flaws = block.BadCRC
	}
	state, err := l.states.Of(ctx, &b)
	// The marker may be in the log after files that were set aside.
	if err == nil && (state != Open || !l.states.log.State.IsSetAside()) {
		f.Transaction = state
	}
	return f, err
}

// WithoutLog returns the facts for a record whose log is not known.
func WithoutLog(r *segment.Record) Facts {
	attributes := r.Frame.Batch.Attributes
	if r.Legacy == nil && attributes.Transactional() && !attributes.Control() {
		return Facts{Transaction: Unknown}
	}
	return Facts{Transaction: None}
}
