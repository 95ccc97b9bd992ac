package exportrun

import (
	"cmp"
	"context"
	"slices"

	"kafsck/commitment"
	"kafsck/export"
	"kafsck/incident"
	"kafsck/internal/answer/keep"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/lists"
	"kafsck/replica"
	"kafsck/report"
)

// gradeUnproved is the value of --grade for the records that consumers do not get, although no file proves that they were
// aborted or deleted.
const gradeUnproved commitment.Grade = "unproved"

// IsUnproved reports whether the export has only those records.
func (o *Options) IsUnproved() bool { return slices.Contains(o.Grades, gradeUnproved) }

// isForRestore reports whether the export has lost records, with all that kafsck-restore needs to know about the incident.
func (o *Options) isForRestore() bool { return o.Lost && !o.IsUnproved() }

// exportUnproved writes the records of a partition's hanging transactions whose outcome is unknown, and those that the closing
// check asks for.
func (x *Exporter) exportUnproved(ctx context.Context, p *incident.Partition, out *report.ExportedPartition) error {
	sources := x.unprovedSources(p, out)
	if len(sources) == 0 {
		return nil
	}
	slices.SortStableFunc(sources, func(a, b *export.Source) int { return cmp.Compare(a.From, b.From) })
	out.From = sources[0].From
	for _, s := range sources {
		out.To = max(out.To, s.To)
	}
	wanted := func(s *export.Source, r *export.Record) bool {
		if r.Transactional {
			r.State = export.Open // any marker after it is that of another transaction
		}
		return !r.Control && x.keepsLost(s, r)
	}
	x.setWindow(ctx, sources, wanted)
	return x.write(p, out, recordsOf(ctx, sources, wanted), sources...)
}

func (x *Exporter) unprovedSources(p *incident.Partition, out *report.ExportedPartition) (sources []*export.Source) {
	taken := keep.Holding{}
	add := func(piece keep.Piece) {
		for _, span := range taken.Lacks(piece.From, piece.To, piece.Epoch) {
			s := x.source(p, piece.Copy, hangingIn(new(incident.Transactions)))
			s.From = span.From
			s.To = span.To
			s.Lost = &export.Lost{Committed: string(commitment.Unknown), Acknowledged: string(commitment.AckedUnknown), Cause: export.CauseUnproved,
				Mark: export.Mark{Kind: export.NotCompared, Offset: -1}}
			sources = append(sources, s)
		}
		taken.Add(piece.Epoch, piece.From, piece.To)
		out.Broker = piece.Copy.Broker
		out.State = piece.Copy.State
		out.Dir = piece.Copy.Dir
		out.LogEnd = piece.Copy.Log.LogEndOffset
		out.Why = "it has records whose outcome no file proves"
	}
	if c := x.Scope.Closing; c != nil && c.Check != nil {
		for _, g := range c.Check.Unsaved {
			if g.Partition.Name == p.Name && g.Partition.TopicID == p.TopicID {
				add(g.Piece)
			}
		}
	}
	for _, t := range verdict.UnprovedOf(p) {
		for _, piece := range batchesOf(p, t) {
			add(piece)
		}
	}
	return x.collectedPart(p, sources)
}

// batchesOf returns the batches of an open transaction. If they cannot be listed, it returns all its offsets, so that reading
// those reports why.
func batchesOf(p *incident.Partition, t incident.Unproved) (list []keep.Piece) {
	c, _ := lists.Find(p.ReadableLive(), func(c *incident.Copy) bool { return c.Broker == t.Holder })
	for b, err := range c.Log.Blocks(t.First, t.Last+1) {
		if err != nil {
			return []keep.Piece{{Span: replica.Span{From: t.First, To: t.Last + 1}, Epoch: c.EpochAt(t.First), Copy: c}}
		}
		if b.ProducerID == t.ProducerID {
			list = append(list, keep.Piece{Span: replica.Span{From: b.Base, To: b.Next()}, Epoch: b.Epoch, Copy: c})
		}
	}
	return list
}
