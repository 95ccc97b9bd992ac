package commitment

import "kafsck/internal/lists"

// Grade answers "had these records been committed?".
type Grade string

// The grades. No means that the records are proved not to have been committed. An acks=1 producer may still have
// received an acknowledgement for them.
const (
	Yes     Grade = "yes"
	No      Grade = "no"
	Unknown Grade = "unknown"
)

// Kind names a sort of evidence; the names are part of the JSON contract.
type Kind string

// The kinds of evidence that this package and its callers give.
const (
	HighWatermarkKind   Kind = "high-watermark"
	LogStartKind        Kind = "log-start"
	ISRHistoryKind      Kind = "isr-history"
	CleanElectionKind   Kind = "clean-election"
	LostDisksKind       Kind = "lost-disks"
	UncleanElectionKind Kind = "unclean-election"
	AcksKind            Kind = "acks"
	RecoveryPointKind   Kind = "recovery-point"
	EpochStartKind      Kind = "epoch-start"
	SegmentFileKind     Kind = "segment-file"
	GroupCommitKind     Kind = "group-commit"
	TransactionKind     Kind = "transaction"
	TieredKind          Kind = "tiered"
	ServerLogKind       Kind = "server-log"
	LaterRecordKind     Kind = "later-record"
	MinISRKind          Kind = "min-isr"
	DamagedBatchKind    Kind = "damaged-batch"
)

// Evidence is what one witness says about one piece.
type Evidence struct {
	Kind   Kind
	Says   Grade
	Claim  string // a sentence for people
	Source string // file or metadata offset it comes from
	// From and To are the offsets [From, To) that it covers. If both are zero, it covers all of the
	// range that it belongs to.
	From, To int64
}

// Piece is a stretch of lost records of one leader epoch for which every witness
// has one answer.
type Piece struct {
	From, To     int64 // offsets [From, To)
	Epoch        int32 // -1 if the records have no epoch
	MaxTimestamp int64 // that of the batch in milliseconds, or -1
	// Copies are the indexes of the copies that hold these same records. Brokers are the ids of their brokers, whether
	// the copies are live or set aside.
	Copies  []int
	Brokers []int32
}

// Witness gives evidence on pieces.
type Witness interface {
	// Cuts returns the offsets strictly inside (from, to) at which this witness may
	// change its answer.
	Cuts(from, to int64) []int64
	// Testify returns evidence on a piece; ok is false when the witness has nothing to
	// say.
	Testify(p *Piece) (e Evidence, ok bool)
}

// Court is a list of witnesses whose evidence is weighed together.
type Court []Witness

// Hear returns the evidence on a piece, in the order of the witnesses.
func (c Court) Hear(p *Piece) (out []Evidence) {
	for _, w := range c {
		if e, ok := w.Testify(p); ok {
			out = append(out, e)
		}
	}
	return out
}

// Cuts returns all offsets inside (from, to) at which some witness may change
// its answer, ascending and without repeats.
func (c Court) Cuts(from, to int64) (out []int64) {
	for _, w := range c {
		out = append(out, w.Cuts(from, to)...)
	}
	return lists.Distinct(out)
}

// Weigh returns the grade that the evidence supports. One "yes" is enough. Without one, a "no" decides, and without
// either the grade is unknown.
func Weigh(evidence []Evidence) Grade {
	grade := Unknown
	for _, e := range evidence {
		switch e.Says {
		case Yes:
			return Yes
		case No:
			grade = No
		}
	}
	return grade
}

// appendInside appends those offsets that would split [from, to).
func appendInside(cuts []int64, from, to int64, offsets ...int64) []int64 {
	for _, offset := range offsets {
		if from < offset && offset < to {
			cuts = append(cuts, offset)
		}
	}
	return cuts
}
