package rebuild

import (
	"fmt"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/tails"
	"kafsck/logdir"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
	"kafsck/replica"
	"kafsck/segment"
)

// noteProducers raises the highest known producer id. The newest snapshot also has producers whose batches were deleted.
func (b *planner) noteProducers(l *replica.Log) {
	if l.Producers != nil {
		for _, p := range l.Producers.All() {
			b.producerID = max(b.producerID, p.ProducerID)
		}
	}
	from := l.ReadToEndFrom()
	if l.Lacks(from, l.LogEndOffset, bundle.Batches) != nil {
		from = max(l.LogEndOffset-1, 0)
	}
	if from > 0 || l.FromBundle() { // a bundle has no snapshots
		b.producerMargin = unseenProducerMargin
	}
	if (l.Producers == nil || l.Producers.Overflow) && l.Lacks(from, l.LogEndOffset, bundle.Batches) == nil {
		for block := range b.Blocks(l, from, l.LogEndOffset) {
			if block.Whole() {
				b.producerID = max(b.producerID, block.ProducerID)
			}
		}
	}
	for _, s := range slices.Backward(l.Partition.Segments) {
		if s.Snapshot != nil && !l.FromBundle() {
			b.Check(b.noteSnapshot(s.Snapshot))
			return
		}
	}
}

func (b *planner) noteSnapshot(file *logdir.File) error {
	f, err := file.Open()
	if err != nil {
		return fmt.Errorf("%s: %w", file.Path, err)
	}
	defer f.Close()
	highest := b.producerID
	snapshot, err := segment.WalkSnapshot(f, file.Size, func(e segment.ProducerEntry) { highest = max(highest, e.ProducerID) })
	if err == nil && snapshot.Problem == nil {
		b.producerID = highest
	}
	return err
}

// asStarted describes a partition as it will be once its followers have caught up with the leader.
func (d *diskPartition) asStarted() *tails.Extension {
	leader := d.best[0]
	x := &tails.Extension{End: leader.Log.LogEndOffset, Longest: leader}
	for _, c := range d.copies {
		r := tails.Replica{Copy: c, From: min(c.Log.LogEndOffset, x.End)}
		if c != leader && !reinstate.Covers(leader, c) {
			r.Obstacle = tails.Forked
		}
		x.Replicas = append(x.Replicas, r)
	}
	return x
}

// findHanging lists the open transactions that no coordinator will end. After a crash or an unclean election, the best
// copies of a partition and of __transaction_state may date from different moments.
func (b *planner) findHanging() {
	found := b.transactions.Resolve(b.Reader, b.inc)
	b.Transactions = slices.DeleteFunc(found.Transactions, func(t plan.CrashTxn) bool { return t.EndedBy != plan.ByOperator })
	for _, id := range found.StaleIDs {
		b.StaleIDs = append(b.StaleIDs, id.TransactionalID)
	}
}
