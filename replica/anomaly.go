package replica

import (
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/replica/anomaly"
	"kafsck/replica/block"
)

// HasFlaws reports whether any block has a flaw.
func (l *Log) HasFlaws() bool {
	if l.summarized() {
		return slices.ContainsFunc(l.collected.stretches, func(s bundle.Stretch) bool { return s.Flawed != 0 })
	}
	return slices.ContainsFunc(l.Fingerprint.windows, func(w Window) bool { return w.Flawed })
}

// AnomaliesIn returns Anomalies.Kept, followed by the gaps and damaged blocks in [from, to) that the pass counted
// but did not store. It returns an error only if a segment cannot be read.
func (l *Log) AnomaliesIn(from, to int64) ([]anomaly.Anomaly, error) {
	counts, out := l.Anomalies.Counts, slices.Clip(l.Anomalies.Kept)
	if max(counts[anomaly.Gap], counts[anomaly.BadChecksum], counts[anomaly.JunkBytes], counts[anomaly.ZeroHole]) <= anomaly.MaxKept {
		return out, nil
	}
	add := func(kind anomaly.Kind, b *block.Block, from, to int64) {
		if !l.Anomalies.Any(func(a anomaly.Anomaly) bool {
			return a.Segment == b.Segment && a.Position == b.Position && a.To == to && a.File == nil
		}) {
			out = append(out, anomaly.Anomaly{Kind: kind, Segment: b.Segment, Position: b.Position, From: from, To: to, Epoch: b.Epoch})
		}
	}
	next := max(from, l.first.Base)
	for b, err := range l.Blocks(from, math.MaxInt64) {
		if err != nil || next >= to {
			return out, err
		}
		if b.Base > next {
			add(anomaly.Gap, &b, next, b.Base)
		}
		if b.Flaws&block.BadCRC != 0 {
			add(anomaly.BadChecksum, &b, b.Base, b.Next())
		} else if b.Flaws == block.Unreadable {
			add(anomaly.JunkBytes, &b, b.Base, b.Next())
		}
		next = max(next, b.Next())
	}
	return out, nil
}

// Damage returns the anomalies at which the log's batches are damaged or missing.
func (l *Log) Damage(compacted bool) (list []anomaly.Anomaly) {
	for _, a := range l.Anomalies.Kept {
		switch {
		case a.Kind == anomaly.TxnDataWithoutMarker:
			a.From = a.To - 1 // the offset of the marker
			list = append(list, a)
		case a.File != nil || a.Kind == anomaly.FutureTimestamp:
		case IsGap(a) && (compacted || !l.IsUnexplainedGap(a)):
		default:
			list = append(list, a)
		}
	}
	return list
}
