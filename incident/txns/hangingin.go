package txns

import (
	"context"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// HangingIn returns a test of whether an open transaction of a copy hangs. It is nil if none is open.
func (j *TransactionJudge) HangingIn(ctx context.Context, p *model.Partition, c *model.Copy) func(producer, first int64) bool {
	if c.Log.Txns == nil || len(c.Log.Txns.Open) == 0 {
		return nil
	}
	if isHanging := j.Judge(ctx, p).HangingIn(c); isHanging != nil {
		return isHanging
	}
	return func(int64, int64) bool { return false }
}

// HangingIn returns a function that reports whether the transaction of a producer that is open in c from a first offset on
// hangs. It returns nil if c was not judged.
func (t *Transactions) HangingIn(c *model.Copy) func(producer, first int64) bool {
	for judged := range lists.Pointers(t.Copies) {
		if judged.Copy != c {
			continue
		}
		return func(producer, first int64) bool {
			return slices.ContainsFunc(judged.judgedAt(first), func(x OpenTransaction) bool { return x.Hanging && x.ProducerID == producer })
		}
	}
	return nil
}

// judgedAt returns those of c.Open that begin at an offset.
func (c *CopyTransactions) judgedAt(first int64) []OpenTransaction {
	return lists.Between(c.Open, first, first, func(x *OpenTransaction) int64 { return x.First })
}
