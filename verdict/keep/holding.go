// Package keep decides which records a start, a truncation or a move could destroy: those that some replica is not shown to
// have, or to have deleted. It does not ask who will lead or what is lost, so that a wrong answer to either costs no record.
package keep

import (
	"iter"
	"maps"
	"math"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// Holding is a set of records of one partition. It maps each leader epoch to ascending ranges of offsets.
type Holding map[int32][]replica.Span

// AnyEpoch is the key of the offsets that a Holding has in every epoch.
const AnyEpoch = math.MinInt32

// Add adds the offsets [from, to) of an epoch.
func (h Holding) Add(epoch int32, from, to int64) {
	if from < to {
		h[epoch] = spans.Insert(h[epoch], replica.Span{From: from, To: to})
	}
}

// Remove removes some offsets from every epoch.
func (h Holding) Remove(offsets ...replica.Span) {
	offsets = spans.Merge(spans.Clip(offsets, math.MinInt64, math.MaxInt64))
	for epoch, list := range h {
		h[epoch] = spans.Without(list, offsets)
	}
}

// Lacks returns the parts of [from, to) that h has in none of the given epochs.
func (h Holding) Lacks(from, to int64, epochs ...int32) []replica.Span {
	for _, epoch := range epochs {
		if spans.ContainsSorted(h[epoch], from, to) {
			return nil // the usual case, which is asked for each epoch of each pair of copies
		}
	}
	have := spans.ClipSorted(h[AnyEpoch], from, to)
	for _, epoch := range epochs {
		have = append(have, spans.ClipSorted(h[epoch], from, to)...)
	}
	return spans.Gaps(spans.Merge(have), from, to)
}

// Without returns the records of h that other does not have.
func (h Holding) Without(other Holding) Holding {
	rest := Holding{}
	for epoch, list := range h {
		for _, s := range list {
			for _, gap := range other.Lacks(s.From, s.To, epoch) {
				rest.Add(epoch, gap.From, gap.To)
			}
		}
	}
	return rest
}

// Merge adds the records of other.
func (h Holding) Merge(other Holding) {
	for epoch, s := range other.All() {
		h.Add(epoch, s.From, s.To)
	}
}

// All yields the ranges, ordered by epoch and offset.
func (h Holding) All() iter.Seq2[int32, replica.Span] {
	return func(yield func(int32, replica.Span) bool) {
		for _, epoch := range slices.Sorted(maps.Keys(h)) {
			for _, s := range h[epoch] {
				if !yield(epoch, s) {
					return
				}
			}
		}
	}
}

// damage are the anomalies at which log recovery truncates a log.
var damage = []anomaly.Kind{anomaly.BadChecksum, check.UnknownMagic, anomaly.JunkBytes, anomaly.ZeroHole, anomaly.TornTail, anomaly.ZeroTail}

// Intact returns the records that a copy has in intact batches. In a compacted log, that includes the offsets that the
// cleaner has emptied.
func Intact(p *model.Partition, c *model.Copy) Holding {
	l := c.Log
	h := make(Holding, len(l.Lineage))
	for _, r := range l.Lineage {
		h.Add(r.Epoch, r.From, r.To)
	}
	compacted := p.Compacted() || l.Sparse
	cleaned := l.Partition.Cleaner().Proved // a higher one would let a copy stand for records that it has lost
	if compacted && len(l.Lineage) > 0 {
		// The cleaner can remove every batch of an epoch, but never those at the end of the log.
		end := max(l.Lineage[len(l.Lineage)-1].To, min(cleaned, l.LogEndOffset))
		written := spans.Merge(slices.Concat(slices.Collect(maps.Values(h))...))
		for _, e := range slices.Backward(l.CredibleLoaded()) {
			for _, hole := range spans.Gaps(spans.ClipSorted(written, e.StartOffset, end), e.StartOffset, end) {
				h.Add(e.Epoch, hole.From, hole.To)
			}
			end = min(end, e.StartOffset)
		}
	}
	lacking := Holding{}
	for _, a := range l.Anomalies.Kept {
		// A segment that lost its end in a crash leaves a gap too, but only where nothing was flushed or cleaned.
		mayBeCleaned := p.Compacted() || (l.Sparse && !l.IsUnexplainedGap(a))
		leftByCleaner := mayBeCleaned && (a.Kind == anomaly.Gap || a.From < max(cleaned, flushed(l)))
		gap := (a.Kind == anomaly.Gap || a.Kind == anomaly.SegmentGap) && !leftByCleaner
		lacksRecords := gap || slices.Contains(damage, a.Kind)
		if a.File == nil && a.From >= 0 && lacksRecords {
			lacking.Add(AnyEpoch, a.From, a.To)
		}
	}
	if len(lacking) == 0 {
		return h
	}
	return h.Without(lacking)
}

func flushed(l *replica.Log) int64 {
	if l.RecoveryPoint == nil {
		return 0
	}
	return *l.RecoveryPoint
}

// afterStart returns the records that a live replica is sure to have once its broker has loaded it. It includes the
// offsets that retention or a request has deleted, which no replica has to keep.
func afterStart(p *model.Partition, c *model.Copy) Holding {
	l := c.Log
	h := Intact(p, c)
	end := int64(math.MaxInt64)
	for _, a := range l.Anomalies.Kept {
		if a.File != nil || l.Partition.LogDir.CleanShutdown || !slices.Contains(damage, a.Kind) {
			continue
		}
		segment := l.Segments[a.Segment]
		isLast := a.Segment == len(l.Segments)-1
		endsLog := isLast && a.Position+a.Length >= segment.Log.Size
		if recovered := isLast || l.Segments[a.Segment+1].BaseOffset > flushed(l); recovered && !endsLog {
			end = min(end, max(a.From, segment.BaseOffset))
		}
	}
	if end < math.MaxInt64 {
		h.Remove(replica.Span{From: end, To: math.MaxInt64})
	}
	h.Merge(belowSegments(p, c))
	if s := p.UnexcusedOf(c); s.From < s.To {
		h.Remove(s)
	}
	return h
}
