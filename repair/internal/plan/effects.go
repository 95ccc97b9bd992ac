package plan

import (
	"fmt"

	"kafsck/internal/base/words"
	"kafsck/replica"
)

// PlanTxn is a transaction whose outcome differs between the input and the result.
type PlanTxn struct {
	ProducerID    int64 `json:"producerId"`
	ProducerEpoch int16 `json:"producerEpoch"`
	// From and To are the offsets [From, To) of its batches, of which Records stay in the result.
	From    int64 `json:"from"`
	To      int64 `json:"to"`
	Records int64 `json:"records"`
	// Marker is the offset of the dropped marker, or nil if unknown.
	Marker *int64 `json:"marker"`
	// Was is "aborted", "committed", "open" or "unknown", Now "aborted", "committed" or "open".
	Was string `json:"was"`
	Now string `json:"now"`
	// Proof is the evidence for Was.
	Proof string `json:"proof"`
}

const (
	TxnAborted   = string(replica.TransactionAborted)
	TxnCommitted = string(replica.TransactionCommitted)
	TxnOpen      = string(replica.TransactionOpen)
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
			"On the leader, kafka-transactions.sh abort writes one", at, was, t.Proof, t.From)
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
	// HeldBy are the brokers that have the same records at all of them.
	HeldBy []int32 `json:"heldBy"`
	// Uncompared are the brokers with intact batches there that this copy is too damaged to compare.
	Uncompared []int32 `json:"uncompared,omitempty"`
	// Others are the brokers that have different records there.
	Others []PlanOther `json:"others,omitempty"`
	// Part: another copy has some of the records.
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
	at, it, were, are, records := words.Offsets(c.From, c.To), "them", "were", "are", "records"
	if c.To == c.From+1 {
		it, were, are, records = "it", "was", "is", "record"
	}
	s := fmt.Sprintf("%s %s committed (this replica's high watermark is %d) but %s not in the result. "+
		"The repair lowers the high watermark to %d, so kafsck loss and kafsck check will report %s only on the original input. ", at, were, c.To, are, c.From, it)
	if n := len(c.HeldBy); n == 1 {
		s += fmt.Sprintf("Broker %d has the same %s and must be the leader. ", c.HeldBy[0], records)
	} else if n > 1 {
		s += fmt.Sprintf("Brokers %s have the same %s, so one of those brokers must be the leader. ", words.List(words.Each(c.HeldBy)), records)
	}
	if n := len(c.Uncompared); n == 1 {
		s += fmt.Sprintf("Broker %d has intact batches at these offsets and should be the leader, but this replica is too damaged to compare them all. ", c.Uncompared[0])
	} else if n > 1 {
		s += fmt.Sprintf("Brokers %s have intact batches at these offsets, and one of them should be the leader, but this replica is too damaged to compare them all. ", words.List(words.Each(c.Uncompared)))
	}
	for _, o := range c.Others {
		s += fmt.Sprintf("Broker %d has different records at %s. ", o.Broker, words.Offsets(o.From, o.To))
	}
	switch {
	case len(c.HeldBy)+len(c.Uncompared) > 0:
	case c.Part:
		s += "No other replica among the inputs has all of these records. "
	default:
		s += "No other replica among the inputs has these records. "
	}
	s += fmt.Sprintf("If this replica becomes leader, it reuses %s for new records, and consumers that are already past that point miss the new records", at)
	if c.WasEnd != nil {
		s += fmt.Sprintf(" (without the repair, the log end stays at %d, so as a follower it would never fetch the missing records)", *c.WasEnd)
	}
	return s
}
