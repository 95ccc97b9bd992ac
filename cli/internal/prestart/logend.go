package prestart

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"kafsck/internal/base/lists"
	"kafsck/internal/files/bundle"
	"kafsck/internal/files/rofs"
	"kafsck/internaltopic"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// recentTime covers what another replica may lack although it is in the ISR: its lag, and its unflushed writes.
	recentTime = 2 * time.Minute
	// minBytes are kept of each log, because producers choose the timestamps.
	minBytes = 1 << 20
	// maxStep limits what is copied in vain if the time runs out during a step.
	maxStep = 16 << 20
)

// logEnd is the end of one log, which grows backwards while it is copied.
type logEnd struct {
	bundle.LogEnd
	dir         *logdir.Partition
	outOfSyncMs int64 // see outOfSyncSince
	progress
	// ended is set once nothing more can be copied, and unchanged if an earlier file has this end.
	ended, unchanged bool
}

// progress is how far a log has been copied.
type progress struct {
	// rest are the segments that are not copied completely. The last one is copied from position on.
	rest     []*logdir.Segment
	position int64
	bytes    int64
	// tried is the size of the last step, if no batch began within it.
	tried int64
	// first is the oldest batch that was copied, and sinceMs is the time that it should precede. That is 0 until the
	// last batch has been found.
	first   batchInfo
	sinceMs int64
}

type batchInfo struct {
	bundle.LastBatch
	from, to     int64 // positions
	base, timeMs int64
}

func newLogEnd(p *logdir.Partition, outOfSyncMs int64) *logEnd {
	l := &logEnd{dir: p, outOfSyncMs: outOfSyncMs}
	l.Partition = p.Name()
	l.rest = lists.Filter(p.Segments, (*logdir.Segment).HasCurrentLog)
	if p.HasTopicID {
		l.TopicID = p.TopicID.String()
	}
	if offset, ok := p.LogDir.HighWatermarks.Line(p); ok {
		l.HighWatermark = &offset
		l.CheckpointUs = p.LogDir.HighWatermarks.File.ModTime.UnixMicro()
	}
	return l
}

func (l *logEnd) isInternal() bool {
	return l.dir.Topic == internaltopic.TransactionState.String() || l.dir.Topic == internaltopic.ConsumerOffsets.String()
}

// hasRecent reports whether the copy has all that another replica is known to be able to lack.
func (l *logEnd) hasRecent() bool {
	belowWatermark := l.HighWatermark == nil || l.first.base <= *l.HighWatermark
	return l.bytes > 0 && l.first.timeMs < l.sinceMs && belowWatermark
}

// hasAll also allows for wrong timestamps, and for another replica that may lack anything.
func (l *logEnd) hasAll() bool {
	return l.hasRecent() && l.bytes >= minBytes && l.outOfSyncMs != notKnownMs
}

// extend copies the batches before those that a log has so far.
func (x *copier) extend(ctx context.Context, l *logEnd, share int64) error {
	if l.sinceMs == 0 {
		if err := x.begin(ctx, l); err != nil {
			return err
		}
	}
	x.mu.Lock()
	p := l.progress
	ended := l.ended
	x.mu.Unlock()
	// A batch that is larger than the share needs a larger step, or nothing would be kept of its log.
	step := max(min(p.bytes/2+firstStep, share, maxStep), 2*p.tried)
	for step > 0 && !ended {
		s := lists.Last(p.rest)
		from := max(p.position-step, 0)
		step -= p.position - from
		part, err := x.copyFrom(ctx, s, from, &p)
		if err != nil {
			return err
		}
		if p.position == 0 {
			p.rest = p.rest[:len(p.rest)-1]
			if len(p.rest) > 0 {
				p.position = max(lists.Last(p.rest).Log.Size, 0)
			}
		}
		ended = len(p.rest) == 0
		isWanted := x.update(l, func() {
			l.prepend(part)
			l.progress = p
			l.ended = ended
			if len(s.Log.Unreadable()) > 0 {
				l.LeftOut = "some sectors could not be read"
			}
		})
		ended = ended || !isWanted
	}
	return nil
}

// begin finds the last intact batch. Kafka truncates the bytes after it, and they hold no record.
func (x *copier) begin(ctx context.Context, l *logEnd) error {
	p := l.progress
	var last *batchInfo
	for last == nil && len(p.rest) > 0 {
		var err error
		if last, err = lastBatch(ctx, lists.Last(p.rest)); err != nil {
			return err
		}
		if last == nil {
			p.rest = p.rest[:len(p.rest)-1]
		}
	}
	if last == nil {
		x.update(l, func() { l.ended = true })
		return nil
	}
	// Each of these clocks may be wrong, so the earliest time counts.
	writtenMs := lists.Last(p.rest).Log.ModTime.UnixMilli()
	p.sinceMs = min(last.timeMs, writtenMs)
	if l.outOfSyncMs != notKnownMs && l.outOfSyncMs < writtenMs {
		p.sinceMs = min(l.outOfSyncMs, last.timeMs-(writtenMs-l.outOfSyncMs))
	}
	p.sinceMs = max(p.sinceMs-recentTime.Milliseconds(), 1) // a batch without a time counts as old
	p.position = last.to
	x.update(l, func() {
		l.progress = p
		l.Last = last.LastBatch
		l.unchanged = x.known[logVersion{l.Partition, l.TopicID, l.Last}]
		l.ended = l.unchanged
	})
	return nil
}

var pieces = sync.Pool{New: func() any { return new([pieceBytes]byte) }}

// copyFrom copies a segment from the first batch at or after a position, up to what is copied already.
func (x *copier) copyFrom(ctx context.Context, s *logdir.Segment, from int64, p *progress) (part bundle.EndSegment, err error) {
	file, err := s.Log.Open()
	if err != nil {
		return part, err
	}
	defer file.Close()
	var first *batchInfo
	err = eachBatch(ctx, s, file, from, p.position, func(b batchInfo) bool {
		first = &b
		return false
	})
	part = bundle.EndSegment{Base: s.BaseOffset, ModifiedUs: s.Log.ModTime.UnixMicro()}
	switch {
	case err != nil:
		return part, err
	case from > 0 && first == nil:
		p.tried = p.position - from
		return part, nil
	case from > 0:
		from = first.from
		part.Base = first.base
	}
	part.Size = p.position - from
	if err := x.reserve(part.Size); err != nil {
		return part, err
	}
	buffer := pieces.Get().(*[pieceBytes]byte)
	defer pieces.Put(buffer)
	for at := from; at < p.position; at += pieceBytes {
		data := buffer[:min(pieceBytes, p.position-at)]
		if n, err := file.ReadAt(data, at); n < len(data) {
			return part, err
		}
		if ctx.Err() != nil {
			return part, errTimeout
		}
		ref, err := x.add(data)
		if err != nil {
			return part, err
		}
		part.Pieces = append(part.Pieces, ref)
	}
	p.position = from
	p.bytes += part.Size
	p.tried = 0
	if first != nil {
		p.first = *first
	}
	return part, nil
}

// prepend adds the part of a segment that precedes what the log has. Call it before the progress includes that part.
func (l *logEnd) prepend(part bundle.EndSegment) {
	if part.Size == 0 {
		return
	}
	if len(l.Segments) > 0 && l.position < lists.Last(l.rest).Log.Size {
		later := l.Segments[0]
		part.Size += later.Size
		part.Pieces = append(part.Pieces, later.Pieces...)
		l.Segments = l.Segments[1:]
	}
	l.Segments = slices.Insert(l.Segments, 0, part)
}

// lastBatch returns the last intact batch of a segment, or nil. It uses no index, since a crash leaves those unreliable.
func lastBatch(ctx context.Context, s *logdir.Segment) (last *batchInfo, err error) {
	file, err := s.Log.Open()
	if err != nil {
		return nil, err
	}
	defer file.Close()
	from := int64(math.MaxInt64)
	for window := int64(32 << 10); last == nil && err == nil && from > 0; window *= 4 {
		from = max(s.Log.Size-window, 0)
		err = eachBatch(ctx, s, file, from, s.Log.Size, func(b batchInfo) bool {
			last = &b
			return true
		})
	}
	return last, err
}

// eachBatch passes the intact batches between two positions to use, until that returns false.
func eachBatch(ctx context.Context, s *logdir.Segment, file rofs.File, from, to int64, use func(batchInfo) bool) error {
	for f, err := range segment.Walk(file, to, segment.ScanOptions{From: from, NextOffset: s.BaseOffset, FirstRead: 32 << 10, Reuse: true}) {
		if ctx.Err() != nil {
			return errTimeout
		}
		if err != nil {
			return err
		}
		if f.Damage != nil {
			continue
		}
		b := batchInfo{from: f.Pos, to: f.End()}
		switch f.Kind {
		case segment.Batch:
			h := &f.Batch.Header
			b.LastBatch = bundle.LastBatch{End: h.NextOffset(), Epoch: h.PartitionLeaderEpoch, CRC: h.CRC}
			b.base = h.BaseOffset
			b.timeMs = h.MaxTimestamp
		case segment.Legacy:
			b.LastBatch = bundle.LastBatch{End: f.Legacy.Offset + 1, Epoch: -1, CRC: f.Legacy.CRC}
			b.base = s.BaseOffset // a compressed message shows only its last offset
			b.timeMs = f.Legacy.Timestamp
		default:
			continue
		}
		if !use(b) {
			break
		}
	}
	return nil
}
