package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/internal/budget"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/blocktable"
	"kafsck/replica/headers"
	"kafsck/replica/producers"
	"kafsck/replica/transactions"
	"kafsck/segment"
)

// Log is one copy of a partition, with the results of reading it once.
type Log struct {
	Source

	// LogStartOffset is the first offset that a consumer could read. LogStartSource says where it comes from:
	//
	//	"segment"     the base offset of the first segment
	//	"checkpoint"  log-start-offset-checkpoint
	//	"epoch-file"  the first entry of leader-epoch-checkpoint, if it lies inside the first batch, or if the
	//	              directory is -delete or -stray and only a deletion of records explains it
	//
	// The entry lies inside the first batch when a replica was rebuilt and log-start-offset-checkpoint was not updated yet.
	LogStartOffset int64
	LogStartSource string
	// LogEndOffset is the offset after the last batch, or the base offset of the last segment if that segment is
	// empty. If the offsets go backwards it is the highest end offset, whereas Kafka would use the last batch in
	// the file.
	LogEndOffset int64

	// HighWatermark is the proved bound of Partition.HighWatermark, and RecoveryPoint is where a start begins its recovery.
	// They are nil if there is no such line, so that any offset is possible, and for copies that a broker does not load.
	HighWatermark     *int64
	HighWatermarkFile *logdir.File
	RecoveryPoint     *int64

	Lineage    epoch.Lineage // leader epochs according to the batches, after corrections
	Checkpoint []epoch.Entry // leader-epoch-checkpoint as stored; nil if the file is missing
	Loaded     epoch.Cache   // the epoch cache that Kafka would have after loading, before any recovery
	// Corrected is the checkpoint with the epochs of the batches in place of the entries that intact batches contradict. It is
	// nil if there are none. Whatever takes the checkpoint as evidence reads it through Credible.
	Corrected epoch.Cache

	Fingerprint  Fingerprint
	Anomalies    anomaly.List
	Skipped      []SkippedCheck
	Ascending    bool  // offsets never go backwards
	Sparse       bool  // the log was compacted: some batch has fewer records than offsets, or see SetCompactedBelow
	ThinnedBelow int64 // the offset after the last such batch that was read, or 0
	HasLegacy    bool  // the log has messages of format 0 or 1

	Batches       int64
	Records       int64           // records in format 2 data batches with a valid CRC, according to their headers
	Bytes         int64           // total size of the .log files
	BytesVerified int64           // bytes whose CRC was computed
	MaxTimestamp  int64           // in ms; -1 if there is none
	EpochStarted  map[int32]int64 // largest timestamp of the first batch of each epoch, in ms

	// NextProducerID is one above the highest producer id in the intact batches that were read, or 0 if they have none.
	// It leaves out the ids that an adoption has given.
	NextProducerID int64

	// Unread lists what a quick read skipped, in file order. It is empty after a full read. Bytes includes
	// these ranges, but Batches, Records and BytesVerified count only what was read.
	Unread []logdir.UnreadRange

	// Producers is the producer state at the log end; nil without Options.Files. See also
	// Options.DropProducers.
	Producers *producers.Producers
	// Txns summarizes the log's transactions; nil without Options.Transactions.
	Txns *transactions.Tally

	// ShortRuns are runs of one or two batches whose leader epoch differs from that of their neighbours and is not
	// in the log's leader-epoch-checkpoint. Only other replicas or the metadata can show whether such an epoch is
	// real. At most 256 are listed, in file order.
	ShortRuns []Run

	opt        Options // as passed to Read
	noFastPath bool    // disables the walk's fast path, so that tests can compare both paths
	mu         sync.Mutex
	raw        rawReader
	// newest caches the last blocks of the pass. revisited caches the last long range that Blocks read again.
	newest, revisited *budget.Cached[blocktable.Table]
	first             block.Block // valid if Batches > 0

	dense          bool    // no gap and no compacted batch was found
	compactedBelow int64   // see SetCompactedBelow
	denseFrom      int64   // see SetDenseFrom
	segmentTimes   []int64 // largest timestamp of each segment in ms, or -1
	doubts         []headers.Doubt
	stepBack       uint64         // the furthest that any block starts below the end of the earlier blocks, in offsets
	mayBeAstray    bool           // some base offset may be wrong, even if the offsets ascend
	astray         headers.Astray // see findAstrayOffsets

	// After a quick read, cleanedTo is the highest cleaner checkpoint of the partition, and comparedFrom is
	// the offset below which the replicas are not compared because their compacted parts were skipped.
	cleanedTo, comparedFrom int64
	needsFullRead           atomic.Bool

	epochIndex atomic.Pointer[EpochIndex] // see Epochs
	timeIndex  atomic.Pointer[timeIndex]  // see TimesAround

	collected *collected // set only for a log from a bundle
	// recent are the transactions that ended at or after recentFrom. They are kept for writing a bundle.
	recent     []transactions.Transaction
	recentFrom int64
	// CompareWithBundles sets these.
	hashRecords, byRecord bool
	// compared has the result for each log that this one was compared with. It is no sync.Map, because the compiler would
	// generate that type's methods again in every package that sees a Log.
	compared   map[*Log]*comparison
	comparedMu sync.Mutex
}

// SkippedCheck is a check of a file or directory that did not fit in the memory budget.
type SkippedCheck struct{ Path, Why string }

func (l *Log) skip(path, why string) { l.Skipped = append(l.Skipped, SkippedCheck{path, why}) }

// SegmentTime returns the largest timestamp of a segment in ms, or -1 if it has none or it is unknown.
func (l *Log) SegmentTime(segment int) int64 {
	if segment < 0 || segment >= len(l.segmentTimes) {
		return -1
	}
	return l.segmentTimes[segment]
}

// Progress receives the number of bytes that were read since its last call.
type Progress func(bytes int64)

// Options select what a pass checks. The zero value reads only the .log files.
type Options struct {
	Progress Progress
	// NoReadAhead limits the pass to one core. By default a second core reads ahead, if there is one.
	NoReadAhead bool
	// Files also reads the .index, .timeindex, .txnindex and .snapshot files, and compares them with the batches.
	Files bool
	// TrustPreallocation finds the end of a large preallocated index by binary search, instead of verifying
	// that all of its unused part is zero.
	TrustPreallocation bool
	// Records decodes every record of every batch.
	Records bool
	// NowMs is the current time in ms, for finding timestamps in the future. 0 disables that check.
	NowMs int64
	// Transactions tracks transactions. If the log starts after offset 0, its oldest and newest .snapshot are read
	// to find transactions that began earlier.
	Transactions bool
	// KeepBlocks caches the blocks within the memory budget, so that Blocks need not read the segments again. Set
	// it if the log will be compared with others.
	KeepBlocks bool
	// DropProducers sets Log.Producers to nil after the pass if there are more than 1,024 producers, to save
	// memory.
	DropProducers bool
	// Reread receives the number of bytes that are read after the first pass.
	Reread Progress
	// Frames is called for every frame of the first pass, with the index of its segment. The frame is valid only
	// during the call.
	Frames func(seg int, f *segment.Frame)

	keepTransactions int // how many of the newest transactions to keep, at least
}

// Read reads a source once, from start to end. The error is a *segment.ReadError or ctx's error. After an error
// the Log is incomplete, and nothing may be concluded from it.
func Read(ctx context.Context, src Source, opt Options) (*Log, error) {
	if src.Partition.Collected != nil {
		return restore(src, opt)
	}
	l := newLog(src, opt)
	return l, l.readPlanned(ctx)
}

func newLog(src Source, opt Options) *Log {
	l := &Log{Source: src, dense: true, opt: opt}
	l.readSmallFiles()
	return l
}

// readPlanned reads everything that is not in l.Unread.
func (l *Log) readPlanned(ctx context.Context) error {
	opt := l.opt
	l.opt.Frames = nil // later passes must not call it
	if err := l.pass(ctx, opt); err != nil {
		return err
	}
	if len(l.Unread) > 0 && (!l.Ascending || l.mayBeAstray) {
		return errNeedsFullRead
	}
	if err := l.findAstrayOffsets(ctx); err != nil {
		return err
	}
	if err := l.reportFutureTimestamps(opt.NowMs); err != nil {
		return err
	}
	l.findLogStart()
	l.forgetDeletedTransactions()
	return nil
}

var errNeedsFullRead = errors.New("the offsets are out of order, so no part of the log can be skipped")

// readSmallFiles copies this partition's entries from the checkpoint files. The entries of the log directory apply
// only to a live or future replica, not to a directory or file that was set aside.
func (l *Log) readSmallFiles() {
	p := l.Partition
	if l.ownsDirectory() && p.Epochs != nil {
		l.Checkpoint = p.Epochs.Entries
		if l.Checkpoint == nil {
			l.Checkpoint = []epoch.Entry{}
		}
	}
	if o := p.Origin; o != nil && o.HighWatermark != nil {
		l.HighWatermark = o.HighWatermark
		l.HighWatermarkFile = o.Checkpoint()
	}
	if l.State != Live && l.State != Future {
		return
	}
	if watermark := p.HighWatermark(); watermark.IsListed() {
		l.HighWatermark = new(watermark.Proved)
		l.HighWatermarkFile = watermark.File
	}
	if v, ok := p.RecoveryPoint().Loaded(); ok {
		l.RecoveryPoint = &v
	}
}

// findLogStart sets the log start offset, and the epoch caches that depend on it and on the batches.
func (l *Log) findLogStart() {
	l.LogStartOffset, l.LogStartSource = 0, "segment"
	if len(l.Segments) > 0 {
		l.LogStartOffset = l.Segments[0].BaseOffset
	}
	l.Loaded = l.load(l.Checkpoint)
	l.Corrected = epoch.CorrectEntries(l.Checkpoint, l.Lineage)
	if v, ok := l.checkpointedStart(); ok && v > l.LogStartOffset {
		l.LogStartOffset, l.LogStartSource = v, "checkpoint"
	}
	if len(l.Checkpoint) > 0 && l.LogStartSource == "segment" && len(l.Lineage) > 0 {
		first := l.Checkpoint[0].StartOffset
		setAside := (l.State == Delete || l.State == Stray) && l.wasCutAt(l.Checkpoint[0])
		if b := &l.first; setAside || b.Base < first && first <= b.Last {
			l.LogStartOffset, l.LogStartSource = first, "epoch-file"
		}
	}
}

// wasCutAt reports whether the first entry of the epoch file shows the log start. A broker drops the checkpoint line of
// a directory that it sets aside, but the epoch file still begins there (LeaderEpochFileCache.truncateFromStart). A file
// that was lost begins late too: at the first segment that was recovered, or at the next election. Messages of formats 0
// and 1 have no entries.
func (l *Log) wasCutAt(first epoch.Entry) bool {
	offset := first.StartOffset
	if l.HasLegacy || offset <= l.LogStartOffset || offset > l.LogEndOffset {
		return false
	}
	beginsSegment := slices.ContainsFunc(l.Segments, func(s *logdir.Segment) bool { return s.BaseOffset == offset })
	return !beginsSegment && l.Lineage.At(offset-1) == first.Epoch
}

// Empty reports whether the log holds no batch.
func (l *Log) Empty() bool { return l.Batches == 0 }

// HidesBatches reports whether the active segment is empty and begins below the end of the batches before it. Kafka then
// takes its base offset as the log end.
func (l *Log) HidesBatches() bool {
	n := len(l.Segments)
	return n > 1 && l.Segments[n-1].Log.Size == 0 && l.Segments[n-1].BaseOffset < l.LogEndOffset
}

// LatestEpoch returns the highest leader epoch in the batches or in Credible, or -1. It includes an
// epoch in which the leader has not written yet.
func (l *Log) LatestEpoch() int32 { return l.Epochs().Known.Latest() }

// Batch reads and parses the bytes of a block. It grows buf as needed and returns it for reuse.
func (l *Log) Batch(b *block.Block, buf []byte) (batch.View, []byte, error) {
	buf, err := l.ReadBlock(b, buf)
	if err != nil {
		return batch.View{}, buf, err
	}
	v, err := batch.ParseView(buf)
	return v, buf, err
}
