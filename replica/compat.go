package replica

import (
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/headers"
	"kafsck/replica/producers"
	"kafsck/replica/transactions"
	"kafsck/segment"
)

// These names are defined in the internal packages, which document their fields and methods.
type (
	// Anomaly describes one problem in a log and says where it is.
	Anomaly = anomaly.Anomaly
	// AnomalyKind names one way in which a log differs from an intact one.
	AnomalyKind = anomaly.Kind
	// Anomalies collects the anomalies of a log.
	Anomalies = anomaly.List
	// Block describes one batch, one message of format 0 or 1, or one run of unreadable bytes.
	Block = block.Block
	// Flaw is a set of bits that says what is wrong with a block.
	Flaw = block.Flaw
	// Doubt is a correction of the leader epoch in some batch headers. See [Log.Doubt].
	Doubt = headers.Doubt
	// Producer is Kafka's state for one producer id.
	Producer = producers.Producer
	// Producers is the producer state at one offset.
	Producers = producers.Producers
	// RebuildProducers computes the producer state and the .txnindex entries that Kafka's recovery would write.
	RebuildProducers = producers.Rebuilder
	// Transaction describes one transaction in one replica.
	Transaction = transactions.Transaction
	// TransactionState says whether and how a transaction ended.
	TransactionState = transactions.State
	// TransactionTally summarizes the transactions of one replica.
	TransactionTally = transactions.Tally
)

// NewRebuild starts a RebuildProducers from a snapshot that was taken at the offset from. Pass nil and 0 to
// start without one.
func NewRebuild(snap *segment.ProducerSnapshot, from int64) (*RebuildProducers, error) {
	return producers.NewRebuilder(snap, from)
}

// The flaws of a block.
const (
	BadCRC       = block.BadCRC
	Unreadable   = block.Unreadable
	SuspectBase  = block.SuspectBase
	SuspectEpoch = block.SuspectEpoch
	Misplaced    = block.Misplaced
)

// The states of a transaction.
const (
	TransactionOpen      = transactions.Open
	TransactionCommitted = transactions.Committed
	TransactionAborted   = transactions.Aborted
)

// The kinds of anomaly.
const (
	BadChecksum          = anomaly.BadChecksum
	JunkBytes            = anomaly.JunkBytes
	ZeroHole             = anomaly.ZeroHole
	ZeroTail             = anomaly.ZeroTail
	TornTail             = anomaly.TornTail
	EmbeddedBatch        = anomaly.EmbeddedBatch
	BaseOutOfLine        = anomaly.BaseOutOfLine
	EpochOutOfLine       = anomaly.EpochOutOfLine
	Backwards            = anomaly.Backwards
	Gap                  = anomaly.Gap
	SegmentGap           = anomaly.SegmentGap
	BelowSegment         = anomaly.BelowSegment
	FormatBack           = anomaly.FormatBack
	HeaderImpossible     = anomaly.HeaderImpossible
	AttributesUnknown    = anomaly.AttributesUnknown
	TimestampNegative    = anomaly.TimestampNegative
	FutureTimestamp      = anomaly.FutureTimestamp
	RecordInvalid        = anomaly.RecordInvalid
	CodecUnknown         = anomaly.CodecUnknown
	LZ4HeaderChecksum    = anomaly.LZ4HeaderChecksum
	LZ4LegacyChecksum    = anomaly.LZ4LegacyChecksum
	MaxTimestampMismatch = anomaly.MaxTimestampMismatch
	DecompressionLimit   = anomaly.DecompressionLimit
	FirstSequence        = anomaly.FirstSequence
	SequenceGap          = anomaly.SequenceGap
	SequenceRepeat       = anomaly.SequenceRepeat
	ProducerEpochBack    = anomaly.ProducerEpochBack
	CoordinatorEpochBack = anomaly.CoordinatorEpochBack
	MarkerInvalid        = anomaly.MarkerInvalid
	ProducersNotCompared = anomaly.ProducersNotCompared
	IndexMissing         = anomaly.IndexMissing
	TimeIndexMissing     = anomaly.TimeIndexMissing
	TimeIndexEmpty       = anomaly.TimeIndexEmpty
	ZeroCapacityIndex    = anomaly.ZeroCapacityIndex
	IndexMisaligned      = anomaly.IndexMisaligned
	IndexNotTrimmed      = anomaly.IndexNotTrimmed
	IndexFullOfZeros     = anomaly.IndexFullOfZeros
	TimeIndexFullOfZeros = anomaly.TimeIndexFullOfZeros
	IndexStale           = anomaly.IndexStale
	IndexOutOfOrder      = anomaly.IndexOutOfOrder
	TimeIndexOutOfOrder  = anomaly.TimeIndexOutOfOrder
	IndexPointsNowhere   = anomaly.IndexPointsNowhere
	IndexWrongOffset     = anomaly.IndexWrongOffset
	TimeIndexWrong       = anomaly.TimeIndexWrong
	IndexSpanMissing     = anomaly.IndexSpanMissing
	TxnIndexMalformed    = anomaly.TxnIndexMalformed
	TxnIndexMismatch     = anomaly.TxnIndexMismatch
	TxnDataWithoutMarker = anomaly.TxnDataWithoutMarker
	TxnIndexBehind       = anomaly.TxnIndexBehind
	SnapshotMalformed    = anomaly.SnapshotMalformed
	SnapshotContent      = anomaly.SnapshotContent
	NotCompared          = anomaly.NotCompared
)
