package epoch

import (
	"slices"

	"kafsck/internal/lists"
)

// Range is one run of offsets written under one leader epoch.
type Range struct {
	Epoch int32
	From  int64 // first offset, inclusive
	To    int64 // end offset, exclusive
}

// Lineage is the sequence of epochs as the batches of one log carry them, in
// file order. Neighbouring ranges have different epochs. Epochs normally grow;
// in logs written before Kafka 2.0 they may fall (KIP-279).
type Lineage []Range

// Add appends a batch's offsets [from, to) under epoch. Batches without an
// epoch (-1: message formats before v2) are added too, so that their offsets
// are not mistaken for a hole.
func (l Lineage) Add(epoch int32, from, to int64) Lineage {
	if last := lists.LastOrNil(l); last != nil && last.Epoch == epoch {
		last.To = max(last.To, to)
		return l
	}
	return append(l, Range{Epoch: epoch, From: from, To: to})
}

// Latest returns the highest epoch in the lineage, or -1 when no batch carries
// one.
func (l Lineage) Latest() int32 {
	latest := int32(-1)
	for _, r := range l {
		latest = max(latest, r.Epoch)
	}
	return latest
}

// Has reports whether some batch carries epoch e.
func (l Lineage) Has(e int32) bool {
	return slices.ContainsFunc(l, func(r Range) bool { return r.Epoch == e })
}

// At returns the epoch of the batch that holds offset, or -1 if none does. An offset that compaction removed between
// two batches of the same epoch has that epoch.
func (l Lineage) At(offset int64) int32 {
	for _, r := range l {
		if r.From <= offset && offset < r.To {
			return r.Epoch
		}
	}
	return -1
}

// In returns the distinct epochs >= 0 that the offsets [from, to) carry, in
// file order.
func (l Lineage) In(from, to int64) []int32 {
	epochs := []int32{}
	for _, r := range l {
		if r.Epoch >= 0 && r.From < to && r.To > from {
			epochs = append(epochs, r.Epoch)
		}
	}
	return lists.WithoutRepeats(epochs)
}

// Rebuild returns the cache that Kafka would have after recovering every segment with an empty checkpoint. Like
// LogSegment.recover, it records an epoch at its first batch, and only if it is higher than all earlier ones.
//
// Do not write the result to a leader-epoch-checkpoint: it lacks the epochs of remote segments, which a leader then deletes.
// repair.PlanEpochs includes those, or refuses.
func (l Lineage) Rebuild() Cache {
	var c Cache
	for _, r := range l {
		if r.Epoch >= 0 && (len(c) == 0 || r.Epoch > lists.Last(c).Epoch) {
			c = c.assign(r.Epoch, r.From)
		}
	}
	return c
}
