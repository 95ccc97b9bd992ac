package tails

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// holding describes which offsets of the newest history one copy has. The newest history is the sequence of leader
// epochs in the replica that followed the most recent leader.
type holding struct {
	copy  *model.Copy
	spans []replica.Span // the offsets that it has intact, or that its cleaner removed
	end   int64          // the offset after its last intact batch of the newest history
	// compacted are the parts of spans in which the cleaner has left no batch.
	compacted []replica.Span
	// unflushed is the base offset of the first segment that log recovery reads after a crash.
	unflushed int64
	// damaged is the offset of the first damaged batch at or after unflushed. If there is none, damaged equals the
	// constant never.
	damaged    int64
	torn       bool // it ends with a partly written batch, or with zeros
	forked     bool // it also has batches that diverge from the newest history
	disordered bool // after unflushed it has faults that a crash cannot cause
}

func holdingOf(p *model.Partition, c *model.Copy, newest *model.Copy) holding {
	l, h := c.Log, holding{copy: c, damaged: never}
	if len(l.Segments) == 0 {
		return h
	}
	flushed := int64(0)
	if l.RecoveryPoint != nil {
		flushed = *l.RecoveryPoint
	}
	h.end = l.SharedEnd(newest.Log)
	h.forked = len(l.Lineage) > 0 && h.end < l.Lineage[len(l.Lineage)-1].To
	cleaned := l.Partition.Cleaner().Proved // a higher one would take the gap of a power cut for the cleaner's
	if !h.forked && l.LogEndOffset <= cleaned {
		h.end = l.LogEndOffset // the cleaner has removed the batches before an empty last segment
	}
	first := 0
	for i, s := range l.Segments {
		if s.BaseOffset <= min(flushed, h.end) {
			first = i
		}
	}
	h.unflushed = l.Segments[first].BaseOffset
	h.spans = []replica.Span{{From: l.Segments[0].BaseOffset, To: h.end}}
	var lacked []replica.Span
	for _, a := range slices.Concat(leadingGap(l), l.Anomalies.Kept) {
		if a.File != nil {
			continue
		}
		switch a.Kind {
		case anomaly.BadChecksum, anomaly.JunkBytes, anomaly.ZeroHole:
			if a.Segment >= first {
				h.damaged = min(h.damaged, damagedFrom(l, a))
			}
		case anomaly.TornTail, anomaly.ZeroTail:
			h.torn = true
		case anomaly.BaseOutOfLine, anomaly.EpochOutOfLine, anomaly.BelowSegment, anomaly.EmbeddedBatch:
			h.disordered = h.disordered || a.Segment >= first
		case anomaly.Gap, anomaly.SegmentGap:
			// A segment whose end was not flushed leaves a gap too. Compaction cannot explain that gap, because it has not reached the segment yet.
			if p.CompactedAt(a.To-1) && (a.Kind == anomaly.Gap || a.From < max(flushed, cleaned)) {
				h.compacted = spans.Append(h.compacted, replica.Span{From: a.From, To: a.To})
				continue
			}
		default:
			continue
		}
		if a.From >= 0 {
			lacked = append(lacked, replica.Span{From: a.From, To: a.To})
		}
	}
	h.spans = spans.Without(h.spans, lacked)
	return h
}

// leadingGap returns the gap at the start of a log whose first segments were emptied by a crash. The log itself reports
// only gaps between two batches.
func leadingGap(l *replica.Log) []anomaly.Anomaly {
	for i, s := range l.Segments {
		emptied := s.Log.Size == 0 || slices.ContainsFunc(l.Anomalies.Kept, func(a anomaly.Anomaly) bool {
			return a.File == nil && a.Segment == i && a.Position == 0 && (a.Kind == anomaly.ZeroTail || a.Kind == anomaly.TornTail)
		})
		if !emptied && i == 0 {
			break
		}
		if !emptied {
			return []anomaly.Anomaly{{Kind: anomaly.SegmentGap, From: l.Segments[0].BaseOffset, To: s.BaseOffset}}
		}
	}
	return nil
}

// damagedFrom returns the first offset affected by the damage a. For damaged bytes between two consecutive offsets,
// that is the start of their segment, unless the bytes are at the end of the log.
func damagedFrom(l *replica.Log, a anomaly.Anomaly) int64 {
	if a.From < 0 && a.Segment == len(l.Segments)-1 && a.Position+a.Length == l.Segments[a.Segment].Log.Size {
		return l.LogEndOffset
	}
	return max(a.From, l.Segments[a.Segment].BaseOffset)
}
