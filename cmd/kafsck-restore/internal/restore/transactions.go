package restore

import (
	"context"
	"slices"
	"time"

	"kafsck/cmd/kafsck-restore/internal/cluster"
)

// mayHang returns the producers whose open transaction keeps lost records from being sent, or began before the fork
// and has had no record since. Its marker may have been lost, and then nobody will write another.
func (p *Partition) mayHang(producers []cluster.Producer) []cluster.Producer {
	return slices.DeleteFunc(slices.Clone(producers), func(x cluster.Producer) bool {
		return x.OpenSince < 0 || p.redirected() || !p.records.Holds(x.ID) && (x.OpenSince >= p.fork || p.records.WroteSinceFork(x.ID))
	})
}

// awaitTransactions finishes the partitions that wait for a transaction, provided that the transaction ends in time.
func (r *Restore) awaitTransactions(ctx context.Context) error {
	defer r.Progress.Waiting.Store(0)
	for deadline := time.Now().Add(r.client.Patience); ; {
		waiting := map[*Partition]bool{}
		for p := range r.All() {
			if len(p.open) > 0 || p.waits() {
				waiting[p] = true
			}
		}
		if r.Progress.Waiting.Store(int64(len(waiting))); len(waiting) == 0 || time.Now().After(deadline) {
			break
		}
		if err := cluster.Pause(ctx, min(r.client.Patience/10, 500*time.Millisecond)); err != nil {
			return context.Cause(ctx)
		}
		err := r.eachPartition(ctx, func(ctx context.Context, p *Partition) error {
			if !waiting[p] {
				return nil
			}
			return p.lookAgain(ctx)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// lookAgain sends the records that were waiting for transactions that have ended since the last read.
func (p *Partition) lookAgain(ctx context.Context) error {
	producers, err := p.log.Producers(ctx)
	if err == nil {
		err = p.readToEnd(ctx)
	}
	if err != nil {
		return err
	}
	p.open = slices.DeleteFunc(p.open, func(x cluster.Producer) bool { return !slices.Contains(producers, x) })
	return p.restore(ctx)
}
