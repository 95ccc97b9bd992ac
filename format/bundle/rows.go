package bundle

import (
	"crypto/sha256"
	"encoding/binary"
)

// Detail is how much a bundle holds of some batches. Each level includes those before it.
type Detail int64

// The levels of detail.
const (
	Summary Detail = iota // only the sum of the batches' digests
	Batches               // the batch headers and the transaction markers
	Hashes                // a hash of each record
	Records               // the bytes of the records
)

func (d Detail) String() string { return [...]string{"summary", "batches", "hashes", "records"}[d] }

// Stretch is the fingerprint of the batches in the offsets [From, To).
type Stretch struct {
	From, To       int64
	Sum, Count     int64
	Flawed         int64 // not 0 if a batch has a flaw
	MaxTimestampMs int64
	Detail         Detail
	// These refer to members of the bundle: a table of Batch, a table of Record, and the raw bytes
	// of the batches.
	Batches, Records, Raw int64
}

func (s *Stretch) columns(to []*int64) []*int64 {
	return append(to, &s.From, &s.To, &s.Sum, &s.Count, &s.Flawed, &s.MaxTimestampMs, (*int64)(&s.Detail), &s.Batches, &s.Records, &s.Raw)
}

// Batch is the header of a batch, an old message, or a run of unreadable bytes.
type Batch struct {
	Base, LastDelta, Epoch, CRC, Length     int64
	Magic, Attributes, Flags                int64
	RecordCount, MaxTimestampMs             int64
	ProducerID, ProducerEpoch, BaseSequence int64
	// Each of these is the value in the header minus the corrected value.
	BaseError, EpochError, SpanError int64
	SegmentBase                      int64
	// Position is counted from the end of the batch in the row above.
	Position int64
	// RecordRows is how many rows of the Record table belong to this batch.
	RecordRows int64
}

// The bits of Batch.Flags.
const (
	BadCRC = 1 << iota
	Unreadable
	SuspectBase
	SuspectEpoch
	Misplaced
	Legacy
	HasRecords
	Undecodable // the bytes after its last listed record cannot be decoded
	HasRaw
	RecordsInRaw // its records have no rows, because a reader can decode and hash the raw bytes
)

func (b *Batch) columns(to []*int64) []*int64 {
	return append(to, &b.Base, &b.LastDelta, &b.Epoch, &b.CRC, &b.Length, &b.Magic, &b.Attributes, &b.Flags, &b.RecordCount, &b.MaxTimestampMs,
		&b.ProducerID, &b.ProducerEpoch, &b.BaseSequence, &b.BaseError, &b.EpochError, &b.SpanError, &b.SegmentBase, &b.Position, &b.RecordRows)
}

// Record is one record. The bytes of keys and values, if any, follow the table.
type Record struct {
	Offset, TimestampMs int64
	Key, Value          Field
	Headers             int64 // the hash of the record's headers; 0 if it has none
}

// Field is a key or a value.
type Field struct {
	Length int64 // length of the stored bytes; -1 for null
	Hash   int64 // hash of the original bytes; 0 if the original itself is stored
}

func (r *Record) columns(to []*int64) []*int64 {
	return append(to, &r.Offset, &r.TimestampMs, &r.Key.Length, &r.Key.Hash, &r.Value.Length, &r.Value.Hash, &r.Headers)
}

// Hash returns the number that a bundle stores in place of a key, a value or a list of headers. It
// is never 0.
func Hash(data []byte) int64 {
	sum := sha256.Sum256(data)
	return int64(binary.BigEndian.Uint64(sum[:])) | 1
}

// Transaction is what one log holds of a transaction.
type Transaction struct {
	ProducerID, ProducerEpoch, FirstEpoch, MarkerEpoch int64
	State                                              int64 // 0 open, 1 committed, 2 aborted
	First, Last, Marker                                int64
	CoordinatorEpoch, CoordinatorBefore                int64
	FirstMs, LastMs, MarkerMs, BeforeMs, AfterMs       int64
	Batches, Records, Emptied, DoubtTo, GapTo          int64
	Segment, Position, Flags                           int64
}

func (t *Transaction) columns(to []*int64) []*int64 {
	return append(to, &t.ProducerID, &t.ProducerEpoch, &t.FirstEpoch, &t.MarkerEpoch, &t.State, &t.First, &t.Last, &t.Marker,
		&t.CoordinatorEpoch, &t.CoordinatorBefore, &t.FirstMs, &t.LastMs, &t.MarkerMs, &t.BeforeMs, &t.AfterMs,
		&t.Batches, &t.Records, &t.Emptied, &t.DoubtTo, &t.GapTo, &t.Segment, &t.Position, &t.Flags)
}
