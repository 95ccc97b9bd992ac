package exportrun

import (
	"cmp"
	"context"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/spans"
	"kafsck/records/export"
	"kafsck/replica"
	"kafsck/replica/visibility"
	"kafsck/report/inventory"
	"kafsck/verdict"
	"kafsck/verdict/keep"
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
func (x *Exporter) exportUnproved(ctx context.Context, p *model.Partition, out *inventory.ExportedPartition) error {
	pieces := x.unprovedPieces(p)
	sources, offsets := x.sourcesOf(p, pieces)
	if sources = x.collectedPart(p, sources); len(sources) == 0 {
		return nil
	}
	c := pieces[0].Copy
	out.Broker = c.Broker
	out.State = c.State
	out.Dir = c.Dir
	out.LogEnd = c.Log.LogEndOffset
	out.Why = "a copy with records whose outcome no file proves"
	out.From = sources[0].From
	for _, s := range sources {
		out.To = max(out.To, s.To)
	}
	wanted := func(s *export.Source, r *export.Record) bool {
		if r.Transactional {
			r.State = visibility.Open // any marker after it is that of another transaction
		}
		return !r.Control && spans.OverlapsSorted(offsets[s.Log], r.Offset, r.Offset+1) && x.keepsLost(s, r)
	}
	x.setWindow(ctx, sources, wanted)
	return x.write(p, out, recordsOf(ctx, sources, wanted), sources...)
}

// unprovedPieces returns the batches by their offsets. Some may be listed twice.
func (x *Exporter) unprovedPieces(p *model.Partition) (list []keep.Piece) {
	if c := x.Scope.Closing; c != nil && c.Check != nil {
		for _, g := range c.Check.Unsaved {
			if g.Partition.Name == p.Name && g.Partition.TopicID == p.TopicID {
				list = append(list, g.Piece)
			}
		}
	}
	for _, t := range verdict.UnprovedOf(p) {
		list = append(list, batchesOf(p, t)...)
	}
	slices.SortStableFunc(list, func(a, b keep.Piece) int { return cmp.Compare(a.From, b.From) })
	return list
}

// sourcesOf returns the sources that cover ascending pieces, and the offsets to take from each log. Each source has to look for
// the markers after it, so one reads on across the batches of other producers.
func (x *Exporter) sourcesOf(p *model.Partition, pieces []keep.Piece) (sources []*export.Source, offsets map[*replica.Log][]replica.Span) {
	const maxSkipped = 100_000
	taken := keep.Holding{}
	offsets = map[*replica.Log][]replica.Span{}
	newest := map[*replica.Log]*export.Source{}
	for _, piece := range pieces {
		l := piece.Copy.Log
		for _, span := range taken.Lacks(piece.From, piece.To, piece.Epoch) {
			s := newest[l]
			if s == nil || span.From-s.To > maxSkipped || l.Lacks(s.To, span.To, bundle.Records) != nil {
				s = x.source(p, piece.Copy, new(txns.Transactions).HangingIn)
				s.From = span.From
				s.Lost = &export.Lost{Committed: string(commitment.Unknown), Acknowledged: string(commitment.AckedUnknown), Cause: export.CauseUnproved,
					Mark: export.Mark{Kind: export.NotCompared, Offset: -1}}
				sources = append(sources, s)
				newest[l] = s
			}
			s.To = max(s.To, span.To)
			offsets[l] = spans.Append(offsets[l], span)
		}
		taken.Add(piece.Epoch, piece.From, piece.To)
	}
	return sources, offsets
}

// batchesOf returns the batches of an open transaction. If they cannot be listed, it returns all its offsets, so that reading
// those reports why.
func batchesOf(p *model.Partition, t model.Unproved) (list []keep.Piece) {
	c := p.CopyOf(t)
	if c == nil {
		return nil
	}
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
