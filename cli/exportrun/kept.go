package exportrun

import (
	"context"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/verdict/closing"
	"kafsck/verdict/keep"
	"kafsck/verdict/runbook"
)

// isFromEarlier reports whether the inputs are a folder's evidence from before the start. The closing check has then
// compared them with the new logs.
func (x *Exporter) isFromEarlier() bool {
	f := x.Paths.Progress.Folder
	return f != nil && f.FromEarlier
}

// appliedPlans returns the plans whose changes the inputs show.
func (x *Exporter) appliedPlans() []runbook.Planned {
	if x.isFromEarlier() {
		return x.Paths.Progress.Folder.AppliedThen
	}
	return x.Paths.Applied
}

// isGivenUp reports whether the operator has given up all missing records of a topic.
func (x *Exporter) isGivenUp(topic string) bool {
	if !x.isFromEarlier() {
		return false
	}
	fates := x.Scope.Closing.Check.FatesByTopic[topic]
	return fates[closing.Accepted] > 0 && fates[closing.Missing] == 0
}

// describeGivenUp lists the readers of records that are not exported, because they need their resets all the same.
func (x *Exporter) describeGivenUp(ctx context.Context, p *model.Partition) {
	if x.o.Redact {
		return
	}
	d := describe(p)
	d.GivenUp = true
	d.Groups = x.Inc.GroupReaders(ctx, p)
	x.addPartition(d, false)
}

// isForApplications reports whether a folder needs the export even if it has no record.
func (x *Exporter) isForApplications() bool {
	hasNothingToFetch := x.isFromEarlier() || !x.hasHeldLoss
	describesLoss := x.o.isForRestore() && !x.o.Missing
	return describesLoss && x.Folder != "" && hasNothingToFetch
}

// withUnpredicted adds to the lost records of a partition those that the new log lacks although no verdict has predicted
// it, so that one export is enough. The committed losses of other evidence get their own export, which names their readers.
func (x *Exporter) withUnpredicted(ctx context.Context, p *model.Partition, log *model.Copy, d *receipt.ExportedPartition, predicted []*export.Source) []*export.Source {
	if !x.isFromEarlier() {
		return predicted
	}
	covered := keep.Holding{}
	for _, s := range predicted {
		for _, run := range s.Log.Lineage {
			covered.Add(run.Epoch, max(run.From, s.From), min(run.To, s.To))
		}
	}
	all := predicted
	var missing receipt.ExportedPartition
	for i, s := range x.missingSources(ctx, p, log, &missing) {
		r := missing.Ranges[i]
		if s.Producer != nil || r.Committed == string(commitment.Yes) {
			continue
		}
		for _, span := range resentIn(s, predicted) {
			covered.Add(r.Epochs[0], span.From, span.To)
		}
		for _, span := range covered.Lacks(s.From, s.To, r.Epochs...) {
			part := *s
			part.From = span.From
			part.To = span.To
			r.From = &span.From
			r.To = &span.To
			all = append(all, &part)
			d.Ranges = append(d.Ranges, r)
		}
	}
	return all
}

// resentIn returns the batches of a source that the transactions among other sources have too, in any leader epoch. A
// producer sends its last batches again to the next leader, which can give them the same offsets.
func resentIn(s *export.Source, others []*export.Source) (list []replica.Span) {
	for _, other := range others {
		from := max(s.From, other.From)
		to := min(s.To, other.To)
		if other.Producer == nil || from >= to {
			continue
		}
		for b, err := range other.Log.Blocks(from, to) {
			if err != nil {
				break // writing the records reports it
			}
			if b.ProducerID == *other.Producer && hasBatch(s.Log, &b) {
				list = append(list, replica.Span{From: b.Base, To: b.Next()})
			}
		}
	}
	return list
}

func hasBatch(l *replica.Log, wanted *block.Block) bool {
	for b, err := range l.Blocks(wanted.Base, wanted.Next()) {
		if err != nil || b.SameRecords(wanted) {
			return err == nil
		}
	}
	return false
}
