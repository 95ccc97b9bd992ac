package replica

import (
	"iter"
	"math"

	"kafsck/format/bundle"
	"kafsck/internal/spans"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// EstimatedBlocks is like Blocks, but yields Summary blocks where a bundle has no batch headers. Their offsets, leader
// epoch and segment are known. The other fields are estimates:
//
//	Records       -1 unless the cleaner may have emptied some of the offsets
//	MaxTimestamp  that of the next batch with a header, or -1 if that batch has another epoch
//	Position      the end of the previous block of the segment, if one was yielded
//	Length        from the average size of an offset
func (l *Log) EstimatedBlocks(from, to int64) iter.Seq2[block.Block, error] {
	if l.collected == nil {
		return l.Blocks(from, to)
	}
	return func(yield func(block.Block, error) bool) {
		var previous block.Block
		for b, err := range l.collectedBlocks(from, to, l.estimateStretch) {
			if !b.Summary {
				previous = b
			} else if previous.Segment == b.Segment {
				b.Position = previous.Position + previous.Length
			}
			if !yield(b, err) {
				return
			}
		}
	}
}

// estimateStretch is the summarizer of EstimatedBlocks.
func (l *Log) estimateStretch(index int, in Span, each func(*block.Block) bool) bool {
	s := &l.collected.stretches[index]
	if s.Flawed != 0 {
		return false
	}
	var gaps []Span
	for _, a := range l.Anomalies.Kept {
		if a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap {
			gaps = append(gaps, Span{a.From, a.To})
		}
	}
	present := spans.Without([]Span{{s.From, s.To}}, gaps)
	density := l.density(s, present)
	next := l.firstHeaderAfter(index)
	complete := func(b *block.Block) bool {
		if density < 1 {
			b.Records = int32(min(math.Round(density*float64(b.Next()-b.Base)), math.MaxInt32))
		}
		if next != nil && next.Epoch == b.Epoch {
			b.MaxTimestamp = next.MaxTimestamp
		}
		b.Length = l.EstimateBytes(b.Base, b.Next())
		return each(b)
	}
	for _, part := range spans.Clip(present, in.From, in.To) {
		for i := l.segmentOf(part.From) + 1; i < len(l.Segments) && l.Segments[i].BaseOffset < part.To; i++ {
			l.summaries(part.From, l.Segments[i].BaseOffset, complete)
			part.From = l.Segments[i].BaseOffset
		}
		l.summaries(part.From, part.To, complete)
	}
	return true
}

// density estimates which share of the present offsets of a stretch have a record.
func (l *Log) density(s *bundle.Stretch, present []Span) float64 {
	cleaner := l.Partition.Cleaner()
	mayBeCleaned := !cleaner.IsListed() || s.From < cleaner.Possible
	hasUnlistedGaps := l.Sparse || !l.listsAllGaps()
	if isUnread(s) || !mayBeCleaned || !hasUnlistedGaps {
		return 1
	}
	var offsets int64
	for _, part := range present {
		offsets += part.To - part.From
	}
	perBatch := max(float64(l.Records)/float64(max(l.Batches, 1)), 1)
	return float64(s.Count) * perBatch / float64(max(offsets, 1))
}

// firstHeaderAfter returns the first intact batch after a stretch whose header the bundle has, or nil.
func (l *Log) firstHeaderAfter(index int) *block.Block {
	for _, s := range l.collected.stretches[index+1:] {
		if s.Detail == bundle.Summary {
			continue
		}
		for b, err := range l.Blocks(s.From, s.To) {
			if err == nil && b.Whole() {
				return &b
			}
		}
	}
	return nil
}

// EstimateBytes estimates the size of the offsets [from, to) from the average size of the log's offsets.
func (l *Log) EstimateBytes(from, to int64) int64 {
	if len(l.Segments) == 0 {
		return 0
	}
	offsets := max(l.LogEndOffset-l.Segments[0].BaseOffset, 1)
	return int64(min(float64(to-from)/float64(offsets), 1) * float64(l.Bytes))
}
