package jsonline

import (
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// Transaction is a "transaction" line.
type Transaction struct {
	Copy
	DirState        string  `json:"dirState"`
	ProducerID      int64   `json:"producerId"`
	ProducerEpoch   int16   `json:"producerEpoch"`
	FirstEpoch      int16   `json:"firstEpoch"`
	State           string  `json:"state"`
	From            *int64  `json:"from"`
	To              *int64  `json:"to"`
	LastOffset      *int64  `json:"lastOffset"`
	Marker          *int64  `json:"marker"`
	MarkerEpoch     *int16  `json:"markerEpoch"`
	Coordinator     *int32  `json:"coordinatorEpoch"`
	TransactionalID *string `json:"transactionalId"`
	Batches         int64   `json:"batches"`
	Records         int64   `json:"records"`
	FirstTimestamp  *string `json:"firstTimestamp"`
	FirstMs         *int64  `json:"firstTimestampMs"`
	LastTimestamp   *string `json:"lastTimestamp"`
	LastMs          *int64  `json:"lastTimestampMs"`
	MarkerTimestamp *string `json:"markerTimestamp"`
	MarkerMs        *int64  `json:"markerTimestampMs"`
	FromSnapshot    bool    `json:"fromSnapshot"`
	Damaged         bool    `json:"damaged"`
	FromIndex       bool    `json:"fromTxnIndex"`
	DoubtTo         *int64  `json:"doubtTo"`
	File            *string `json:"file"`
	Position        *int64  `json:"position"`

	// These fields are set only for an open or hanging transaction.
	Basis     *txns.HangingBasis `json:"basis,omitempty"`
	Why       string             `json:"why,omitempty"`
	Decision  string             `json:"decision,omitempty"`
	LostIn    string             `json:"markerMayBeLostIn,omitempty"`
	Since     *string            `json:"since,omitempty"`
	SinceMs   *int64             `json:"sinceMs,omitempty"`
	OpenMs    *int64             `json:"openMs,omitempty"`
	Uncertain string             `json:"uncertain,omitempty"`
	Abort     *abortLine         `json:"abort,omitempty"`
}

type abortLine struct {
	Command         []string `json:"command"`
	CommandBefore30 []string `json:"commandBefore30"`
}

// TransactionOf returns the line of a transaction in a copy.
func TransactionOf(p *model.Partition, c *model.Copy, x *transactions.Transaction, transactionalID string) Transaction {
	l := Transaction{Copy: AboutCopy("transaction", p, c), DirState: string(c.State),
		ProducerID: x.ProducerID, ProducerEpoch: x.ProducerEpoch, FirstEpoch: x.FirstEpoch, State: string(x.State), From: AtLeast0(x.First),
		LastOffset: AtLeast0(x.Last), Marker: AtLeast0(x.Marker), Coordinator: AtLeast0(x.CoordinatorEpoch), TransactionalID: Text(transactionalID),
		Batches: x.Batches, Records: x.Records, FromSnapshot: x.FromSnapshot, Damaged: x.Damaged}
	if x.Marker >= 0 {
		to := x.Marker + 1
		l.To, l.FromIndex = &to, x.FromIndex
		if !x.FromIndex {
			l.MarkerEpoch = &x.MarkerEpoch
		}
	}
	if x.Doubtful() {
		l.DoubtTo = &x.DoubtTo
	}
	l.FirstTimestamp, l.FirstMs = Timestamp(x.FirstMs)
	l.LastTimestamp, l.LastMs = Timestamp(x.LastMs)
	l.MarkerTimestamp, l.MarkerMs = Timestamp(x.MarkerMs)
	if x.Segment >= 0 && x.Segment < len(c.Log.Segments) {
		l.File, l.Position = &c.Log.Segments[x.Segment].Log.Path, &x.Position
	}
	return l
}

// OpenTransactionOf returns the line of a transaction that is open or hanging in a copy.
func OpenTransactionOf(p *model.Partition, c *model.Copy, x *txns.OpenTransaction) Transaction {
	t := TransactionOf(p, c, &x.Transaction, x.TransactionalID)
	t.Since, t.SinceMs = Timestamp(x.SinceMs)
	t.State, t.Why, t.Decision, t.OpenMs, t.Uncertain = x.StateText(), x.Why, x.Decision, AtLeast0(x.OpenMs), x.Uncertain
	if x.Hanging {
		t.Basis, t.LostIn = &x.Basis, x.LostIn
		if c.State == replica.Live && !x.HasCommittedRecords() {
			t.Abort = &abortLine{txns.AbortCommand(p, x), txns.AbortCommandBefore30(p, x)}
		}
	}
	return t
}
