package splice

import (
	"iter"
	"slices"

	"kafsck/epoch"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/logread"
)

// Proof is a set of reasons to believe that a donor's batches are the ones that the target lost.
type Proof uint8

// The kinds of proof. Batches are the same if their offsets, epochs and CRCs are.
const (
	Twin         Proof = 1 << iota // a damaged header in the hole describes this very batch
	Enclosed                       // both logs have the same batches around the hole (only after it, at the log start)
	SameLeader                     // their epoch is that of the batch after the hole, or of the log's last batch
	Checkpoint                     // the target's epoch checkpoint assigns their offsets to their epoch
	Continuation                   // they follow the target's last batch, which the donor has too
	NextEpoch                      // the donor's log also has the epoch of the batch after the hole
	Compatible                     // nothing contradicts them
)

// Trust says when the target's epoch checkpoint overrules a donor.
type Trust uint8

// The levels of trust.
const (
	Never       Trust = iota // the checkpoint is missing or malformed
	IfLater                  // only if it names a later epoch than the donor, since it may lag the log
	IfDifferent              // as IfLater, and also if it names an earlier epoch but is correct at the end of the hole
)

// Target is a log whose holes are to be filled from donors.
type Target struct {
	Blocks    func(l *replica.Log, from, to int64) iter.Seq[block.Block] // reads the target or a donor
	Log       *replica.Log
	Compacted bool
	Epochs    epoch.Cache // its epoch checkpoint
	Trust     Trust
	Later     []epoch.Entry // epochs that are known to begin after its last batch
	MaxRun    int64         // the most bytes that a Run of several batches may have; 0 for no limit
}

// NewTarget returns a Target that uses the epoch checkpoint in the form in which Kafka would load
// it.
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
	Before, After int32 // the epochs of the adjacent batches; -1 and MaxInt32 where there is none
	Head, Tail    bool  // it lies before the first batch, or after the last
}

// Offer is a run of a donor's batches of one epoch, proposed for a hole. It includes what a
// comparison of the two logs has shown.
type Offer struct {
	replica.Span
	Epoch int32
	Hole  Bounds

	Twin                  bool
	SameBefore, SameAfter bool // the logs share a batch on that side of the run, and no batch in between differs
	SameTopic             bool // if false, equal epochs do not imply the same leader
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
	// The checkpoint may be inexact in a compacted log: a replica that caught up from a compacted
	// leader records later start offsets for its epochs.
	current := !t.Compacted && !o.Hole.Tail && t.Epochs.EpochFor(o.Hole.To) == o.Hole.After
	return listed >= 0 && (listed > o.Epoch || listed < o.Epoch && current)
}

// Superseded reports whether an epoch later than e is known to have begun at or before offset. The
// offset lies beyond the target's last batch.
func (t *Target) Superseded(e int32, offset int64) bool {
	return slices.ContainsFunc(t.Later, func(x epoch.Entry) bool { return x.Epoch > e && x.StartOffset <= offset })
}

// Twins reports whether the header of a damaged batch, its CRC field included, describes b.
func Twins(b, damaged *block.Block) bool {
	return b.Base == damaged.WrittenBase && b.Last == damaged.Last && b.CRC == damaged.CRC && b.Length == damaged.Length && b.WrittenEpoch == damaged.WrittenEpoch
}
