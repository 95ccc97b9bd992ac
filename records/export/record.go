package export

import (
	"kafsck/batch"
	"kafsck/records/registry"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// Place is where a record's batch lies.
type Place struct {
	Partition  string // "t-0"
	TopicID    string // in Kafka's text form; "" if unknown
	Broker     int32  // -1 if unknown
	BrokerName string // the folder's name, if the broker id is unknown
	File       string // the path as it is displayed, with slashes
	Position   int64  // byte in File at which the batch begins
}

// Record is one record with everything that its log says about it. Key, Value, Headers and Origin are valid only until
// the next record is read.
type Record struct {
	Place
	Magic         int8 // message format, 0 to 2
	Codec         batch.Codec
	Offset        int64
	LeaderEpoch   int32 // -1 if unknown, as in formats 0 and 1
	Timestamp     int64 // milliseconds since 1970; -1 if there is none
	TimestampType batch.TimestampType
	Key, Value    []byte // nil means null
	Headers       []batch.RecordHeader

	ProducerID    int64 // -1 if there is none
	ProducerEpoch int16 // -1 if there is none
	Sequence      int32 // -1 if there is none
	Transactional bool
	State         visibility.TransactionState

	Control     bool
	ControlType string // COMMIT, ABORT, …; "" if unknown
	Coordinator int32  // the coordinator epoch of a transaction marker; -1 if there is none

	// Misread is set if neighbouring batches prove that the header's base offset or leader epoch is wrong. No CRC
	// covers those two fields. Offset and LeaderEpoch then hold the corrected values, and WrittenOffset and
	// WrittenEpoch the values as written.
	Misread       bool
	WrittenOffset int64
	WrittenEpoch  int32
	// Overlaps is set if the record's batch is intact but follows batches with the same or higher offsets. File and
	// Position distinguish the record from the earlier one with the same offset.
	Overlaps bool
	// BelowLogStart and NotOnLeader are reasons why no consumer gets the record. Readers leave them unset.
	BelowLogStart, NotOnLeader bool
	Lost                       *Lost // nil unless the record is missing from the authoritative log
	Origin                     Origin
	// Schema has the decoded key and value, which are written beside the bytes. Readers leave it empty.
	Schema registry.Record
}

// Origin is the record as it was decoded, for callers that evaluate conditions on it.
type Origin struct {
	Frame  *segment.Frame
	Record *batch.Record
	Legacy *batch.LegacyRecord // set only for message formats 0 and 1
}

// Lost describes a record that is missing from the authoritative log.
type Lost struct {
	Committed    string // yes, no, unknown
	Acknowledged string // all, leader, no, unknown
	Cause        string
	Mark         Mark
	// KeyEffect is a diff.KeyEffect, or "". Only an export whose condition uses it sets it.
	KeyEffect string
}

// The values of Lost.Cause for records that are still at their offsets in the new log, but belong to a committed
// transaction whose marker is lost.
const (
	CauseAbortedLater = "aborted-by-later-marker" // the producer's next marker in the new log is an ABORT
	CauseMarkerLost   = "commit-marker-lost"      // no marker has ended the transaction in the new log yet
)

// The values of Lost.Cause for records that only a replica has which never got their tombstone or transaction marker.
const (
	CauseMissedTombstone = "missed-tombstone"
	CauseMissedMarker    = "missed-marker"
)

// CauseMaybeDeleted is the Lost.Cause of a record that counts as lost, although a deletion of records or a tombstone that has
// expired would explain it too. The description of its range has the cause of the loss.
const CauseMaybeDeleted = "maybe-deleted"

// CauseUnproved is the Lost.Cause of a record that consumers do not get, although no file proves that it was aborted or deleted.
const CauseUnproved = "unproved"

// MayBeDeleted reports whether the record was probably deleted or aborted rather than lost. l may be nil.
func (l *Lost) MayBeDeleted() bool {
	return l != nil && (l.Cause == CauseMissedTombstone || l.Cause == CauseMissedMarker || l.Cause == CauseUnproved)
}

// MarkKind says how a lost record relates to the new log.
type MarkKind string

// The values of MarkKind.
const (
	Absent     MarkKind = "absent"     // the new log has neither the record nor a newer one with its key
	Superseded MarkKind = "superseded" // the new log has a newer record of its key
	Duplicate  MarkKind = "duplicate"  // the new log has it at another offset
	// NotCompared means that the inputs cannot decide. A bundle lacks the records of the new log, or that log has the
	// same key and value under a timestamp that its broker has set.
	NotCompared MarkKind = "unknown"
)

// Mark says how a lost record relates to the new log.
type Mark struct {
	Kind   MarkKind
	Offset int64 // the offset of the superseding or duplicate record in the new log; -1 if there is none
	// By says how a duplicate was recognised. "producer" means that the producer id, epoch, sequence and content match.
	// "content" means that the key, value, headers and timestamp match.
	By string
}

// Skipped is a part of a log whose records could not be exported.
type Skipped struct {
	Place
	Length   int64 // bytes
	From, To int64 // the offsets [From, To), as far as known; if equal, the bytes hold no offsets and precede From
	Reason   string
	Limit    bool // skipped because of a kafsck limit, so the bytes may be intact
	// TooManyHeaders means that this limit is batch.MaxHeaders, and not the size of a batch.
	TooManyHeaders bool
}
