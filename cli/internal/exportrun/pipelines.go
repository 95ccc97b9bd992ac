package exportrun

import (
	"context"
	"slices"

	"kafsck/incident"
	"kafsck/internal/formats/receipt"
)

// findPipelines describes, for kafsck-restore, the pipelines that read or write the exported topics.
func (x *Exporter) findPipelines(ctx context.Context) {
	if x.o.Redact {
		return
	}
	if x.o.Lost {
		trace := x.tracer.Finish(ctx)
		x.app.ComplainAll(trace.Errors) // the pipelines are undecided then, which makes the restore ask
		x.pipelines = trace.Pipelines
	}
	if len(x.removedTopics) == 0 {
		return
	}
	for _, p := range x.Inc.Pipelines(ctx) {
		// Restored input has new offsets, and the pipeline would process all of it again.
		if p.Undecided = slices.ContainsFunc(p.Inputs, func(topic string) bool { return x.removedTopics[topic] }); p.Undecided {
			x.pipelines = append(x.pipelines, p)
		}
	}
}

// noteCommitted describes the transactions that are open in a copy although their coordinator has committed them.
// The only way to end one may be an abort, and kafsck-restore then has to send its records again.
func (x *Exporter) noteCommitted(p *incident.Partition, tx *incident.Transactions) {
	for i := range tx.Copies {
		for _, t := range tx.Copies[i].Open {
			c := receipt.CommittedTransaction{Partition: p.Name, ProducerID: t.ProducerID, ProducerEpoch: t.ProducerEpoch, From: t.First, To: t.Last + 1}
			if t.Decision == "commit" && !t.SpansEpochs() && !slices.Contains(x.committed, c) {
				x.committed = append(x.committed, c)
			}
		}
	}
}
