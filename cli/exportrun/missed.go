package exportrun

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/report/inventory"
)

// missedSources returns the values that other copies than the leader's log keep because they have missed a tombstone or a
// marker, and the leader's disputed ones. Their cause makes kafsck-restore hold them back.
func (x *Exporter) missedSources(p *model.Partition, log *model.Copy, d *receipt.ExportedPartition, a *inventory.ExportedAgainst) (sources []*export.Source) {
	if len(x.o.Grades) > 0 && !slices.Contains(x.o.Grades, commitment.Unknown) {
		return nil
	}
	var taken []replica.Span
	for _, m := range p.Missed {
		if m.Index == log.Index && !model.IsDisputed(m) {
			taken = spans.Merge(append(taken, m.Values...))
		}
	}
	for _, m := range p.Missed {
		c := p.HolderOf(m)
		lost := &export.Lost{Committed: string(commitment.Unknown), Acknowledged: string(commitment.AckedUnknown), Cause: string(m.Kind())}
		for _, values := range m.Values {
			for _, part := range spans.Gaps(taken, values.From, values.To) {
				s := x.source(p, c, new(txns.Transactions).HangingIn)
				s.From = part.From
				s.To = part.To
				s.Lost = lost
				sources = append(sources, s)
				a.Copies = lists.AppendNew(a.Copies, c.Dir)
				d.Ranges = append(d.Ranges, receipt.Loss{From: &part.From, To: &part.To, Epochs: c.Log.Epochs().In(part.From, part.To),
					Cause: lost.Cause, Committed: lost.Committed, Records: new(part.To - part.From), Saved: receipt.SavedAll})
			}
		}
		taken = spans.Merge(append(taken, m.Values...))
	}
	return sources
}
