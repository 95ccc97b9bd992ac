package recordlist

import (
	"context"
	"slices"

	"kafsck/export"
	"kafsck/incident"
	"kafsck/tui/internal/ui"
)

// outcome returns what became of the transaction of a row, or "" if that is not looked up yet.
func (r *row) outcome() export.TransactionState {
	found, _ := r.source.outcomes.Load(r.at.batch())
	outcome, _ := found.(export.TransactionState)
	return outcome
}

func (r *row) inTransaction() bool { return r.record != nil && r.record.InTransaction() }

// outcomesFound is the result of lookUpOutcomes. The outcomes themselves are stored in the sources.
type outcomesFound struct{ err error }

// lookUpOutcomes returns a task that finds the outcomes of the rows' transactions.
func lookUpOutcomes(rows []*row) ui.Task {
	return func(ctx context.Context) any {
		ui.InBackground(ctx)
		ui.Progress(ctx, "reading transactions", 0, false)
		var failed error
		for _, r := range rows {
			outcome, err := r.source.lookUp(ctx, r)
			if ctx.Err() != nil {
				return outcomesFound{ui.ErrStopped}
			}
			if err != nil {
				if outcome = export.Unknown; err != errNotAnalysed {
					failed = err
				}
			}
			r.source.outcomes.Store(r.at.batch(), outcome)
		}
		return outcomesFound{failed}
	}
}

func (s *source) lookUp(ctx context.Context, r *row) (export.TransactionState, error) {
	s.transactionsLock.Lock()
	defer s.transactionsLock.Unlock()
	if s.transactions == nil {
		p, c, err := s.analysed(ctx)
		if err != nil {
			return "", err
		}
		log := export.Source{Log: c.Log, Compacted: p.Compacted() || c.Log.Sparse, Hanging: hangingIn(ctx, s.partition.inc, p, c)}
		s.transactions = log.Transactions()
	}
	header := r.record.Header()
	return s.transactions.Of(ctx, header.ProducerID, header.BaseOffset)
}

// hangingIn returns a test of whether an open transaction of a copy hangs.
func hangingIn(ctx context.Context, inc *incident.Incident, p *incident.Partition, c *incident.Copy) func(producer, first int64) bool {
	if c.Log.Txns == nil || len(c.Log.Txns.Open) == 0 {
		return nil
	}
	var open []incident.OpenTransaction
	for _, judged := range inc.TransactionJudge(incident.TransactionOptions{}).Judge(ctx, p).Copies {
		if judged.Copy == c {
			open = judged.Open
		}
	}
	return func(producer, first int64) bool {
		return slices.ContainsFunc(open, func(t incident.OpenTransaction) bool {
			return t.Hanging && t.ProducerID == producer && t.First == first
		})
	}
}
