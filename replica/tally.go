package replica

import (
	"context"
	"fmt"
	"math"

	"kafsck/batch"
	"kafsck/internal/lists"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/blocktable"
	"kafsck/replica/headers"
	"kafsck/replica/walk"
	"kafsck/segment"
)

// tally fills in the fields of a Log during a pass. It implements walk.Counter.
type tally struct {
	log       *Log
	corrector *headers.Corrector

	ctx        context.Context
	err        error // ctx's error, once it is cancelled
	progress   Progress
	unreported int64 // bytes read since the last call of progress

	runs        runFinder
	lastSegment int // segment of the last block; -1 before the first block

	table        *blocktable.Builder // nil while blocks are not being cached
	totalSize    int64               // size of all segments; 0 without Options.KeepBlocks
	skippedBytes int64               // the part of Log.Bytes that was not read
	scratch      block.Block
}

func newTally(ctx context.Context, l *Log, opt Options) *tally {
	t := &tally{log: l, corrector: l.corrector(), ctx: ctx, progress: opt.Progress, runs: runFinder{log: l}, lastSegment: -1}
	if opt.KeepBlocks {
		t.table = blocktable.NewBuilder(math.MinInt64, blocktable.DropOldest)
		for _, s := range l.Segments {
			t.totalSize += s.Log.Size
		}
	}
	return t
}

// finish completes the log after a successful walk.
func (t *tally) finish() {
	l := t.log
	if n := len(l.Segments); t.lastSegment < n-1 { // the last segment has no block
		if base := l.Segments[n-1].BaseOffset; t.lastSegment < 0 || base > l.LogEndOffset {
			l.LogEndOffset = base
		}
	}
	l.ShortRuns = t.runs.result()
	if t.table != nil && l.Ascending {
		l.newest = t.table.Finish()
	}
}

// Progress reports the bytes read so far, and returns false if the pass was cancelled.
func (t *tally) Progress() bool {
	if t.progress != nil {
		t.progress(t.unreported)
	}
	t.unreported = 0
	t.pauseOrResumeTable()
	t.err = t.ctx.Err()
	return t.err == nil
}

// pauseOrResumeTable stops caching blocks while so much of the log remains that they would be
// evicted anyway, and resumes caching after that.
func (t *tally) pauseOrResumeTable() {
	l := t.log
	if t.totalSize == 0 || l.Batches == 0 {
		return
	}
	stillNeeded := (t.totalSize - l.Bytes) / max((l.Bytes-t.skippedBytes)/l.Batches, 1) * blocktable.UsualRowBytes
	switch limit := int64(blocktable.MemoryLimit()); {
	case stillNeeded > 2*limit:
		t.table = nil
	case stillNeeded <= limit && t.table == nil:
		t.table = blocktable.NewBuilder(l.LogEndOffset, blocktable.DropOldest)
	}
}

// Frame implements walk.Counter.
func (t *tally) Frame(f *segment.Frame) bool {
	t.log.Bytes += f.Len
	if f.Kind == segment.Batch || f.Kind == segment.Legacy || f.Kind == segment.Embedded {
		t.log.BytesVerified += f.Len
	}
	t.unreported += f.Len
	return t.unreported < walk.ProgressBytes || t.Progress()
}

// Block implements walk.Counter.
func (t *tally) Block(b *block.Block, prevEnd int64, prevEpoch int32) {
	l := t.log
	if b.Summary {
		t.skipped(b)
		return
	}
	l.Fingerprint.add(b, prevEnd, prevEpoch)
	t.checkOrder(b)
	l.Batches++
	l.LogEndOffset = max(l.LogEndOffset, b.Next())
	if b.Flaws&(block.BadCRC|block.Unreadable) == 0 && !b.Legacy && !b.Control() {
		l.Records += int64(b.Records)
	}
	if b.Whole() {
		t.addIntact(b)
		l.noteProducer(b.ProducerID)
	}
	t.runs.see(b)
	if t.lastSegment < 0 {
		l.first = *b
	}
	if t.table != nil {
		t.table.Add(b)
	}
	t.lastSegment = b.Segment
}

// skipped counts a range that a quick read leaves out. The block table starts again after it.
func (t *tally) skipped(b *block.Block) {
	l := t.log
	t.checkOrder(b)
	t.addIntact(b)
	t.runs.see(b)
	l.Bytes += b.Length
	t.skippedBytes += b.Length
	l.LogEndOffset, t.lastSegment = max(l.LogEndOffset, b.Next()), b.Segment
	if t.totalSize > 0 {
		t.table = blocktable.NewBuilder(l.LogEndOffset, blocktable.DropOldest)
	}
}

// checkOrder compares the offsets of a block with the blocks before it and with the names of the segments.
func (t *tally) checkOrder(b *block.Block) {
	l, end := t.log, t.log.LogEndOffset
	reportTooLow := func(kind anomaly.Kind, lowest int64) {
		l.Anomalies.Add(anomaly.Anomaly{Kind: kind, Segment: b.Segment, Position: b.Position, Length: b.Length, From: b.Base, To: b.Next(), Epoch: b.Epoch,
			Want: fmt.Sprintf("offset %d or above", lowest), Got: fmt.Sprint(b.Base)})
	}
	switch {
	case t.lastSegment < 0:
	case b.Base < end:
		l.Ascending, l.stepBack = false, max(l.stepBack, uint64(end-b.Base))
		reportTooLow(anomaly.Backwards, end)
	case b.Base > end:
		t.notDense()
		kind := anomaly.Gap
		if b.Position == 0 {
			kind = anomaly.SegmentGap
		}
		l.Anomalies.Add(anomaly.Anomaly{Kind: kind, Segment: b.Segment, Position: b.Position, From: end, To: b.Base, Epoch: b.Epoch})
	}
	if base := l.Segments[b.Segment].BaseOffset; b.Base < base {
		reportTooLow(anomaly.BelowSegment, base)
	}
	// A base offset that is too high need not make the log go backwards, if it is near the end of a segment.
	unconfirmed := b.Base > end || b.Flaws&block.Unreadable != 0
	reachesNextSegment := b.Segment+1 < len(l.Segments) && b.Last >= l.Segments[b.Segment+1].BaseOffset
	if unconfirmed && (reachesNextSegment || t.corrector.OverflowsIndex(b)) {
		l.mayBeAstray = true
	}
	// Nor need one that is too low, if it was corrected, or if no intact batch precedes it.
	mayBeTooLow := b.WrittenBase < b.Base || b.WrittenBase == 0
	if mayBeTooLow && b.Position > 0 && b.Flaws&(block.BadCRC|block.Unreadable) == 0 {
		l.mayBeAstray = true
	}
}

// addIntact records the facts that may be taken only from an intact block.
func (t *tally) addIntact(b *block.Block) {
	l := t.log
	l.HasLegacy = l.HasLegacy || b.Legacy
	l.Lineage = l.Lineage.Add(b.Epoch, b.Base, b.Next())
	if _, seen := l.EpochStarted[b.Epoch]; !seen {
		l.EpochStarted[b.Epoch] = b.MaxTimestamp
	}
	l.MaxTimestamp = max(l.MaxTimestamp, b.MaxTimestamp)
	l.segmentTimes[b.Segment] = max(l.segmentTimes[b.Segment], b.MaxTimestamp)
	if b.Records >= 0 && int64(b.Records) < b.Last-b.Base+1 && !b.Control() {
		l.Sparse = true
		l.ThinnedBelow = b.Next()
		t.notDense()
	}
}

func (l *Log) noteProducer(id int64) {
	if id >= l.NextProducerID && id < batch.AdoptedProducerIDs {
		l.NextProducerID = id + 1
	}
}

func (t *tally) notDense() { t.log.dense, t.corrector.Dense = false, false }

// Batches implements walk.Counter. It has the same effect as calling Frame and Block for each batch.
func (t *tally) Batches(seg int, list []segment.SoundBatch) {
	l, f := t.log, &t.log.Fingerprint
	window := lists.LastOrNil(f.windows)
	var next, recordCount, bytes int64
	maxTime := int64(-1)
	for i := range list {
		h, position := &list[i].Header, list[i].Pos
		size := h.Size()
		next = h.BaseOffset + int64(h.LastOffsetDelta) + 1
		if h.BaseOffset>>(f.shift&63) != window.key {
			window = f.window(h.BaseOffset, Window{segment: seg, position: position, prevNext: h.BaseOffset, prevEpoch: h.PartitionLeaderEpoch})
		}
		window.Sum += digest(h.BaseOffset, next-1, h.PartitionLeaderEpoch, h.CRC, size)
		window.Count++
		window.maxTime = max(window.maxTime, h.MaxTimestamp)
		maxTime = max(maxTime, h.MaxTimestamp)
		bytes += size
		l.noteProducer(h.ProducerID)
		if !h.Attributes.Control() {
			recordCount += int64(h.RecordCount)
			if h.RecordCount <= h.LastOffsetDelta && h.RecordCount >= 0 {
				l.Sparse = true
				l.ThinnedBelow = next
				t.notDense()
			}
		}
		if b := &t.scratch; t.table != nil {
			block.FromHeader(b, h)
			b.Segment, b.Position, b.Length = seg, position, size
			t.table.Add(b)
		}
	}
	l.Batches += int64(len(list))
	l.Records += recordCount
	l.Bytes += bytes
	l.BytesVerified += bytes
	l.LogEndOffset, lists.LastOrNil(l.Lineage).To = next, next
	l.MaxTimestamp = max(l.MaxTimestamp, maxTime)
	l.segmentTimes[seg] = max(l.segmentTimes[seg], maxTime)
	t.runs.grow(int64(len(list)), next)
	t.unreported += bytes
	t.lastSegment = seg
}
