package check

import "kafsck/incident/finding"

// Traits is a set of properties of a finding code. Other packages ask for a trait instead of listing
// codes, so the author of a new code only has to go through this list.
type Traits uint32

// The traits. The first nine say what is wrong.
const (
	// Restates: it repeats a loss or a divergence, which the verdict reports from their own records.
	Restates Traits = 1 << iota
	// ShortLog: the log ends lower than it once did. A loss or a divergence there has the same cause.
	ShortLog
	// Tail: the bytes at the end of a segment are not a complete batch.
	Tail
	// DamagedBytes: bytes inside a segment are not an intact batch.
	DamagedBytes
	// Gap: offsets are missing between two batches.
	Gap
	// LocalDamage: the rest of the log is intact, so a salvage can combine several damaged replicas.
	LocalDamage
	// Undecoded: the records of some batches could not be decoded.
	Undecoded
	// MetadataFile: the node's copy of the cluster metadata is damaged, and the usual cure is to fetch it again.
	MetadataFile
	// MetadataSnapshot: the damaged part of the cluster metadata is a snapshot.
	MetadataSnapshot

	// The next five say how copying a running broker can cause the finding without any damage.

	// CheckpointAhead: a checkpoint was copied after the log.
	CheckpointAhead
	// FileAhead: a file that was copied later refers to offsets above the log end.
	FileAhead
	// Transient: the broker passes through this state while it deletes or cleans segments.
	Transient
	// DerivedFile: an index or a snapshot was copied at another moment than its segment.
	DerivedFile
	// FirstFile: the file is missing while the directory is created or removed.
	FirstFile

	// The next three concern repairs.

	// LogEdit: editing the .log files repairs it.
	LogEdit
	// EpochFile: rebuilding leader-epoch-checkpoint repairs it.
	EpochFile
	// Secondary: a repair may leave it behind, because apply verifies its cause separately.
	Secondary

	// Irreversible: nothing can undo it, so it gets no step and does not keep an incident open.
	Irreversible
)

// Has reports whether a code has at least one of the traits.
func Has(code finding.Code, traits Traits) bool { return byCode[code].Traits&traits != 0 }

// CodesWith returns the codes that have at least one of the traits.
func CodesWith(traits Traits) (out []finding.Code) {
	for _, c := range Codes() {
		if c.Traits&traits != 0 {
			out = append(out, c.Code)
		}
	}
	return out
}
