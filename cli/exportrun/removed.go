package exportrun

import (
	"context"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/report/inventory"
)

// earlierSources returns the sources of the records in [from, to) that lie below the first segment of c, and that .deleted
// segments or other replicas still have.
func (x *Exporter) earlierSources(ctx context.Context, p *model.Partition, c *model.Copy, from, to int64) (sources []*export.Source, err error) {
	first := firstOffset(c)
	to = min(to, first)
	if from >= to {
		return nil, nil
	}
	own := model.EarlierPart{Earlier: p.EarlierOf(c, first), To: to}
	own.From = max(own.From, from)
	parts := []model.EarlierPart{own}
	if !x.o.FromSet {
		parts = p.EarlierParts(c, from, to)
	}
	for _, e := range parts {
		if e.From >= e.To {
			continue
		}
		s, err := x.earlierSource(ctx, p, e)
		if err != nil {
			return sources, err
		}
		sources = append(sources, s)
	}
	return sources, nil
}

func (x *Exporter) earlierSource(ctx context.Context, p *model.Partition, e model.EarlierPart) (*export.Source, error) {
	to := e.To
	s := x.source(p, e.Dir, x.hanging(ctx, p))
	s.From, s.To, s.Overlaps = e.From, to, true
	switch {
	case e.Deleted == nil:
	case e.Deleted.Log.Partition.Collected != nil || !e.Deleted.Log.Txns.Any() && len(e.Dir.Log.Segments) > 0 && firstOffset(e.Dir) >= to:
		s.Log = e.Deleted.Log
	default:
		// The marker of a transaction may be in a segment that is still in service, so both are read as one log.
		joined := e.Deleted.Log.Source
		joined.Segments = slices.Clone(joined.Segments)
		for i, segment := range joined.Segments {
			if segment.BaseOffset >= firstOffset(e.Dir) {
				joined.Segments = joined.Segments[:i]
				break
			}
		}
		joined.Segments = append(joined.Segments, e.Dir.Log.Segments...)
		var err error
		if s.Log, err = replica.Read(ctx, joined, replica.Options{Transactions: true}); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// describeEarlier names the directories that supply the offsets below the first segment of c, and the offsets that none has.
func (x *Exporter) describeEarlier(p *model.Partition, c *model.Copy, earlier []*export.Source, out *inventory.ExportedPartition) {
	var found []replica.Span
	for _, s := range earlier {
		found = append(found, replica.Span{From: s.From, To: s.To})
		out.EarlierParts = append(out.EarlierParts, inventory.ExportedPart{Span: replica.Span{From: s.From, To: s.To}, Dir: s.Log.Partition.Dir})
	}
	if len(earlier) > 0 {
		out.Earlier = out.EarlierParts[0].Dir
		out.EarlierTo = earlier[0].To
	}
	if c.Log.Partition.Collected != nil { // --since may have left segments out
		return
	}
	from := out.From
	if !x.o.Offsets.Given && len(earlier) > 0 {
		from = earlier[0].From
	} else if !x.o.Offsets.Given {
		return
	}
	start := p.StartOf(c)
	gaps := spans.Gaps(found, from, min(out.To, firstOffset(c)))
	out.GoneParts = spans.Clip(gaps, from, start)
	out.Remote = spans.Clip(gaps, start, out.To)
	if len(out.GoneParts) > 0 {
		out.Gone = out.GoneParts[0]
	}
}

// hasRemovedRecords reports whether any directory has records below its log start offset.
func hasRemovedRecords(p *model.Partition) bool {
	return slices.ContainsFunc(p.Directories(), func(c *model.Copy) bool {
		start := max(c.Log.LogStartOffset, deletedBelow(p, c))
		return p.EarlierOf(c, start).From < start
	})
}

// deletedBelow returns the start of a copy's entire log, with a deletion that may not be checkpointed yet.
func deletedBelow(p *model.Partition, c *model.Copy) int64 {
	return max(p.StartOf(c), c.Extent().InDoubtBelow())
}

// firstOffset is the base offset of a copy's first segment.
func firstOffset(c *model.Copy) int64 {
	if len(c.Log.Segments) == 0 {
		return c.Log.LogStartOffset
	}
	return c.Log.Segments[0].BaseOffset
}

// sharesOnlyName reports whether c is listed with a topic that it does not belong to. A KRaft broker writes the
// topic id before the first record.
func sharesOnlyName(p *model.Partition, c *model.Copy) bool {
	return c.State == replica.Stray && !c.Log.Partition.HasTopicID && p.Cluster.Metadata != nil
}

// removalOf says why no broker serves the records that are exported from c, or returns "".
func removalOf(p *model.Partition, c *model.Copy, out *inventory.ExportedPartition) model.Removal {
	switch {
	case p.Removal != "":
		return p.Removal
	case sharesOnlyName(p, c):
		return model.RemovedAsStray
	case c.State == replica.Live && out.From < max(p.StartOf(c), c.Extent().HiddenBelow()):
		return model.RemovedByRetention
	}
	return ""
}

// noteRemoved describes an exported partition for kafsck-restore, if Kafka had removed its records.
func (x *Exporter) noteRemoved(ctx context.Context, p *model.Partition, c *model.Copy, out *inventory.ExportedPartition) {
	why := removalOf(p, c, out)
	x.text.AddExported(p, why)
	if why != "" {
		x.removedTopics[p.Topic] = true
		d := &receipt.RemovedPartition{Partition: p.Name, TopicID: nullable(out.TopicID), ClusterID: nullable(p.Cluster.ID),
			Reason: string(why), TopicGone: why != model.RemovedByRetention}
		if t := p.Metadata.Topic; t != nil && p.Removal != "" {
			d.Partitions = p.Cluster.State.PartitionCount(t.ID, p.Number+1)
		}
		if d.TopicGone && !x.o.Redact {
			d.Groups = x.Inc.Groups(ctx).FormerReaders(p)
		}
		x.removed = append(x.removed, d)
	}
}
