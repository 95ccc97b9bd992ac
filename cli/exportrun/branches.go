package exportrun

import (
	"context"
	"iter"
	"slices"

	"kafsck/incident/model"
	"kafsck/records/export"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/replica/visibility"
)

// branchSources returns the records of a deleted topic that c lacks because of an unclean election. No other export
// saves them, since the losses of a deleted topic are not reported.
func (x *Exporter) branchSources(p *model.Partition, c *model.Copy, hanging func(*model.Copy) func(producer, first int64) bool) (sources []*export.Source) {
	if p.Removal == "" || x.o.FromSet || x.o.Offsets.Given || x.o.BelowStart {
		return nil
	}
	for _, b := range model.Branches(c, p.Directories()) {
		s := x.source(p, b.Copy, hanging)
		s.From, s.To = b.From, b.To
		sources = append(sources, s)
	}
	return x.collectedPart(p, sources)
}

// withBranches yields the records of the sources, and then those of the branches. It leaves out the records of a branch
// that their producer has sent to the main log again.
func withBranches(ctx context.Context, sources, branches []*export.Source, main *export.Source) iter.Seq2[*export.Record, error] {
	compared := compare(ctx, branches, nil, main)
	return func(yield func(*export.Record, error) bool) {
		ended, err := endedInBranches(ctx, branches)
		if err != nil {
			yield(nil, err)
			return
		}
		for r, err := range recordsOf(ctx, sources, nil) {
			if err == nil && r.Transactional && !r.Control {
				if i := slices.IndexFunc(ended, func(t endedTransaction) bool { return t.has(r) }); i >= 0 {
					r.State = ended[i].state
				}
			}
			if !yield(r, err) || err != nil {
				return
			}
		}
		for r, err := range compared {
			if err == nil {
				if r.Lost.Mark.Kind == export.Duplicate {
					continue
				}
				r.Lost = nil
			}
			if !yield(r, err) {
				return
			}
		}
	}
}

// endedTransaction is a transaction that began before a branch, and whose marker is in that branch. The main log has
// its first records, but they got the outcome of the producer's next transaction there.
type endedTransaction struct {
	producer int64
	from, to int64 // its offsets before the branch
	log      *replica.Log
	state    visibility.TransactionState
}

// has compares the leader epochs too, because the main log may have other records at the same offsets.
func (t *endedTransaction) has(r *export.Record) bool {
	return r.ProducerID == t.producer && t.from <= r.Offset && r.Offset < t.to && r.LeaderEpoch == t.log.Epochs().At(r.Offset)
}

func endedInBranches(ctx context.Context, branches []*export.Source) (list []endedTransaction, err error) {
	for _, b := range branches {
		if !b.Log.HasTransactions() {
			continue
		}
		for t, err := range b.Log.TransactionsSince(ctx, b.From) {
			if err != nil {
				return nil, err
			}
			if t.State == transactions.Open || t.Doubtful() || t.First < 0 || !t.Across(b.From) {
				continue
			}
			state := visibility.Committed
			if t.State == transactions.Aborted {
				state = visibility.Aborted
			}
			list = append(list, endedTransaction{t.ProducerID, t.First, b.From, b.Log, state})
		}
	}
	return list, nil
}
