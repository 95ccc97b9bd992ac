package transactions

import "kafsck/internal/lists"

// State says whether and how a transaction ended.
type State string

// The states of a transaction in one replica. The incident package decides whether an open transaction is hanging.
const (
	Open      State = "open"
	Committed State = "committed"
	Aborted   State = "aborted"
)

// Transaction describes one transaction in one replica: the transactional batches of a producer, up to its next
// marker. In this example the numbers are producer ids:
//
//	| 4000 | 4001 | 4000 | 4000 | COMMIT 4000 | 4000 | …
//	  First                Last   Marker        First of the next transaction
//
// As in Kafka (ProducerStateEntry.currentTxnFirstOffset), any marker with the same producer id ends the
// transaction, regardless of the producer epoch.
type Transaction struct {
	ProducerID int64
	// ProducerEpoch is the epoch of the last batch, or of the marker if the log has no batch of the transaction.
	ProducerEpoch int16
	// FirstEpoch is the producer epoch of the first batch. It differs from ProducerEpoch if the producer continued
	// with a newer epoch while the transaction was still open.
	FirstEpoch int16
	State      State

	First  int64 // base offset of the first batch; -1 if the log has only the marker
	Last   int64 // offset of the last record; -1 if the log has none
	Marker int64 // offset of the marker; -1 if the transaction is open

	// FromSnapshot is true if the transaction began before the first segment. First then comes from a producer
	// snapshot.
	FromSnapshot bool

	MarkerEpoch int16 // producer epoch in the marker, which transaction version 2 increments; -1 if open
	// CoordinatorEpoch is the coordinator epoch in the marker. For an open transaction it comes from the
	// producer's previous marker, and is -1 if there is none.
	CoordinatorEpoch int32
	// CoordinatorBefore is the coordinator epoch in the producer's previous marker, or -1. If it exceeds
	// CoordinatorEpoch, the marker came from a coordinator that had already been replaced. A leader refuses such a
	// marker with TransactionCoordinatorFencedException.
	CoordinatorBefore int32

	FirstMs, LastMs int64 // largest timestamps of the first and the last batch, in ms; -1 if unknown
	MarkerMs        int64 // timestamp of the marker, in ms; -1 if open
	// BeforeMs is the timestamp of the producer's previous marker. AfterMs is the timestamp of the first marker of
	// any producer after the last batch. Both are -1 if there is no such marker. Markers carry the leader's time,
	// so these bounds hold even if the producer's clock is wrong.
	BeforeMs, AfterMs int64
	AppendTime        bool  // the last batch has the leader's timestamp (LogAppendTime)
	Batches           int64 // number of its batches in this log
	Records           int64 // number of records in them; 0 if compaction removed them all
	// Emptied is the offset of a control batch of this producer, after First, that the cleaner has emptied. It is
	// -1 if there is none. Kafka ignores such a batch, so it does not end the transaction.
	Emptied int64
	// Damaged is true if there are unreadable bytes between First and the marker (or the log end, if the
	// transaction is open). They may have held one of its batches or markers.
	Damaged bool
	// Gap is true if offsets are missing between First and the marker. That is normal in a compacted log.
	Gap bool
	// FromIndex is true if the ABORT marker is unreadable or missing, and only the .txnindex gives its offset. The
	// other fields of the marker are then unknown.
	FromIndex bool
	// DoubtTo, if greater than First, means that unreadable bytes may hide an earlier marker of this producer. The
	// outcome of the records below DoubtTo is then unknown. GapTo has the same meaning, but for a marker that may
	// have been among missing offsets. GapTo is irrelevant in a compacted log, where gaps are normal.
	DoubtTo, GapTo int64
	// Mixed is true if the producer also wrote non-transactional batches while the transaction was open. Kafka
	// refuses those with InvalidTxnStateException.
	Mixed bool

	// Segment and Position locate the first batch, or the marker if there is no batch. Segment is an index into
	// Log.Segments, or -1 if the transaction began before the first segment.
	Segment  int
	Position int64

	holes, gaps int64 // the watcher's counters when the transaction began
	waits       bool  // the transaction is in Watcher.waiting
}

// SpansEpochs reports whether the transaction has batches of more than one producer epoch.
func (t *Transaction) SpansEpochs() bool { return t.Batches > 0 && t.FirstEpoch != t.ProducerEpoch }

// Doubtful reports whether an unreadable marker may have ended part of the transaction earlier.
func (t *Transaction) Doubtful() bool { return t.First >= 0 && t.DoubtTo > t.First }

// EndsWithin reports whether the transaction's marker is below an offset.
func (t *Transaction) EndsWithin(offset int64) bool { return t.Marker >= 0 && t.Marker < offset }

// Across reports whether truncating the log at the offset cut would leave the transaction open.
func (t *Transaction) Across(cut int64) bool {
	return t.First >= 0 && t.First < cut && !t.EndsWithin(cut)
}

// WrittenWith reports whether t, which lacks its marker, and the ended part m in another partition belong to the same
// transaction of their producer. A producer has one transaction at a time, so parts whose timestamps overlap do. An
// application can set any timestamps, so those of both parts must also lie between the markers before and after them,
// which brokers have dated.
func (t *Transaction) WrittenWith(m *Transaction) bool {
	before := max(t.BeforeMs, m.BeforeMs)
	return !m.Doubtful() && min(t.BeforeMs, m.BeforeMs) >= 0 && before <= min(t.FirstMs, m.FirstMs) && max(t.LastMs, m.LastMs) <= m.MarkerMs &&
		t.FirstMs <= m.LastMs && m.FirstMs <= t.LastMs
}

// Tally summarizes the transactions of one replica. It lists the open ones, and only counts the finished ones, of
// which there can be millions. Log.Transactions yields those.
type Tally struct {
	Open []Transaction // ordered by first offset
	// CarriedOver lists the transactions that have no marker of their own, and that the marker of a later transaction has
	// ended. Each has only its own batches, and that later marker. Only the newest 1,024 are kept.
	CarriedOver []Transaction

	Committed, Aborted int64 // transactions with at least one batch in this log
	// AbortedByIndex counts the transactions with FromIndex set. Doubtful counts the finished transactions for
	// which Transaction.Doubtful is true.
	AbortedByIndex, Doubtful int64
	// MarkerOnly counts markers that end no batch. Either the transaction wrote nothing to this partition, or
	// retention or compaction removed its records, or the marker was written twice.
	MarkerOnly int64
	// NewestMarkerMs is the largest timestamp of any marker, and EndMs the timestamp of the last batch. Both are
	// in ms, or -1 if there is none.
	NewestMarkerMs, EndMs int64
	Spanned               int64 // finished transactions with batches of several producer epochs
	Regressed             int64 // markers with a lower coordinator epoch than the producer's previous marker
	// Unknown counts control batches that have a producer id but are not transaction markers. FirstUnknown is the
	// offset of the first of them, or -1.
	Unknown, FirstUnknown int64
	Gaps                  int64 // gaps in the offsets, which are normal in a compacted log
	// Overflow is true if more than 262,144 transactions were open at once. The additional ones were not tracked.
	Overflow bool

	// FirstUnreplicated is the lowest first offset of any finished transaction whose marker is at or above the
	// high watermark, or -1.
	FirstUnreplicated int64

	restarts []Restart
}

// Any reports whether the log shows any sign of a transaction.
func (s *Tally) Any() bool {
	return len(s.Open) > 0 || s.Committed+s.Aborted+s.MarkerOnly+s.Unknown > 0 || s.Overflow
}

// OpenAt returns the open transactions that begin at an offset.
func (t *Tally) OpenAt(first int64) []Transaction {
	return lists.Between(t.Open, first, first, func(x *Transaction) int64 { return x.First })
}
