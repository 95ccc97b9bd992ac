package incident

import (
	"kafsck/incident/missed"
	"kafsck/incident/model"
)

// Missed describes what a replica keeps because it never got a tombstone or a transaction marker. It is defined as
// [kafsck/incident/model.Missed].
type Missed = model.Missed

// MissedEffect says what consumers meet if such a replica leads.
type MissedEffect = model.MissedEffect

// The values of MissedEffect.
const (
	KeysReturn      = model.KeysReturn
	AbortedReadable = model.AbortedReadable
	ConsumersStop   = model.ConsumersStop
	RecordsHidden   = model.RecordsHidden
)

// IsDisputed reports whether neither the files nor the operator have decided which of two replicas is wrong.
func IsDisputed(m *Missed) bool { return model.IsDisputed(m) }

// MayHaveMissed reports whether a replica was out of sync for longer than the witness keeps tombstones and markers.
func MayHaveMissed(p *Partition, holder, witness *Copy) bool {
	return missed.MayHaveMissed(p, holder, witness)
}
