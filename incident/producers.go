package incident

import (
	"context"
	"slices"
	"sync"

	"kafsck/incident/known"
	"kafsck/incident/model"
	"kafsck/incident/txns"
)

// partialCounts is the result of one trace, which the first partition that needs it makes for all others.
type partialCounts struct {
	once  sync.Once
	trace *txns.Trace
	count model.PartialCount

	topicsOnce sync.Once
	topics     map[string]bool
}

// judgeProducers finds what a loss means for the transactional producers.
func (inc *Incident) judgeProducers(ctx context.Context, p *model.Partition) {
	if inc.opt.Transactions {
		p.Findings = append(p.Findings, inc.txns.BlockedFindings(ctx, p)...)
		p.Findings = append(p.Findings, inc.txns.LaterCommits(ctx, p)...)
	} else if inc.opt.Hanging {
		inc.txns.BlockedFindings(ctx, p)
	}
	baseline := p.LossBaseline()
	hasUserRecords := baseline.Readable() && !slices.Contains(model.InternalTopics, p.Topic)
	// Before the start after a crash, a repair can still complete the transactions.
	if !inc.opt.CountsPartial || !hasUserRecords || p.PendingCrash() != nil {
		return
	}
	hasTransactions := baseline.Log.HasTransactions()
	isKnown := func(offset int64) bool { return known.ListsHidden(inc.opt.Known, p, offset) }
	crash := p.OpenCrash()
	switch {
	case model.AnyCounts(p.Losses) || (crash != nil && !crash.Single):
		if hasTransactions {
			partial := inc.tracePartial(ctx)
			p.Partial = partial.count
			// The export of any other record includes these.
			if !slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() && len(l.HeldBy) > 0 }) {
				p.Hidden = partial.trace.HiddenIn(p, isKnown)
			}
		}
	case known.HasNewCrash(inc.opt.Known, p) && (hasTransactions || inc.transactionalTopics(ctx)[p.Topic]):
		// Nothing else proves this loss, as after the crash of a partition's only replica.
		partial := inc.tracePartial(ctx)
		if list := partial.trace.PartlyVisible(p, isKnown); len(list) > 0 {
			p.Findings = append(p.Findings, list...)
			p.Partial = partial.count
		}
	}
}

// transactionalTopics returns the topics that __transaction_state names.
func (inc *Incident) transactionalTopics(ctx context.Context) map[string]bool {
	inc.partial.topicsOnce.Do(func() {
		inc.partial.topics = map[string]bool{}
		for _, t := range inc.TransactionLog(ctx).Transactions {
			for _, x := range t.Partitions {
				inc.partial.topics[x.Topic] = true
			}
		}
	})
	return inc.partial.topics
}

func (inc *Incident) tracePartial(ctx context.Context) *partialCounts {
	inc.partial.once.Do(func() { inc.partial.trace, inc.partial.count = inc.countPartial(ctx) })
	return &inc.partial
}

// countPartial judges the topics of all transactions once more, whichever partitions this run has selected.
func (inc *Incident) countPartial(ctx context.Context) (trace *txns.Trace, count model.PartialCount) {
	names := inc.transactionalTopics(ctx)
	other := inc.With(func(o *Options) {
		o.Match = func(topic string, _ int32) bool { return names[topic] || slices.Contains(model.InternalTopics, topic) }
		o.CountsPartial = false
		o.CountsKeys = false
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
	trace = tracer.Finish(ctx)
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
	return trace, count
}
