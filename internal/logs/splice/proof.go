package splice

import (
	"iter"
	"slices"

	"kafsck/epoch"
	"kafsck/internal/logs/logread"
	"kafsck/replica"
)

// Proof is a set of reasons to believe that a donor's batches belong to the target's history.
type Proof uint8

// The kinds of proof. Batches are the same if their offsets, epochs and CRCs are.
const (
	Twin         Proof = 1 << iota // a damaged header in the hole describes this very batch
	Enclosed                       // the donor has the same batches on both sides, or after a hole at the log start
	SameLeader                     // one leader wrote them and the batch after the hole, or the last batch of the log
	Checkpoint                     // the target's epoch checkpoint assigns their offsets to their epoch
	Continuation                   // they follow the target's last batch, which the donor has too
	NextEpoch                      // the donor goes on into the epoch of the batch after the hole
	Compatible                     // nothing speaks against them
)

// Trust says when the target's epoch checkpoint overrules a donor.
type Trust uint8

// The levels of trust.
const (
	Never       Trust = iota // it is malformed
	IfLater                  // if it names a later epoch; it may lag behind the log
	IfDifferent              // also if it names an earlier one and is up to date at the end of the hole
)

// Target is a log with holes.
type Target struct {
	Blocks    func(l *replica.Log, from, to int64) iter.Seq[replica.Block] // reads it and its donors
	Log       *replica.Log
	Compacted bool
	Epochs    epoch.Cache // its epoch checkpoint
	Trust     Trust
	Later     []epoch.Entry // epochs that are known to begin after its last batch
}

// NewTarget returns a target that goes by the epoch checkpoint as Kafka would load it.
func NewTarget(r *logread.Reader, log *replica.Log, compacted bool) *Target {
	t := &Target{Blocks: r.Blocks, Log: log, Compacted: compacted, Epochs: log.Loaded}
	if f := log.Partition.Epochs; f != nil && f.Malformed == nil {
		t.Trust = IfLater
	}
	return t
}

// Bounds describes a hole by the batches around it.
type Bounds struct {
	replica.Span        // the missing offsets
	Before, After int32 // the epochs on both sides; -1 and MaxInt32 without a batch
	Head, Tail    bool  // it lies before the first batch, or after the last
}

// Offer is a run of a donor's batches of one epoch, with what a comparison of both logs has shown.
type Offer struct {
	replica.Span
	Epoch int32
	Hole  Bounds

	Twin                  bool
	SameBefore, SameAfter bool // the logs share a batch on that side, and none differs in between
	SameTopic             bool // otherwise equal epochs do not mean the same leader
	HasNextEpoch          bool
}

// Prove returns all proofs for an offer, or none if the target's epochs rule it out.
func (t *Target) Prove(o Offer) (proofs Proof) {
	h := o.Hole
	if o.Epoch < h.Before || o.Epoch > h.After || !o.Twin && t.contradicts(o) {
		return 0
	}
	add := func(p Proof, holds bool) {
		if holds {
			proofs |= p
		}
	}
	comparable := o.SameTopic && o.Epoch >= 0
	extends := h.Tail && !h.Head && !t.Superseded(o.Epoch, o.From)
	add(Twin, o.Twin)
	add(Enclosed, o.SameAfter && (o.SameBefore || h.Head))
	add(SameLeader, comparable && (o.Epoch == h.After || extends && o.Epoch == h.Before))
	add(Checkpoint, comparable && !h.Tail && t.Epochs.EpochFor(o.From) == o.Epoch && t.Epochs.EpochFor(o.To-1) == o.Epoch)
	add(Continuation, extends && o.SameBefore)
	add(NextEpoch, o.HasNextEpoch)
	return proofs | Compatible
}

// contradicts reports whether the epoch checkpoint says that another leader wrote these offsets.
func (t *Target) contradicts(o Offer) bool {
	listed := t.Epochs.EpochFor(o.From)
	if t.Trust != IfDifferent {
		return t.Trust == IfLater && o.Epoch >= 0 && listed > o.Epoch
	}
	// A replica that caught up from a cleaned log lists later starts.
	current := !t.Compacted && !o.Hole.Tail && t.Epochs.EpochFor(o.Hole.To) == o.Hole.After
	return listed >= 0 && (listed > o.Epoch || listed < o.Epoch && current)
}

// Superseded reports whether an epoch after e had begun by this offset beyond the target's last batch.
func (t *Target) Superseded(e int32, offset int64) bool {
	return slices.ContainsFunc(t.Later, func(x epoch.Entry) bool { return x.Epoch > e && x.StartOffset <= offset })
}

// Twins reports whether the header of a damaged batch, its CRC field included, describes b.
func Twins(b, damaged *replica.Block) bool {
	return b.Base == damaged.WrittenBase && b.Last == damaged.Last && b.CRC == damaged.CRC && b.Length == damaged.Length && b.WrittenEpoch == damaged.WrittenEpoch
}
