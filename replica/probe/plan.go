// Package probe chooses which parts of a partition's logs a quick read may skip.
//
// It first collects landmarks: the offsets at which any log starts or ends, changes its leader epoch, or
// has a checkpoint. A few batches around each landmark are always read, and so is everything after the end
// of the shortest live replica. The range between two landmarks is skipped only if probes of batch headers
// confirm all of this in every log that has it:
//
//   - The index entries that were used match the headers that they point at.
//   - The headers have the leader epoch that leader-epoch-checkpoint gives for the range.
//   - Each segment has its index files, and ends where the next one begins. For a flushed segment it is enough
//     that another replica has one with the same offsets and size, of which this was confirmed.
//   - The replicas have the same batches at both ends and at a few offsets in between.
//   - The range has the same size in bytes in every replica.
//
// Where replicas disagree, the range is halved until the difference is isolated. Where another check fails,
// the range is read.
//
// The cleaner compacts each replica on its own schedule, so below the cleaner checkpoint replicas differ
// legitimately. That part is read unless [Options.SkipCleaned] is set. If it is set, only the first three
// checks apply there, and the replicas must agree on the leader epoch.
package probe

import (
	"context"
	"slices"

	"kafsck/batch"
	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/segment"
)

const (
	// minLogProbes and minSkipProbes are the smallest log that is probed and the smallest range that is
	// skipped, as multiples of Options.ProbeBytes. Reading less than that costs no more than probing it.
	minLogProbes, minSkipProbes = 128, 16
	// minCleanedProbes is the size of the smallest compacted part of a log that is skipped, as a
	// multiple of Options.ProbeBytes. A smaller part is cheap enough to read and compare.
	minCleanedProbes = 1 << 13
	// innerSamples is how many offsets inside a range are compared between replicas.
	innerSamples = 3
	// maxSplits limits how often the range between two landmarks is halved.
	maxSplits = 64
)

// Log describes one copy of the partition.
type Log struct {
	Segments []*logdir.Segment
	Live     bool // a replica, as opposed to files that were set aside
	// Epochs are the entries of leader-epoch-checkpoint. They are ignored unless NeedsEpochs is true,
	// because segments that were set aside have no such file.
	Epochs      epoch.Cache
	NeedsEpochs bool
	LogStart    int64   // from log-start-offset-checkpoint; leader-epoch-checkpoint has no entries below it
	Flushed     int64   // the recovery point, or 0
	Checkpoints []int64 // other offsets around which to read, such as the high watermark
}

// Options say how much is read.
type Options struct {
	ProbeBytes int64 // about how much to read on each side of a landmark; at least 1
	TailBytes  int64 // about how much more to read before the end of the shortest live replica
	CleanedTo  int64 // the highest cleaner checkpoint of any replica, or 0
	// SkipCleaned allows skipping below CleanedTo, if that part of the log is large.
	SkipCleaned bool
}

// probedLog is a Log with what the planner has learned about it.
type probedLog struct {
	*Log
	*Finder
	start, end int64   // offsets
	before     []int64 // total size of the segments before each segment
	skip       []logdir.UnreadRange
}

type planner struct {
	Options
	ctx            context.Context
	logs           []*probedLog
	bytesPerOffset float64
	splits         int // left for the current range
}

// Plan returns, for each log, the ranges to skip, in file order. It returns nil if nothing can be skipped.
func Plan(ctx context.Context, logs []*Log, opt Options) [][]logdir.UnreadRange {
	p := &planner{Options: opt, ctx: ctx}
	var largest *probedLog
	for _, l := range logs {
		x := &probedLog{Log: l, Finder: NewFinder(l.Segments), before: []int64{0}}
		x.Finder.Flushed = l.Flushed
		defer x.Close()
		for i, s := range l.Segments {
			x.before = append(x.before, x.before[i]+s.Log.Size)
		}
		if p.logs = append(p.logs, x); largest == nil || x.size() > largest.size() {
			largest = x
		}
	}
	if largest == nil || largest.size()/minLogProbes < opt.ProbeBytes {
		return nil
	}
	for _, l := range p.logs {
		if len(l.Segments) > 0 {
			l.start, l.end = l.Segments[0].BaseOffset, l.endOffset()
		}
	}
	p.bytesPerOffset = float64(largest.size()) / float64(max(largest.end-largest.start, 1))
	marks, margin := p.landmarks(), p.offsetsIn(opt.ProbeBytes)
	skipCleaned := opt.SkipCleaned && largest.before[largest.segmentOf(opt.CleanedTo)]/minCleanedProbes >= opt.ProbeBytes
	for i := 1; i < len(marks); i++ {
		from, to := marks[i-1]+margin, marks[i]-1-margin
		if marks[i] > opt.CleanedTo {
			p.splits = maxSplits
			p.skipEqual(from, to)
		} else if skipCleaned && !p.skipCleaned(marks[i-1], from, to) {
			return nil
		}
	}
	if !slices.ContainsFunc(p.logs, func(l *probedLog) bool { return len(l.skip) > 0 }) {
		return nil
	}
	out := make([][]logdir.UnreadRange, len(logs))
	for i, l := range p.logs {
		out[i] = l.skip
	}
	return out
}

func (l *probedLog) size() int64 { return l.before[len(l.Segments)] }

// offsetsIn estimates how many offsets fit in a number of bytes.
func (p *planner) offsetsIn(bytes int64) int64 {
	return int64(min(float64(bytes)/p.bytesPerOffset, 1<<53))
}

// landmarks returns the offsets around which every log is read, in ascending order. Everything after the
// last one is read too.
func (p *planner) landmarks() []int64 {
	marks, limit := []int64{p.CleanedTo}, int64(0)
	for _, l := range p.logs {
		marks = append(append(marks, l.start, l.end, l.LogStart), l.Checkpoints...)
		for _, e := range l.Epochs {
			marks = append(marks, e.StartOffset)
		}
		limit = max(limit, l.end)
	}
	for _, l := range p.logs {
		if l.Live {
			limit = min(limit, l.end)
		}
	}
	limit -= p.offsetsIn(p.TailBytes)
	marks = append(slices.DeleteFunc(marks, func(m int64) bool { return m < 0 || m > limit }), limit)
	slices.Sort(marks)
	return slices.Compact(marks)
}

// holders returns the logs that have both offsets, or nil if the range is too small to be worth skipping.
func (p *planner) holders(from, to int64) (list []*probedLog) {
	if from < 0 || to <= from || float64(to-from)*p.bytesPerOffset/minSkipProbes < float64(p.ProbeBytes) || p.ctx.Err() != nil {
		return nil
	}
	for _, l := range p.logs {
		if l.start <= from && to < l.end {
			list = append(list, l)
		}
	}
	return list
}

// skipEqual skips the batches between the offsets from and to in all logs, as far as they agree there.
func (p *planner) skipEqual(from, to int64) {
	holders := p.holders(from, to)
	samples := make([]sample, len(holders))
	equal := true
	for i, l := range holders {
		var ok bool
		if samples[i], ok = l.sample(from, to, len(holders) > 1); !ok {
			return
		}
		if samples[i].first.Header != samples[0].first.Header && samples[i].last.Header != samples[0].last.Header {
			return // both ends differ, so the logs most likely differ throughout
		}
		equal = equal && samples[i].equal(&samples[0])
	}
	if !equal {
		if p.splits--; p.splits >= 0 {
			middle := from + (to-from)/2
			p.skipEqual(from, middle)
			p.skipEqual(middle, to)
		}
		return
	}
	ranges := make([][]logdir.UnreadRange, len(holders))
	for i, l := range holders {
		var ok bool
		if ranges[i], ok = l.between(&samples[i].first, &samples[i].last, false, holders[:i]); !ok {
			return
		}
	}
	for i, l := range holders {
		l.skip = append(l.skip, ranges[i]...)
	}
}

// skipCleaned skips the batches between the offsets from and to in each compacted log separately. It returns
// false if the logs disagree about the leader epoch at the landmark before them. They have then diverged,
// and only a comparison of all records shows what is lost.
func (p *planner) skipCleaned(landmark, from, to int64) bool {
	agreed := int32(-1)
	for _, l := range p.logs {
		if e := l.Epochs.EpochFor(landmark); l.NeedsEpochs && max(l.start, l.LogStart) <= landmark && landmark < l.end {
			if e < 0 || agreed >= 0 && e != agreed {
				return false
			}
			agreed = e
		}
	}
	for _, l := range p.holders(from, to) {
		first, foundFirst := l.AtOrAfter(from)
		last, foundLast := l.AtOrBefore(to)
		if foundFirst && foundLast {
			ranges, _ := l.between(&first, &last, true, nil)
			l.skip = append(l.skip, ranges...)
		}
	}
	return true
}

// sample holds the batches that the probes found in one range of one log.
type sample struct {
	first, last Batch // they are read; the batches between them may be skipped
	inner       [innerSamples]batch.Header
	bytes       int64
}

func (s *sample) equal(o *sample) bool {
	return s.first.Header == o.first.Header && s.last.Header == o.last.Header && s.inner == o.inner && s.bytes == o.bytes
}

// sample probes the batches at two offsets and, if withInner is true, at a few offsets between them. It returns
// false if one of these offsets is missing.
func (l *probedLog) sample(from, to int64, withInner bool) (s sample, ok bool) {
	ok = true
	at := func(offset int64) Batch {
		b, found := l.AtOrAfter(offset)
		ok = ok && found && b.BaseOffset <= offset
		return b
	}
	s.first = at(from)
	for i := 0; i < innerSamples && withInner && ok; i++ {
		s.inner[i] = at(from + (to-from)/(innerSamples+1)*int64(i+1)).Header
	}
	s.last = at(to)
	s.bytes = l.before[s.last.Segment] + s.last.Position - l.before[s.first.Segment] - s.first.Position
	return s, ok
}

// between returns the bytes between two batches as one range for each segment. It returns false if the leader
// epochs, the files or the ends of the segments suggest that something there needs to be read. It has
// already succeeded for the same batches in the logs of confirmed.
func (l *probedLog) between(first, last *Batch, gapsAllowed bool, confirmed []*probedLog) (ranges []logdir.UnreadRange, ok bool) {
	leaderEpoch := first.PartitionLeaderEpoch
	inEpochFile := l.Epochs.EpochFor(first.BaseOffset) == leaderEpoch && l.Epochs.EpochFor(last.LastOffset()) == leaderEpoch
	epochConfirmed := inEpochFile || !l.NeedsEpochs || last.LastOffset() < l.LogStart
	if leaderEpoch < 0 || last.PartitionLeaderEpoch != leaderEpoch || !epochConfirmed {
		return nil, false
	}
	for seg := first.Segment; seg <= last.Segment; seg++ {
		s := l.Segments[seg]
		if !hasIndexes(s) {
			return nil, false
		}
		u := logdir.UnreadRange{Segment: seg, File: s.Log.Name, From: s.BaseOffset, Epoch: leaderEpoch}
		if seg == first.Segment {
			u.Position, u.From = first.End(), first.Next()
		}
		if seg == last.Segment {
			u.Length, u.To = last.Position-u.Position, last.BaseOffset
		} else {
			u.Length, u.To = s.Log.Size-u.Position, l.Segments[seg+1].BaseOffset
			if !l.hasTwin(seg, confirmed) && !l.fillsItsRange(seg, leaderEpoch, gapsAllowed) {
				return nil, false
			}
		}
		switch {
		case u.Length > 0 && u.From < u.To:
			ranges = append(ranges, u)
		case u.Length > 0:
			return nil, false // the offsets are out of order
		}
	}
	return ranges, true
}

// hasTwin reports whether a sealed segment has the same offsets and size in one of some other logs. Replicas usually
// roll their segments at the same batches, and probing the ends of each is most of the work on a long log. An
// unflushed segment never counts, because a power cut can leave it at its full size and filled with zeros.
func (l *probedLog) hasTwin(seg int, others []*probedLog) bool {
	s, nextBase := l.Segments[seg], l.Segments[seg+1].BaseOffset
	return nextBase <= l.Log.Flushed && slices.ContainsFunc(others, func(o *probedLog) bool {
		i := o.segmentOf(s.BaseOffset)
		return i+1 < len(o.Segments) && o.Segments[i].BaseOffset == s.BaseOffset && o.Segments[i+1].BaseOffset == nextBase && o.Segments[i].Log.Size == s.Log.Size
	})
}

// fillsItsRange reports whether a sealed segment starts at its base offset, and ends with a batch of the given
// leader epoch where the next segment starts. This catches a missing or truncated segment.
func (l *probedLog) fillsItsRange(seg int, leaderEpoch int32, gapsAllowed bool) bool {
	s, nextBase := l.Segments[seg], l.Segments[seg+1].BaseOffset
	if s.Log.Size == 0 {
		return gapsAllowed
	}
	first, last, ok := l.ends(seg)
	noGap := first.BaseOffset == s.BaseOffset && last.Next() == nextBase
	return ok && last.PartitionLeaderEpoch == leaderEpoch && (noGap || gapsAllowed && last.Next() <= nextBase)
}

// hasIndexes reports whether a segment has both index files, with sizes that fit their entries.
func hasIndexes(s *logdir.Segment) bool {
	return s.Index != nil && s.Index.Size%segment.IndexEntrySize == 0 && s.TimeIndex != nil && s.TimeIndex.Size%segment.TimeEntrySize == 0
}
