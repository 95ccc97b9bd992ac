package txns

import (
	"cmp"
	"context"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/logdir"
	"kafsck/replica/transactions"
)

// TransactionJudge judges the transactions of partitions. It reads __transaction_state once, and only if a
// transaction is open.
type TransactionJudge struct {
	source       *topics.Source
	search       *Search
	opt          TransactionOptions
	coordinators topics.Coordinators
}

// NewJudge returns a judge for partitions that were read with Options.Transactions.
func NewJudge(source *topics.Source, search *Search, opt TransactionOptions) *TransactionJudge {
	if opt.MaxTimeout <= 0 {
		opt.MaxTimeout = cmp.Or(source.Inputs.Options.MaxTransactionTimeout, MaxTransactionTimeout)
		opt.assumed = source.Inputs.Options.MaxTransactionTimeout == 0
	}
	return &TransactionJudge{source: source, search: search, opt: opt}
}

// Errors returns the reads of __transaction_state that have failed so far.
func (j *TransactionJudge) Errors() []logdir.PathError { return j.coordinators.Errors }

// TransactionalID returns the transactional id that last used a producer id, or "" if it is unknown.
func (j *TransactionJudge) TransactionalID(ctx context.Context, p *model.Partition, producer int64) string {
	return j.coordinators.Of(ctx, j.source, p.Cluster).TransactionalID(producer)
}

// Judge returns the transactions of a partition. Replicas that differ are read again to compare markers.
func (j *TransactionJudge) Judge(ctx context.Context, p *model.Partition) *Transactions {
	out := collect(p)
	if out.Any() {
		out.compareMarkers(ctx)
		j.judgeOpen(ctx, p, out, false)
		out.addMissed(p, func(producer int64) string { return j.TransactionalID(ctx, p, producer) })
	}
	return out
}

// Outcome returns how a transaction that is open in the copy c has ended, or nil if no input shows that.
func (j *TransactionJudge) Outcome(ctx context.Context, p *model.Partition, c *model.Copy, t transactions.Transaction) *Outcome {
	found, _ := j.lostMarkers(ctx, p, collect(p)).outcome(c, &t)
	return found
}

func (j *TransactionJudge) lostMarkers(ctx context.Context, p *model.Partition, found *Transactions) *lostMarkers {
	return &lostMarkers{ctx: ctx, source: j.source, search: j.search, p: p, copies: found.Copies}
}

// collect gathers the transactions that were found when each directory was read.
func collect(p *model.Partition) *Transactions {
	out := &Transactions{}
	// The other copies are only parts of a log, so a transaction that is open at their end proves nothing.
	for _, c := range p.Directories() {
		if c.Log.Txns == nil {
			continue
		}
		x := CopyTransactions{Copy: c, Tally: c.Log.Txns, FirstUnstable: c.Log.FirstUnstableOffset()}
		x.LastStable, x.Cut = c.Log.LastStableOffset()
		out.Copies = append(out.Copies, x)
	}
	return out
}

func (j *TransactionJudge) judgeOpen(ctx context.Context, p *model.Partition, out *Transactions, onlyHanging bool) {
	if !out.anyOpen() {
		return
	}
	w := j.coordinators.Of(ctx, j.source, p.Cluster)
	h := hanging{p: p, opt: j.opt, coordinator: w, lost: j.lostMarkers(ctx, p, out), onlyHanging: onlyHanging}
	h.all(out.Copies)
	out.Errors = append(out.Errors, h.lost.errors...)
	for _, c := range out.Copies {
		if slices.ContainsFunc(c.Open, func(x OpenTransaction) bool { return x.TransactionalID == "" }) {
			out.CoordinatorUnknown = w.Why()
		}
	}
}
