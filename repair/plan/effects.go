package plan

import (
	"fmt"

	"kafsck/internal/words"
	"kafsck/replica/transactions"
)

// PlanTxn is a transaction whose outcome differs between the input and the result.
type PlanTxn struct {
	ProducerID    int64 `json:"producerId"`
	ProducerEpoch int16 `json:"producerEpoch"`
	// From and To are the offset range [From, To) of its batches. Records counts its records that stay in the result.
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	Records int64 `json:"records"`
	// Marker is the offset of the dropped marker, or nil if unknown.
	Marker *int64 `json:"marker"`
	// Was is "aborted", "committed", "open" or "unknown". Now is "aborted", "committed" or "open".
	Was string `json:"was"`
	Now string `json:"now"`
	// Proof is the evidence for Was.
	Proof string `json:"proof"`
}

const (
	TxnAborted   = string(transactions.Aborted)
	TxnCommitted = string(transactions.Committed)
	TxnOpen      = string(transactions.Open)
	TxnUnknown   = "unknown"
)

// Unsure reports whether its outcome in the input is unknown.
func (t PlanTxn) Unsure() bool { return t.Was == TxnUnknown }

// Said describes the consequences.
func (t *PlanTxn) Said() string {
	at := "the transaction of producer " + fmt.Sprint(t.ProducerID) + " at " + words.Offsets(t.From, t.To)
	stay, them, count := words.Count(t.Records, "record stays", "records stay"), "them", "count"
	if t.Records == 1 {
		them, count = "it", "counts"
	}
	if t.Records == 0 {
		stay = "its batches are empty"
	}
	switch {
	case t.Now == TxnOpen:
		was := map[string]string{TxnAborted: "was aborted", TxnCommitted: "was committed", TxnOpen: "was open", TxnUnknown: "may have been ended"}[t.Was]
		return fmt.Sprintf("%s %s (%s) and will hang: read_committed consumers stop at offset %d until it gets a marker. A follower fetches the marker from the leader. "+
			"For the leader, kafsck txns says how to end it", at, was, t.Proof, t.From)
	case t.Was == TxnAborted:
		return fmt.Sprintf("%s was aborted (%s), but its marker is removed, so %s, and read_committed consumers see %s as committed", at, t.Proof, stay, them)
	case t.Was == TxnCommitted:
		return fmt.Sprintf("%s was committed (%s), but its marker is removed, so %s, and read_committed consumers skip %s as aborted", at, t.Proof, stay, them)
	}
	return fmt.Sprintf("%s may have been aborted (%s): %s, and %s as %s in the result", at, t.Proof, stay, count, t.Now)
}

// PlanCommitted is the committed offsets [From, To) above the log end of the result. They leave no trace there,
// because the high watermark is lowered to the log end.
type PlanCommitted struct {
	From int64 `json:"from"` // the log end in the result
	To   int64 `json:"to"`   // the high watermark of the input
	// HeldBy are the brokers that have the same records at all of these offsets.
	HeldBy []int32 `json:"heldBy"`
	// Uncompared are the brokers that have intact batches at these offsets, where this copy is too damaged for a
	// comparison.
	Uncompared []int32 `json:"uncompared,omitempty"`
	// Others are the brokers that have different records there.
	Others []PlanOther `json:"others,omitempty"`
	// Part is set if another copy has some of the records.
	Part bool `json:"part,omitempty"`
	// WasEnd is the log end after a start on the input, if that is above From; otherwise nil.
	WasEnd *int64 `json:"wasEnd"`
}

// PlanOther is a broker that has different records within [From, To).
type PlanOther struct {
	Broker int32 `json:"broker"`
	From   int64 `json:"from"`
	To     int64 `json:"to"`
}

// Said describes the consequences.
func (c *PlanCommitted) Said() string {
	s := fmt.Sprintf("the result lacks committed %s, and a check of the repaired files may not show that loss. ", words.Offsets(c.From, c.To))
	on := func(ids ...int32) string {
		return words.Plural(len(ids), "broker ", "brokers ") + words.List(words.Each(ids))
	}
	switch {
	case len(c.HeldBy) > 0:
		s += "The leader must be a replica with the same records: " + on(c.HeldBy...) + ". "
	case len(c.Uncompared) > 0:
		s += "The leader should be a replica with intact batches there: " + on(c.Uncompared...) + ". This replica is too damaged to compare them all. "
	default:
		s += "No other replica among the inputs has " + words.When(c.Part, "all of ") + "these records. "
	}
	var others words.Phrases
	for _, o := range c.Others {
		others.Addf("broker %d at %s", o.Broker, words.Offsets(o.From, o.To))
	}
	s += words.When(len(others) > 0, "Different records are on "+words.List(others)+". ")
	return s + "If this replica becomes leader, it reuses those offsets for new records, and consumers that are already past them miss the new records"
}
