package anomaly

// The kinds of anomaly in the header of a batch whose CRC is valid.
const (
	// HeaderImpossible means that the batch has more records than offsets, or a negative number of either.
	HeaderImpossible Kind = "header-impossible"
	// AttributesUnknown means that attribute bits are set that Kafka does not use.
	AttributesUnknown Kind = "attributes-unknown"
	// TimestampNegative means that the timestamp is below -1, the value for "no timestamp".
	TimestampNegative Kind = "timestamp-negative"
	// FutureTimestamp means that a segment's largest timestamp is more than a day after Options.NowMs. It is
	// reported once for each segment, at the batch with that timestamp.
	FutureTimestamp Kind = "timestamp-future"
)

// The kinds of anomaly in the records of a batch whose CRC is valid. Position and Length locate the batch in the
// .log, and Detail says what is wrong inside it.
const (
	// RecordInvalid means that the records are malformed, or that their number or offsets contradict the header.
	// In formats 0 and 1 it also covers an inner message with a wrong CRC.
	RecordInvalid Kind = "record-invalid"
	// CodecUnknown means that the compression bits are 5, 6 or 7, which Kafka does not define.
	CodecUnknown Kind = "batch-codec-unknown"
	// LZ4HeaderChecksum means that the LZ4 frame has a wrong header checksum. Kafka refuses such a frame.
	LZ4HeaderChecksum Kind = "lz4-header-checksum"
	// LZ4LegacyChecksum is a wrong LZ4 header checksum in format 0, which Kafka accepts (KAFKA-3160).
	LZ4LegacyChecksum Kind = "lz4-legacy-checksum"
	// MaxTimestampMismatch means that the header's maxTimestamp is not the largest timestamp of the records.
	MaxTimestampMismatch Kind = "max-timestamp-mismatch"
	// DecompressionLimit means that the batch was too large to decode. It does not imply damage.
	DecompressionLimit Kind = "decompression-limit"
)

// The kinds of anomaly in the batches of one producer. Position and Length locate the batch or marker that
// contradicts the producer's previous one.
const (
	// FirstSequence means that a producer's first batch in a complete log does not begin with sequence 0.
	FirstSequence Kind = "first-sequence"
	// SequenceGap means that sequence numbers are missing since the producer's previous batch.
	SequenceGap Kind = "sequence-gap"
	// SequenceRepeat means that the producer has already used these sequence numbers.
	SequenceRepeat Kind = "sequence-repeat"
	// ProducerEpochBack means that a batch or marker has a lower producer epoch than the previous one.
	ProducerEpochBack Kind = "producer-epoch-back"
	// CoordinatorEpochBack means that a marker has a lower coordinator epoch than the previous one.
	CoordinatorEpochBack Kind = "coordinator-epoch-back"
	// MarkerInvalid means that a producer's control batch does not contain a transaction marker.
	MarkerInvalid Kind = "marker-invalid"
	// ProducersNotCompared means that the log has too many producers, so some were not checked.
	ProducersNotCompared Kind = "producers-not-compared"
)

// The kinds of anomaly in index and snapshot files. Normal conditions and defects have separate kinds, and the
// check package decides how serious each is. Anomaly.File is the file, or nil if it is missing. Position and
// Length refer to that file.
const (
	// IndexMissing and TimeIndexMissing mean that the file does not exist. That is normal for an empty segment,
	// because brokers create these files on first use. Detail then says so.
	IndexMissing     Kind = "index-missing"
	TimeIndexMissing Kind = "timeindex-missing"
	// TimeIndexEmpty means that a closed segment has timestamps but its .timeindex has no entry. A broker replaces
	// a missing .timeindex with an empty one.
	TimeIndexEmpty Kind = "timeindex-empty"
	// ZeroCapacityIndex means that the .index of an empty active segment has 0 bytes, and that earlier segments
	// exist.
	ZeroCapacityIndex Kind = "zero-capacity-index"
	// IndexMisaligned means that the file size is not a multiple of the entry size.
	IndexMisaligned Kind = "index-misaligned"
	// IndexNotTrimmed means that the file still ends with preallocated zeros.
	IndexNotTrimmed Kind = "index-not-trimmed"
	// IndexFullOfZeros and TimeIndexFullOfZeros mean that the file contains only zeros, although its segment is
	// closed and large enough to need an entry.
	IndexFullOfZeros     Kind = "index-full-of-zeros"
	TimeIndexFullOfZeros Kind = "timeindex-full-of-zeros"
	// IndexStale means that an index of the active segment has entries that contradict the batches or point beyond
	// the log end. A truncation leaves such entries if the broker is killed or copied while it runs, and recovery
	// removes them. It is reported once for each .index, .timeindex or .txnindex.
	IndexStale Kind = "index-stale-entries"

	// IndexOutOfOrder and TimeIndexOutOfOrder mean that an entry is not greater than the previous one.
	IndexOutOfOrder     Kind = "index-out-of-order"
	TimeIndexOutOfOrder Kind = "timeindex-out-of-order"
	// IndexPointsNowhere means that no batch begins at the entry's position.
	IndexPointsNowhere Kind = "index-points-nowhere"
	// IndexWrongOffset means that the entry points at a batch but has the wrong offset. A lookup could then start
	// after the requested record.
	IndexWrongOffset Kind = "index-wrong-offset"
	// TimeIndexWrong means that the entry's timestamp is not the largest one up to its offset.
	TimeIndexWrong Kind = "timeindex-wrong"
	// IndexSpanMissing means that a closed segment has more bytes between two entries than one append can write.
	IndexSpanMissing Kind = "index-span-missing"

	// TxnIndexMalformed means that Kafka would refuse the entry, or cannot have written it.
	TxnIndexMalformed Kind = "txnindex-malformed"
	// TxnIndexMismatch means that the entries disagree with the ABORT markers in the log.
	TxnIndexMismatch Kind = "txnindex-mismatch"
	// TxnDataWithoutMarker means that an ABORT marker listed in the .txnindex is missing, although records of its
	// transaction remain. The cleaner never removes a marker before the records.
	TxnDataWithoutMarker Kind = "txn-data-without-marker"
	// TxnIndexBehind means that the last ABORT markers of the active segment have no entry, after an unclean
	// shutdown.
	TxnIndexBehind Kind = "txnindex-behind"
	// SnapshotMalformed means that Kafka would delete the .snapshot. Detail is the Kind of the
	// segment.SnapshotProblem.
	SnapshotMalformed Kind = "snapshot-malformed"
	// SnapshotContent means that a producer in a .snapshot contradicts the batches, or that a producer is missing
	// from it.
	SnapshotContent Kind = "snapshot-content"
	// NotCompared means that one of kafsck's own limits was reached, so the rest of the file was not checked.
	NotCompared Kind = "not-compared"
)

// MisleadsFetch reports whether this is a fault of an .index entry that makes a fetch begin at the wrong byte. The codes of
// their findings have the same names.
func (k Kind) MisleadsFetch() bool {
	return k == IndexPointsNowhere || k == IndexWrongOffset || k == IndexOutOfOrder
}
