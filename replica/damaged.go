package replica

import (
	"slices"

	"kafsck/epoch"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica/anomaly"
)

// DamagedBytes returns the anomalies about bytes that are there, but fail their CRC or are no batch.
func (l *Log) DamagedBytes() []anomaly.Anomaly {
	return lists.Filter(l.Anomalies.Kept, func(a anomaly.Anomaly) bool {
		return a.Kind == anomaly.BadChecksum || a.Kind == anomaly.JunkBytes || a.Kind == anomaly.ZeroHole
	})
}

// DamagedOffsets returns the offsets of DamagedBytes above the log start. It has only the damage that Anomalies has kept.
func (l *Log) DamagedOffsets() (list []Span) {
	for _, a := range l.DamagedBytes() {
		if a.From >= 0 && max(a.From, l.LogStartOffset) < a.To {
			list = append(list, Span{From: max(a.From, l.LogStartOffset), To: a.To})
		}
	}
	return spans.Merge(list)
}

// LineageWithDamage is Lineage, in which each epoch also has the damaged offsets before and after its intact batches, as far
// as ShownEpochs assigns them to it. A damaged batch is not absent, so no epoch begins later on its account.
func (l *Log) LineageWithDamage() epoch.Lineage {
	lineage := slices.Clone(l.Lineage)
	widened := map[int32]Span{}
	for _, d := range l.DamagedOffsets() {
		shown := l.ShownEpochs(d.From, d.To)
		for _, e := range shown {
			own := d
			if len(shown) > 1 {
				entries := l.Epochs().listed()
				start, _ := entries.StartOf(e)
				_, end := entries.EndOffsetFor(e, d.To)
				own = Span{From: max(d.From, start), To: min(d.To, end)}
			}
			if s, found := widened[e]; found {
				own = Span{From: min(s.From, own.From), To: max(s.To, own.To)}
			}
			widened[e] = own
		}
	}
	for r := range lists.Pointers(lineage) {
		if s, found := widened[r.Epoch]; found {
			r.From = min(r.From, s.From)
			r.To = max(r.To, s.To)
		}
	}
	return lineage
}
