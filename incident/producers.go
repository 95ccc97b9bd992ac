package incident

import (
	"context"
	"slices"
	"sync"

	"kafsck/incident/internal/model"
	"kafsck/incident/internal/txns"
)

// PartialCount counts the committed transactions that a loss has left visible only in part.
type PartialCount = model.PartialCount

// BlockedProducer is a transactional producer whose markers the partitions reject.
type BlockedProducer = txns.BlockedProducer

// partialCounts is the result of one trace, which the first partition that needs it makes for all others.
type partialCounts struct {
	once  sync.Once
	count PartialCount
}

// judgeProducers finds what a loss means for the transactional producers.
func (inc *Incident) judgeProducers(ctx context.Context, p *Partition) {
	if inc.opt.Transactions {
		p.Findings = append(p.Findings, inc.txns.BlockedFindings(ctx, p)...)
	} else if inc.opt.Hanging {
		inc.txns.BlockedFindings(ctx, p)
	}
	baseline := p.LossBaseline()
	hasTransactions := baseline.Readable() && baseline.Log.HasTransactions() && !slices.Contains(model.InternalTopics, p.Topic)
	// Before the start after a crash, a repair can still complete the transactions.
	mayHaveLost := p.PendingCrash() == nil && (model.AnyCounts(p.Losses) || p.OpenCrash() != nil)
	if inc.opt.CountsPartial && hasTransactions && mayHaveLost {
		inc.partial.once.Do(func() { inc.partial.count = inc.countPartial(ctx) })
		p.Partial = inc.partial.count
	}
}

// countPartial judges the topics of all transactions once more, whichever partitions this run has selected.
func (inc *Incident) countPartial(ctx context.Context) (count PartialCount) {
	names := map[string]bool{}
	for _, t := range inc.TransactionLog(ctx).Transactions {
		for _, x := range t.Partitions {
			names[x.Topic] = true
		}
	}
	other := inc.With(func(o *Options) {
		o.Match = func(topic string, _ int32) bool { return names[topic] || slices.Contains(model.InternalTopics, topic) }
		o.CountsPartial = false
		o.Files = false
		o.Records = false
		o.Progress = nil
		o.Starts = nil
		o.Leadership = nil
		if o.Known != nil {
			o.Known = o.Known.Past()
		}
	})
	tracer := other.Tracer(false)
	for p := range other.Partitions(ctx) {
		tracer.Add(ctx, p)
	}
	trace := tracer.Finish(ctx)
	count.Untraced = trace.Untraced || len(names) == 0
	for _, t := range trace.Partial {
		if !t.Proven {
			count.Possible++
			continue
		}
		count.Proven++
		if !slices.ContainsFunc(t.Parts, func(x txns.TransactionPart) bool { return x.Missing || x.MayLack }) {
			count.Restorable++
		}
	}
	return count
}
