package restore

import (
	"context"
	"slices"
	"time"

	"kafsck/cmd/kafsck-restore/cluster"
)

// awaitTransactions finishes the partitions that wait for a transaction, provided that the transaction ends in time.
func (r *Restore) awaitTransactions(ctx context.Context) error {
	defer r.Progress.Waiting.Store(0)
	blocked := map[*Partition]bool{}
	for p := range r.All() {
		blocked[p] = p.waits() && p.hasHanging(ctx)
	}
	for deadline := time.Now().Add(r.client.Patience); ; {
		waiting := map[*Partition]bool{}
		for p := range r.All() {
			if !blocked[p] && p.waits() {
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

// hasHanging reports whether the records wait for a transaction that no coordinator is going to end. The live check reports an error.
func (p *Partition) hasHanging(ctx context.Context) bool {
	var s State
	err := s.findHanging(ctx, p, cluster.Place{Topic: p.topic.Live, Number: p.Lost.Number})
	return err == nil && slices.ContainsFunc(s.Hanging, func(h Hanging) bool { return p.records.Holds(h.ID) })
}
