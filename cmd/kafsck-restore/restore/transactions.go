package restore

import (
	"context"
	"time"

	"kafsck/cmd/kafsck-restore/cluster"
)

// awaitTransactions finishes the partitions that wait for a transaction, provided that the transaction ends in time.
func (r *Restore) awaitTransactions(ctx context.Context) error {
	defer r.Progress.Waiting.Store(0)
	for deadline := time.Now().Add(r.client.Patience); ; {
		waiting := map[*Partition]bool{}
		for p := range r.All() {
			if p.waits() {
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
			if err := p.readToEnd(ctx); err != nil {
				return err
			}
			return p.restore(ctx)
		})
		if err != nil {
			return err
		}
	}
	return nil
}
