package incident

import (
	"context"
	"iter"

	"kafsck/incident/inspect"
	"kafsck/incident/model"
)

// UnselectedLogs reads the ends of the partitions that Options.Match leaves out, without comparing their replicas. It is
// for a caller that writes a file which covers them too.
func (inc *Incident) UnselectedLogs(ctx context.Context) iter.Seq[*model.Partition] {
	selects := inc.opt.Match
	if selects == nil {
		return func(func(*model.Partition) bool) {}
	}
	all := &Incident{Case: inc.Case, Clusters: inc.Clusters, opt: inc.opt, slots: inc.slots, txns: inc.txns}
	all.opt.Match = nil
	all.opt.Transactions = false
	all.opt.Quick = true
	all.opt.QuickSkipsCompacted = true
	all.opt.QuickIgnoresOpenTransactions = true
	return all.Logs(ctx, func(topic string, partition int32) bool { return !selects(topic, partition) })
}

// OtherDisks counts the log directories that the brokers among the inputs have registered, but that were not given.
func (inc *Incident) OtherDisks() (count int) {
	for _, cl := range inc.Clusters {
		for _, b := range cl.Brokers {
			count += len(inspect.OtherDisks(cl, b))
		}
	}
	return count
}
