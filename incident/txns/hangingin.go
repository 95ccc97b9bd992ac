package txns

import (
	"context"
	"slices"

	"kafsck/incident/model"
)

// HangingIn returns a test of whether an open transaction of a copy hangs. It is nil if none is open.
func (j *TransactionJudge) HangingIn(ctx context.Context, p *model.Partition, c *model.Copy) func(producer, first int64) bool {
	if c.Log.Txns == nil || len(c.Log.Txns.Open) == 0 {
		return nil
	}
	var open []OpenTransaction
	for _, judged := range j.Judge(ctx, p).Copies {
		if judged.Copy == c {
			open = judged.Open
		}
	}
	return func(producer, first int64) bool {
		return slices.ContainsFunc(open, func(t OpenTransaction) bool {
			return t.Hanging && t.ProducerID == producer && t.First == first
		})
	}
}
