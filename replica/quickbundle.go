package replica

import (
	"cmp"
	"context"
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
)

// A bundle stores each range that a quick read skipped as a stretch without batches. Each broker is
// collected on its own, so the replicas of a partition skip different ranges. In a quick read of
// directories, they all skip the same ones.

// A quick collection reads the end of each log: a fifth of Collector.Budget, but at least bundleTailProbes
// times the probe size. This is needed because one broker cannot know where the other replicas end.
const bundleTailProbes = 24

func isUnread(s *bundle.Stretch) bool { return s.Detail == bundle.Summary && s.Count == 0 }

// readQuick returns nil if the log must be read in full.
func (c *Collector) readQuick(ctx context.Context, src Source, opt Options) *Log {
	if !c.Quick || c.Redact != nil || c.RawBytes > math.MaxInt64/4 {
		return nil
	}
	// Compacted replicas are compared record by record. A skipped range would hide records that only this
	// replica still has, and the loss would be undercounted.
	if src.Partition.Cleaner().IsListed() {
		return nil
	}
	opt.TrustPreallocation = true
	probeBytes := cmp.Or(c.QuickProbeBytes, DefaultProbeBytes)
	tail := 2*c.RawBytes + max(c.Budget/5, bundleTailProbes*probeBytes)
	logs := ReadQuick(ctx, []Source{src}, opt, Quick{ProbeBytes: probeBytes, TailBytes: tail})
	if logs == nil {
		return nil
	}
	l := logs[0]
	if opt.Progress != nil {
		opt.Progress(l.Bytes)
	}
	// A transaction may have begun in a skipped range, unless its producer's previous marker was read.
	l.recentFrom = max(l.recentFrom, l.ReadToEndFrom())
	for _, t := range l.recent {
		if t.BeforeMs < 0 {
			l.recentFrom = max(l.recentFrom, t.Marker+1)
		}
	}
	l.recent = slices.DeleteFunc(l.recent, func(t transactions.Transaction) bool { return t.Marker < l.recentFrom })
	return l
}

// addReadRanges adds the blocks that a quick read has seen, and an empty stretch for each range that it skipped.
func (w *stretchWriter) addReadRanges() error {
	from := int64(math.MinInt64)
	for _, u := range w.log.Unread {
		if from < u.From {
			if err := w.addBlocks(from, u.From); err != nil {
				return err
			}
		}
		w.done = append(w.finish(), bundle.Stretch{From: w.end, To: u.To, MaxTimestampMs: -1, Detail: bundle.Summary})
		from, w.end = u.To, u.To
	}
	return w.addBlocks(from, math.MaxInt64)
}

func (l *Log) describeUnread() (list []bundle.Unread) {
	for _, u := range l.Unread {
		list = append(list, bundle.Unread{Segment: u.Segment, Position: u.Position, Length: u.Length, From: u.From, To: u.To, Epoch: u.Epoch})
	}
	return list
}

// takeUnread is the reverse of describeUnread.
func (l *Log) takeUnread(list []bundle.Unread) error {
	for _, u := range list {
		if u.Segment < 0 || u.Segment >= len(l.Segments) {
			return errInconsistent
		}
		file := l.Segments[u.Segment].Log
		insideFile := u.Position >= 0 && u.Length > 0 && u.Length <= file.Size-u.Position
		if !insideFile || u.From < l.ReadToEndFrom() || u.To <= u.From {
			return errInconsistent
		}
		l.Unread = append(l.Unread, logdir.UnreadRange{Segment: u.Segment, File: file.Name, Position: u.Position, Length: u.Length, From: u.From, To: u.To, Epoch: u.Epoch})
	}
	return nil
}

// supplementUnread fills in ranges that a quick collection skipped with the batches from a supplementary bundle.
// There is no checksum to verify those batches against, so it accepts only intact ones that have the expected
// leader epoch.
func (l *Log) supplementUnread(pages []*page) error {
	c := l.collected
	var stretches []bundle.Stretch
	var blocks [][]*page
	for i, s := range c.stretches {
		if isUnread(&s) {
			var filled *bundle.Stretch // the stretch that the previous batch was added to
			err := l.eachInPages(pages, s.From, s.To, func(b *block.Block) bool {
				if b.Flaws != 0 || b.Base < s.From || b.Next() > s.To || b.Last < b.Base || b.Epoch != l.Lineage.At(b.Base) {
					return true
				}
				if b.Base > s.From {
					stretches, blocks = append(stretches, bundle.Stretch{From: s.From, To: b.Base, MaxTimestampMs: -1}), append(blocks, nil)
					filled = nil
				}
				if filled == nil {
					stretches, blocks = append(stretches, bundle.Stretch{From: b.Base, MaxTimestampMs: -1, Detail: bundle.Batches}), append(blocks, pages)
					filled = lists.LastOrNil(stretches)
				}
				filled.Sum, filled.Count = filled.Sum+stretchOf(b).Sum, filled.Count+1
				filled.To, filled.MaxTimestampMs, s.From = b.Next(), max(filled.MaxTimestampMs, b.MaxTimestamp), b.Next()
				return true
			})
			if err != nil {
				return err
			}
			if s.From == s.To {
				continue
			}
		}
		stretches, blocks = append(stretches, s), append(blocks, c.blocks[i])
	}
	c.stretches, c.blocks = stretches, blocks
	return nil
}

// leaveOutUnread removes from a comparison the shared offsets that a quick collection skipped in either log.
// They count as equal, as in a quick read of directories, except where the leader epochs differ or where
// one log has damage or a gap.
func (c *comparison) leaveOutUnread(a, b *Log, shared Span) {
	var unread []Span
	for _, s := range slices.Concat(a.stretches(), b.stretches()) {
		if isUnread(&s) {
			unread = append(unread, Span{s.From, s.To})
		}
	}
	if unread = spans.Merge(unread); len(unread) == 0 {
		return
	}
	assumedEqual := slices.Clone(unread)
	for _, s := range c.uncompared {
		if spans.OverlapsSorted(unread, s.From, s.To) { // a checksum cannot be compared in part
			assumedEqual = append(assumedEqual, s)
		}
	}
	assumedEqual = spans.Clip(spans.Merge(assumedEqual), shared.From, shared.To)
	otherEpochs := spans.Clip(a.OtherEpochs(b), shared.From, shared.To)
	suspect := slices.Clone(otherEpochs)
	for _, x := range slices.Concat(a.Anomalies.Kept, b.Anomalies.Kept) {
		leftByCleaner := IsGap(x) && a.comparesByRecord(x.To-1)
		if x.File == nil && x.From >= 0 && x.From < x.To && !leftByCleaner {
			suspect = append(suspect, Span{x.From, x.To})
			if x.Kind == anomaly.Gap || x.Kind == anomaly.SegmentGap { // a gap has the same checksum as a range that was not read
				c.differing = append(c.differing, spans.Clip(unread, max(x.From, shared.From), x.To)...)
			}
		}
	}
	assumedEqual = spans.Without(assumedEqual, suspect)
	c.differing = spans.Without(spans.Merge(slices.Concat(c.differing, spans.Intersect(otherEpochs, unread))), assumedEqual)
	c.uncompared = spans.Without(spans.Merge(c.uncompared), assumedEqual)
}
