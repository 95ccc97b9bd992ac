package prestart

import (
	"context"
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/format/bundle"
	"kafsck/format/internaltopic"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/keptend"
)

// olderBatches is how many batches in a row must be too old to end a class, since one producer's clock may be wrong.
const olderBatches = 8

// logEnd is the end of one log, which grows backwards while it is kept. A step works on a copy, so that one which
// returns too late changes nothing.
type logEnd struct {
	bundle.LogEnd
	exposure
	dir    *logdir.Partition
	source keptend.Segments
	out    *output
	// atRisk is the result of mayTruncate. isEvidence is set for a coordinator's log if any log is at risk.
	atRisk, isEvidence bool
	// isTruncated is set if the start is known to truncate it at truncatedFrom.
	isTruncated   bool
	truncatedFrom int64
	// earlier are the ends in earlier files on which this start can rely, if the log is unchanged.
	earlier []earlierEnd
	// writtenMs is the time of the last write by the broker's clock, and newestMs by the producers'.
	writtenMs, newestMs int64
	// hasFileTimes is set if the metadata confirm the times of the files, which a copy of the directory may have lost.
	hasFileTimes bool

	// stage is the next thing to do; see stagesPerPass.
	stage int
	// from is where the kept bytes begin, and reachedMs when they were written.
	from      keptend.Place
	reachedMs int64
	// target is the oldest batch of the current pass. It is nil once that is kept.
	target *keptend.Batch
	// targetMs is when that batch was written, or never.
	targetMs int64
	// shorter is what an earlier file has of this very end.
	shorter *bundle.LogEnd

	begun, ended, unchanged bool
	// isLate is set if the time limit has ended it.
	isLate bool
}

// newLogEnd takes the time at which the node's metadata end, or 0.
func newLogEnd(p *logdir.Partition, e exposure, metadataMs int64) *logEnd {
	l := &logEnd{dir: p, exposure: e, source: keptend.SegmentsOf(p), targetMs: never}
	l.Partition = p.Name()
	if p.HasTopicID {
		l.TopicID = p.TopicID.String()
	}
	if watermark := p.HighWatermark(); watermark.IsListed() {
		l.HighWatermark = new(watermark.Proved)
		l.CheckpointUs = watermark.File.ModTime.UnixMicro()
	}
	if epochs := keptend.EpochsOf(p); len(epochs) > 0 {
		l.LatestEpoch = new(epochs.Latest())
		l.LatestFrom = new(epochs[len(epochs)-1].StartOffset)
		if len(l.source) > 0 && epochs[0].StartOffset > l.source[0].BaseOffset {
			l.Start = &bundle.LogStart{Epoch: epochs[0].Epoch, Offset: epochs[0].StartOffset, Line: p.LogStartLine().Proved}
		}
	}
	for _, s := range lists.Filter(l.source, func(s *logdir.Segment) bool { return s.Log.Size > 0 }) {
		l.writtenMs = s.Log.ModTime.UnixMilli()
	}
	l.hasFileTimes = l.writtenMs <= metadataMs+l.recentMs()
	if !l.hasFileTimes && metadataMs > 0 {
		l.writtenMs = metadataMs
	}
	l.reachedMs = l.writtenMs
	return l
}

// newSetAside returns an end with all of some segments that a truncation has renamed.
func newSetAside(p *logdir.Partition, segments keptend.Segments, timing clusterstate.Timing) *logEnd {
	l := &logEnd{dir: p, source: segments, targetMs: never, atRisk: true, isTruncated: true, truncatedFrom: segments[0].BaseOffset}
	l.exposure = exposure{aloneMs: never, outOfSyncMs: never, timing: timing}
	l.LogEnd = bundle.LogEnd{Partition: p.Name(), SetAside: true, Fork: new(l.truncatedFrom)}
	if p.HasTopicID {
		l.TopicID = p.TopicID.String()
	}
	l.writtenMs = lists.Last(segments).Log.ModTime.UnixMilli()
	l.reachedMs = l.writtenMs
	return l
}

// fallBackOnRecoveryPoint replaces a high watermark that is missing. A clean stop leaves the recovery point at the log end.
func (l *logEnd) fallBackOnRecoveryPoint() {
	if point := l.dir.RecoveryPoint(); point.IsListed() && l.HighWatermark == nil {
		l.HighWatermark = new(point.Proved)
		l.CheckpointUs = point.File.ModTime.UnixMicro()
		l.Unproved = true
	}
}

// mayBeShort reports whether only the last batch can show that the log reaches its high watermark.
func (l *logEnd) mayBeShort() bool {
	return len(l.source) > 0 && l.HighWatermark != nil && *l.HighWatermark > lists.Last(l.source).BaseOffset
}

// hadRecords also holds for a log that a power cut has emptied, if its high watermark shows that.
func (l *logEnd) hadRecords() bool {
	if slices.ContainsFunc(l.source, func(s *logdir.Segment) bool { return s.Log.Size > 0 }) {
		return true
	}
	return len(l.source) > 0 && l.HighWatermark != nil && *l.HighWatermark > l.source[0].BaseOffset
}

// isWanted reports whether a log is kept for its own sake.
func (l *logEnd) isWanted() bool { return l.atRisk || l.LastMinute }

func (l *logEnd) isCoordinator() bool { return isOfCoordinator(l.dir.Topic) }

func isOfCoordinator(topic string) bool {
	return topic == internaltopic.TransactionState.String() || topic == internaltopic.ConsumerOffsets.String()
}

// timeOf estimates when a batch was written, by the broker's clock.
func (l *logEnd) timeOf(b *keptend.Batch) int64 { return l.writtenMs - max(l.newestMs-b.TimeMs, 0) }

// missing returns the bytes of the current pass that are not kept yet.
func (l *logEnd) missing() int64 {
	if l.target == nil {
		return 0
	}
	return l.source.Between(l.target.Place, l.from)
}

// begin finds the last intact batch. Kafka truncates the bytes after it, and they hold no record.
func (l *logEnd) begin(ctx context.Context) error {
	last, newestMs, err := l.source.Last(ctx)
	if err != nil {
		l.ended = true
		return err
	}
	l.begun = true
	l.Last = bundle.LastBatch{End: l.source[0].BaseOffset, Epoch: -1}
	if last != nil {
		l.Last = last.LastBatch
		l.LastBytes = last.Size
		l.from = last.After()
		l.newestMs = newestMs
	}
	for _, e := range l.earlier {
		// A log ends with the same batch again if a second power cut took all that was written after the first.
		provesMore := l.EndsBelowWatermark() && (e.HighWatermark == nil || *e.HighWatermark < *l.HighWatermark)
		if e.Last != l.Last || provesMore {
			continue
		}
		l.unchanged = l.unchanged || !e.mayGrow
		if l.shorter == nil || e.Bytes() > l.shorter.Bytes() {
			l.shorter = e.LogEnd
		}
	}
	l.ended = l.unchanged || last == nil
	return nil
}

// findTarget finds the oldest batch of a pass. sinceMs is the period that a coordinator's log is to cover, or never.
func (l *logEnd) findTarget(ctx context.Context, p pass, sinceMs int64) (err error) {
	if !l.begun {
		if err := l.begin(ctx); l.ended {
			return err
		}
	}
	if p.bytes > 0 {
		l.target, err = l.source.FirstWithin(ctx, l.from, p.bytes-l.Bytes())
		return err
	}
	wanted := l.since(sinceMs)
	if p.concerns(l) {
		wanted = either(wanted, p.batches(l))
	}
	if wanted == nil {
		return nil
	}
	l.target, err = l.source.Oldest(ctx, l.from, keptend.Search{Wants: wanted, Run: olderBatches, MaxBytes: l.out.ends.Room})
	if l.target != nil {
		l.targetMs = l.timeOf(l.target)
	}
	return err
}

// extend keeps about step bytes before those that the log has so far, or one batch if that is larger.
func (l *logEnd) extend(ctx context.Context, p pass, step int64) error {
	to := l.from
	for to.Position == 0 {
		to.Segment--
		to.Position = l.source.Size(to.Segment)
	}
	s := l.source[to.Segment]
	from := to
	var first *keptend.Batch
	for ; first == nil && from.Position > 0; step *= 2 {
		from.Position = max(to.Position-step, 0)
		if from.Segment == l.target.Segment && from.Position <= l.target.Position {
			first = l.target
			from = first.Place
			break
		}
		var err error
		if first, err = l.source.First(ctx, from, to.Position); err != nil {
			return err
		}
	}
	piece := bundle.EndSegment{Base: s.BaseOffset, ModifiedUs: s.Log.ModTime.UnixMicro()}
	if from.Position > 0 {
		from = first.Place
		piece.Base = first.Base
	}
	piece.Size = to.Position - from.Position
	at, err := l.out.add(ctx, bundle.NewLabel(l.out.ends, l.LogEnd, piece), s.Log, from.Position, piece.Size, p)
	if err != nil {
		return err
	}
	piece.Extents = []bundle.Extent{{At: at, Size: piece.Size}}
	l.Prepend(piece, len(l.Segments) > 0 && to == l.from)
	l.from = from
	if first != nil {
		l.reachedMs = l.timeOf(first)
	}
	if from == l.target.Place {
		l.target = nil
	}
	if len(s.Log.Unreadable()) > 0 {
		l.LeftOut = "some sectors could not be read"
	}
	return nil
}
