package dumptext

import (
	"kafsck/format/checkpoint"
	"kafsck/incident/model"
	"kafsck/logdir"
	"kafsck/records/dumprecord"
	"kafsck/segment"
	"kafsck/segment/indexrows"
)

// Dump prints decoded files. A call to File starts a file, and all calls until the next one belong
// to it. A Dump does not keep its arguments, so callers may reuse them.
type Dump interface {
	File(f *DumpFile)
	// Frame prints the next part of a log: a batch, or bytes outside any batch.
	Frame(f *segment.Frame)
	// Record prints a record of the most recent Frame.
	Record(r *DumpRecord)
	// Undecoded explains why the remaining records of the most recent Frame are not shown. If limit
	// is set, kafsck reached one of its own limits and the bytes may be intact.
	Undecoded(why string, limit bool)

	// Index prints the summary of a .index, .timeindex or .txnindex file, before its entries.
	Index(x *DumpIndex)
	IndexEntry(e *segment.OffsetEntry, flaw EntryFlaw)
	TimeEntry(e *segment.TimeEntry, flaw EntryFlaw)
	// ZeroEntries prints count zero-filled entries of width bytes each, starting at entry number.
	ZeroEntries(number, count, width int64)
	AbortedTxn(e *segment.AbortedTxn)
	// Snapshot prints the summary of a .snapshot file, before its producers.
	Snapshot(s *DumpSnapshot)
	Producer(number int, e *segment.ProducerEntry)

	Epochs(f *checkpoint.EpochFile)
	// Offsets prints one of the four offset checkpoints. kind is the file's name.
	Offsets(kind string, f *checkpoint.OffsetFile)
	PartitionMetadata(f *checkpoint.PartitionMetadata)
	MetaProperties(f *checkpoint.MetaProperties)
	QuorumState(f *checkpoint.QuorumState)
	CleanShutdown(f *checkpoint.CleanShutdown)
	// Other prints the purpose of a file that kafsck recognises but does not decode.
	Other(name, description string)

	// Failed reports a file that could not be read to its end.
	Failed(path string, err error)
	// Notes prints remarks about the inputs, such as files that changed while they were read.
	Notes(notes []logdir.Note)
	// Note prints a sentence for people. JSON output omits it.
	Note(format string, args ...any)
	Summary(s *DumpSummary)
	// Err returns the first failed write. After it nothing more is printed.
	Err() error
}

// DumpFile holds the name, size and owner of a file.
type DumpFile struct {
	Path      string // as it is shown to the user
	Size      int64
	Partition string // such as "orders-0"; empty if unknown or if the file belongs to no partition
	TopicID   string // empty if unknown
	Broker    *model.BrokerRef
	Ignored   bool // a broker ignores files with this name
}

type (
	// DumpRecord is a record together with the batch or message that contains it.
	DumpRecord = dumprecord.Record
	// Decoded is the content of one of Kafka's own records.
	Decoded = dumprecord.Decoded
)

// DumpIndex counts the used and unused entries of an index file.
type DumpIndex struct {
	Kind string // index, timeindex, txnindex
	segment.IndexShape
}

// DumpSnapshot is a producer snapshot.
type DumpSnapshot struct {
	*segment.ProducerSnapshot
	Offset int64 // the offset at which the snapshot was taken, from the file's name; -1 if unknown
}

// EntryFlaw describes what is wrong with an index entry.
type EntryFlaw = indexrows.Flaw

// DumpSummary holds the totals that end a dump.
type DumpSummary struct {
	ExitCode int
	Files    int
	Batches  int64 // batches and old-format messages
	BadCRC   int64 // batches with a CRC mismatch
	Flawed   int64 // batches with damage in a field that the CRC does not cover
	Records  int64 // according to the batch headers; an old-format message counts as one
	Shown    int64 // records printed
	// Unknown and Undecoded count printed records of internal topics. Unknown ones have a type or
	// version that kafsck does not know. Undecoded ones do not fit their known schema.
	Unknown, Undecoded int64
	Bytes              int64 // total size of the files that were read
	Verified           int64 // bytes in batches with a correct CRC
	Other              int64 // bytes outside any batch
	Entries            int64 // printed entries of index files and snapshots
	Failed             int   // files that could not be read to their end
	// NotAsked lists the kinds of lines that --where skipped because they lack one of its fields.
	NotAsked []string
	// Searched counts the records that a search tested. It is nil without one.
	Searched *int64
	// Untested counts the records, and Unsearched the bytes, that a search could not look into.
	Untested, Unsearched int64
	// DamageNotShown means that the filters left out a damaged part of the files.
	DamageNotShown bool
}

// refusal says why Kafka rejects a text file, and what happens as a result.
type refusal struct {
	*checkpoint.Malformed
	Consequence string
}

// Consequences says what Kafka 4.3 does when it cannot parse a text file, by the file's name. The
// first text applies if the parser throws an IOException, the second if it throws an unchecked
// exception. The sources are LogManager.loadLogs, LogCleanerManager.allCleanerCheckpoints,
// LazyOffsetCheckpoints, MetaPropertiesEnsemble.Loader, FileQuorumStateStore and
// CheckpointFileWithFailureHandler.
var Consequences = map[string][2]string{
	"leader-epoch-checkpoint": {
		"the broker starts with this log directory offline (before Kafka 3.2.1, it does not start)",
		"the broker does not start",
	},
	"recovery-point-offset-checkpoint": {
		"the broker uses 0 for every recovery point in the directory, and takes the directory offline at the next start",
		"the broker logs a warning and uses 0 for every recovery point in the directory",
	},
	"log-start-offset-checkpoint": {
		"the broker ignores all its log start offsets, and takes the directory offline at the next start",
		"the broker logs a warning and ignores all log start offsets in the file",
	},
	"cleaner-offset-checkpoint": {
		"the log directory goes offline when the log cleaner reads the file",
		"the log cleaner thread dies, so compaction stops",
	},
	"replication-offset-checkpoint": {
		"the log directory goes offline when the broker first reads a high watermark from the file",
		"each partition fails when the broker tries to read its high watermark from the file",
	},
	"partition.metadata": {
		"the log directory goes offline at the next start",
		"the broker does not start",
	},
	"meta.properties": {
		"the broker marks the log directory as failed, and does not start if it has no other",
		"the broker marks the log directory as failed, and does not start if it has no other",
	},
	"quorum-state": {
		"the node does not start",
		"the node does not start",
	},
}

// RefusalOf adds Kafka's reaction to the parse error of a text file. It returns nil if m is nil.
// ignored means that Kafka never reads the file.
func RefusalOf(kind string, m *checkpoint.Malformed, ignored bool) *refusal {
	if m == nil {
		return nil
	}
	if ignored {
		return &refusal{m, "this has no effect, because a broker never reads a file with this name"}
	}
	i := 0
	if m.Unchecked {
		i = 1
	}
	return &refusal{m, Consequences[kind][i]}
}
