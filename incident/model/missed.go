package model

import (
	"kafsck/diff"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
)

// Missed describes the records that a replica keeps because it never got the tombstones or transaction markers that end
// them. Another replica's cleaner had removed those before it fetched their offsets. It is plain data, so that it can be
// stored in a shard.
type Missed struct {
	Effect MissedEffect
	// Holder is the copy that has the records, and Index its Copy.Index. LogDir is the log directory that it is in.
	Holder CopyRef
	Index  int
	LogDir string
	// Leads is set if the holder is the leader.
	Leads bool
	// Witness is a broker whose cleaner has removed the records.
	Witness BrokerRef
	// Ranges are the offsets of the records, in ascending order. Values are those among them that no later record replaces.
	Ranges, Values []replica.Span
	Records        int64
	// Tombstones are the offsets of the missed tombstones that the witness still has.
	Tombstones []replica.Span `cbor:",omitempty"`
	// Keys are the first keys of Values, as text. They are unknown if a bundle has only their hashes.
	Keys []string
	// Transactions are those that lack their marker, by first offset.
	Transactions []MissedTransaction
	// Gap is a range that both logs lack, and in which a tombstone or a marker can have been.
	Gap replica.Span
	// WitnessHasTombstone is set if only the holder lacks Gap, because the witness's cleaner has not come that far.
	WitnessHasTombstone bool
	// Pending is set if the holder has not fetched past the gap yet.
	Pending bool
	// MayBeLoss is set if the files would look the same if the witness had lost the records.
	MayBeLoss bool
	// IsStatedDeleted is set if the operator has ruled that out.
	IsStatedDeleted bool `cbor:",omitempty"`
	// Away is when the holder was out of sync, or zero if the cluster state does not show that. RetentionMs is the
	// delete.retention.ms of that time, or -1 if it is not known to be shorter.
	Away        Period
	RetentionMs int64
	// Source is an intact in-sync replica that has missed nothing, or nil. It is the leader if that is one.
	Source      *BrokerRef
	SourceLeads bool
	// RefusesAcks is set if the ISR is below min.insync.replicas without the holder.
	RefusesAcks bool
}

// MissedEffect says what consumers meet if the holder leads. The values appear in JSON.
type MissedEffect string

// The effects.
const (
	KeysReturn      MissedEffect = "keys-return"      // deleted keys come back
	AbortedReadable MissedEffect = "aborted-readable" // the producer's next commit covers records that may have been aborted
	ConsumersStop   MissedEffect = "consumers-stop"   // the transaction never ends
	RecordsHidden   MissedEffect = "records-hidden"   // the producer's next abort covers records that may have been committed
)

// MissedTransaction is a transaction whose marker a replica has missed.
type MissedTransaction struct{ ProducerID, First int64 }

// Kind returns the kind of the divergence.
func (m *Missed) Kind() diff.Kind {
	if m.Effect == KeysReturn {
		return diff.MissedTombstone
	}
	return diff.MissedMarker
}

// IsReplica reports whether a broker serves the holder, which is not so for a directory that it has renamed.
func (m *Missed) IsReplica() bool { return m.Holder.State == replica.Live }

// MayBeLeadersLoss reports whether the other explanation is that the leader's log has lost the records.
func (m *Missed) MayBeLeadersLoss() bool { return IsDisputed(m) && !m.Leads }

// MissedRanges returns the offsets of the records that some copy keeps because it has missed a tombstone or a marker, and
// those of the tombstones. That another copy lacks them is no loss, and no repair may copy them.
func (p *Partition) MissedRanges() (list []replica.Span) {
	for _, m := range p.Missed {
		list = append(append(list, m.Ranges...), m.Tombstones...)
	}
	return spans.Merge(list)
}

// HolderOf returns the copy that has the records of m.
func (p *Partition) HolderOf(m *Missed) *Copy {
	for _, c := range p.Copies {
		if c.Index == m.Index {
			return c
		}
	}
	return nil
}

// Revived are the values of a Missed in the earlier evidence of an incident that are still the latest of their keys on some replicas.
type Revived struct {
	Topic, Partition, TopicID string
	Missed                    *Missed
	Holders                   []RevivedOn
}

// RevivedOn has the offsets of those values on one broker.
type RevivedOn struct {
	Broker BrokerRef
	Values []replica.Span
}

// ValuesOn returns the offsets of the values that a broker has.
func (r *Revived) ValuesOn(b BrokerRef) []replica.Span {
	on, _ := lists.Find(r.Holders, func(on RevivedOn) bool { return on.Broker == b })
	return on.Values
}

// Values returns the offsets of the values that any broker has.
func (r *Revived) Values() (list []replica.Span) {
	for _, on := range r.Holders {
		list = append(list, on.Values...)
	}
	return spans.Merge(list)
}
