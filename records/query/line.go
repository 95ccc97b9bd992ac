package query

import (
	"encoding/json"

	"kafsck/batch"
	"kafsck/format/checkpoint"
	"kafsck/records/readable"
	"kafsck/records/registry"
	"kafsck/segment"
)

// Line is the input of a condition and corresponds to one line that dump prints. Kind says which of the other fields
// are set. A Line does not own the data that it points to.
type Line struct {
	Kind *Kind
	At   Place

	Frame *segment.Frame // Batch, Message, Embedded, Stretch, Record, LegacyRecord

	Record   *batch.Record
	Legacy   *batch.LegacyRecord // LegacyRecord: the same record
	BadCRC   bool                // of Legacy
	Control  *batch.Control      // nil unless it is a control record that could be decoded
	Metadata json.Marshaler      // nil: not decoded
	Decoded  json.Marshaler      // the record of an internal topic; nil if not decoded
	// OwnKey and OwnValue are the parts of Decoded as JSON, which a search for a text looks at beside the stored bytes.
	OwnKey, OwnValue []byte
	Why              string          // why Metadata and Decoded are both nil; "" if nothing is missing
	Schema           registry.Record // the key and value, decoded with their schemas
	Readable         readable.Record // the text that they have without a schema
	// ShowsDecoded makes key and value stand for Schema instead of the stored bytes.
	ShowsDecoded bool
	// Transaction is the value of transactionState. It need only be set if Condition.NeedsTransactions.
	Transaction string
	KeyEffect   string

	IndexKind  string // IndexFile: index, timeindex, txnindex
	Index      segment.IndexShape
	Offset     *segment.OffsetEntry
	Time       *segment.TimeEntry
	Aborted    *segment.AbortedTxn
	OutOfOrder bool   // of Offset and Time
	Damage     string // describes Offset or Time; "" if undamaged
	Zeros      Zeros
	Snapshot   *segment.ProducerSnapshot
	SnapshotAt int64 // the offset in the snapshot's file name; -1 if there is none
	Producer   *segment.ProducerEntry
	Number     int64 // zero-based index of Producer

	Epochs     *checkpoint.EpochFile
	Offsets    *checkpoint.OffsetFile
	Name       string // the file name, for Offsets and OtherFile; Why has the purpose of an OtherFile
	Partition  *checkpoint.PartitionMetadata
	Properties *checkpoint.MetaProperties
	Quorum     *checkpoint.QuorumState
	Shutdown   *checkpoint.CleanShutdown

	// Cell returns the value and the displayed text of a cell in a table row (see TableKind). The value is an integer,
	// float64, bool, time.Time, string or nil.
	Cell func(column int) (value any, shown string)
}

// Place is where a line comes from.
type Place struct {
	Partition   string // "t-0", "" unknown
	TopicID     string // "" unknown
	Broker      int32
	BrokerKnown bool
	File        string // as shown
}

// Zeros are entries of zero bytes in the middle of an index file.
type Zeros struct{ Number, Count, Width int64 }
