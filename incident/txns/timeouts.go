package txns

import (
	"context"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// TimedOutTransaction is a transaction with records in a partition, which was aborted after its timeout had passed.
type TimedOutTransaction struct {
	transactions.Transaction
	topics.Timeout
}

// TimeoutOf returns the coordinator's account of a finished transaction, if that ran into its timeout.
func (j *TransactionJudge) TimeoutOf(ctx context.Context, p *model.Partition, t *transactions.Transaction) (TimedOutTransaction, bool) {
	// The coordinator fences the producer with a higher epoch. A marker without one is the producer's own abort.
	isFenced := t.State == transactions.Aborted && !t.FromIndex && t.MarkerEpoch > t.ProducerEpoch
	if !isFenced {
		return TimedOutTransaction{}, false
	}
	timeout, found := j.coordinators.Of(ctx, j.source, p.Cluster).TimeoutOf(t.ProducerID, t.MarkerEpoch)
	isAfterTimeout := t.MarkerMs+skewMs > timeout.StartMs+int64(timeout.TimeoutMs)
	return TimedOutTransaction{*t, timeout}, found && isAfterTimeout
}

// TimedOut returns the transactions of a partition that ran into their timeout, each once. It reads a log again only if
// that has an abort, and the coordinator knows of a timeout.
func (j *TransactionJudge) TimedOut(ctx context.Context, p *model.Partition) (list []TimedOutTransaction, failed []logdir.PathError) {
	type marker struct {
		producer int64
		epoch    int16
	}
	seen := map[marker]bool{}
	var read []*replica.Log
	for _, c := range collect(p).Copies {
		log := c.Copy.Log
		if c.Aborted == 0 || slices.ContainsFunc(read, log.SameBlocks) {
			continue
		}
		if !j.coordinators.Of(ctx, j.source, p.Cluster).HasTimeouts() {
			break
		}
		read = append(read, log)
		for t, err := range log.Transactions(ctx) {
			if err != nil {
				if ctx.Err() == nil {
					failed = append(failed, logdir.PathError{Path: c.Copy.Dir, Err: err})
				}
				break
			}
			key := marker{t.ProducerID, t.MarkerEpoch}
			if x, found := j.TimeoutOf(ctx, p, &t); found && !seen[key] {
				seen[key] = true
				list = append(list, x)
			}
		}
	}
	return list, failed
}
