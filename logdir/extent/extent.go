// Package extent describes what Kafka has removed from one copy of a partition, and how certain that is.
// Package incident/logstart fills it in, and every verb reads it.
//
// A claim that is Possible excuses a finding, and forbids a repair that could harm the remote part. A repair that gives up
// records needs one that is Proved.
package extent

// Strength says how well the inputs support a claim.
type Strength uint8

// The strengths, in ascending order.
const (
	Refuted Strength = iota // the inputs contradict it, or give no reason to believe it
	Possible
	Proved
)

// Claim is a statement about an offset.
type Claim struct {
	Offset   int64
	Strength Strength
	Why      string // a clause for people; it may be empty if the claim is Refuted
}

// IsPossible reports whether the claim is Possible or Proved.
func (c Claim) IsPossible() bool { return c.Strength >= Possible }

// IsProved reports whether the claim is Proved.
func (c Claim) IsProved() bool { return c.Strength == Proved }

// Extent says what Kafka has removed from a copy.
type Extent struct {
	// Local is the base offset of the first local segment, and End the log end offset.
	Local, End int64
	// Loaded is where the log begins after a start of its broker. With a remote part, it is below Local.
	Loaded int64

	// Listed is the offset of the first entry of leader-epoch-checkpoint. It is Possible unless there is none, the file is
	// malformed, or intact batches contradict that entry.
	Listed Claim
	// IsListedCurrent is set for an untiered log after a clean stop. That file then lacks at most a deletion during
	// the shutdown, whereas it can lag after any crash.
	IsListedCurrent bool
	// Recorded is where the log begins according to that file. Retention cuts it together with the log, so this is below Local
	// only if earlier segments are elsewhere, or if something other than Kafka has removed them.
	Recorded int64

	// Line is the copy's line in log-start-offset-checkpoint. It is Refuted if there is none, if it is negative, if it
	// lies above End and no other file confirms the deletion, or if it is older than the records below it.
	// It is only Possible if the other files contradict it, because those may be the wrong ones.
	Line Claim
	// IsLineLost is set if a start forgets a deletion within a segment. That file is malformed, cut off, empty or missing, or a
	// failed start or an edit has left out this log's start, or the log was moved to another disk by hand.
	IsLineLost bool
	// LeftLine is the line that such a move has left on the other disk, or 0.
	LeftLine int64
	// IsEmptiedByStart is set if the cause is a start that ended before it had loaded the logs. The recovery points are lost too.
	IsEmptiedByStart bool

	// Latest is a deletion of records that Loaded does not include. Kafka cuts leader-epoch-checkpoint at once, and writes
	// the line up to a minute later. Its offset is 0 if no file suggests one, and may be above End after a power cut.
	Latest Claim
	// Effect says whether consumers get the records between Loaded and Latest.
	Effect Effect
	// Undecided is the offset below which either the line or the first epoch entry shows a deletion, while the other file
	// lacks it, and no input proves which of them is right. Otherwise it is 0.
	Undecided int64
	// NeedsDeletedEpochs is set for a tiered log whose last or next start undoes Latest. Consumers stop at an uploaded record whose
	// epoch the broker does not know.
	NeedsDeletedEpochs bool

	// Remote says whether the log is tiered. Its offset is the start of the entire log, which may be too low if there is no
	// Line. The offsets from there to Local may be only in remote storage.
	Remote Claim
	// Cleaned is the offset above which the cleaner explains no gap. It is the largest int64 if the topic is compacted now.
	Cleaned Claim
}

// Effect is what the latest deletion means for consumers.
type Effect uint8

// The values of Effect.
const (
	Readable Effect = iota // there was no deletion, or a start after a crash has undone it
	InDoubt                // the deletion is not proved, or the next start undoes it
	Hidden                 // the deletion is proved, and the broker was still running
)

// HasRemotePart reports whether the log may start below its first local segment.
func (x Extent) HasRemotePart() bool { return x.Remote.IsPossible() && x.Remote.Offset < x.Local }

// IsLineWrong reports whether the copy has a line that cannot be its log start. Latest then says what the other files show.
func (x Extent) IsLineWrong() bool { return !x.Line.IsProved() && x.Line.Offset != 0 }

// IsEntryUndecided reports whether it is leader-epoch-checkpoint that shows the Undecided deletion.
func (x Extent) IsEntryUndecided() bool { return x.Undecided > 0 && x.Undecided != x.Line.Offset }

// ListsBelowLine reports whether leader-epoch-checkpoint begins among the records that the line hides. A deletion cuts that file first.
func (x Extent) ListsBelowLine() bool {
	return x.Listed.IsPossible() && max(x.Listed.Offset, x.Local) < min(x.Line.Offset, x.End)
}

// HasUncutEpochs reports whether leader-epoch-checkpoint is wrong, because it lacks a deletion that other replicas confirm.
func (x Extent) HasUncutEpochs() bool {
	return x.IsListedCurrent && x.Line.IsProved() && x.ListsBelowLine()
}

// DeletedBelow returns the offset below which a deletion excuses a finding. If the line is lost or wrong, that takes a
// proof: no repair keeps an unproved log start, so the broker will serve those records and needs their epochs.
func (x Extent) DeletedBelow() int64 {
	if x.Latest.IsProved() || (x.Latest.IsPossible() && !x.IsLineLost && !x.IsLineWrong()) {
		return max(x.Loaded, min(x.Latest.Offset, x.End))
	}
	return x.Loaded
}

// EpochsFrom returns the offset from which leader-epoch-checkpoint has to cover the log.
func (x Extent) EpochsFrom() int64 {
	if x.NeedsDeletedEpochs {
		return x.Loaded
	}
	return x.DeletedBelow()
}

// ProvedDeletion returns the offset below which the copy's records are proved to be deleted, or 0. Nothing may send them again.
func (x Extent) ProvedDeletion() (offset int64) {
	for _, c := range []Claim{x.Line, x.Latest} {
		if c.IsProved() {
			offset = max(offset, c.Offset)
		}
	}
	return offset
}

// HiddenBelow returns the offset below which Latest keeps records from consumers, or 0.
func (x Extent) HiddenBelow() int64 {
	if x.Effect != Hidden {
		return 0
	}
	return x.InDoubtBelow()
}

// InDoubtBelow returns the offset below which Latest may keep records from consumers, or 0.
func (x Extent) InDoubtBelow() int64 {
	if x.Effect == Readable {
		return 0
	}
	return min(x.Latest.Offset, x.End)
}

// ResumesAt returns the offset of the next record after a start. A deletion does not flush the log, so a power cut can
// leave a log that ends below its start, and Kafka then goes on at that start.
func (x Extent) ResumesAt() int64 {
	if x.Line.IsProved() {
		return max(x.End, x.Line.Offset)
	}
	return x.End
}

// CleanerExplains reports whether the cleaner can have made a gap that ends at an offset.
func (x Extent) CleanerExplains(to int64) bool {
	return x.Cleaned.IsPossible() && to <= x.Cleaned.Offset
}

// DenseFrom returns the offset from which a gap means missing records. Below it, the cleaner explains a gap, or the records
// were deleted. That takes a proof, because a start can serve the offsets around the gap again.
func (x Extent) DenseFrom() int64 {
	if x.Latest.IsProved() {
		return max(x.Cleaned.Offset, x.DeletedBelow())
	}
	return max(x.Cleaned.Offset, x.Loaded)
}
