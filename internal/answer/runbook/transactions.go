package runbook

import (
	"fmt"
	"slices"

	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/closing"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
	"kafsck/internal/base/words"
	"kafsck/repair"
)

// OpenTransactions returns the transactions that the given plans have found open. A plan knows more of their outcome
// than the logs show afterwards.
func OpenTransactions(plans []Planned) (list []repair.CrashTxn) {
	for _, p := range slices.Backward(plans) { // a later plan may have ended what an earlier one left
		var open []repair.CrashTxn
		if p.Plan.AfterCrash != nil {
			open = p.Plan.AfterCrash.Transactions
		} else if p.Plan.Rebuilt != nil {
			open = p.Plan.Rebuilt.Transactions
		}
		list = append(list, open...)
	}
	return firstOfEach(list)
}

// firstOfEach keeps only the first entry for each transaction.
func firstOfEach(list []repair.CrashTxn) []repair.CrashTxn {
	type place struct {
		topic     string
		partition int32
		first     int64
	}
	seen := map[place]bool{}
	return slices.DeleteFunc(list, func(t repair.CrashTxn) bool {
		at := place{t.Topic, t.Partition, t.First}
		repeated := seen[at]
		seen[at] = true
		return repeated
	})
}

// hasCommitted reports whether a committed transaction is among those that have to be aborted.
func hasCommitted(open []repair.CrashTxn) bool {
	return slices.ContainsFunc(open, func(t repair.CrashTxn) bool { return t.EndedBy == repair.ByOperator && t.Committed() })
}

// endTransactions adds the steps that abort hanging transactions. It leaves the committed ones to kafsck-restore, which
// sends their records again after the abort.
func (r *runbook) endTransactions() {
	open := OpenTransactions(r.plans())
	if x := r.check(); x != nil {
		open = slices.DeleteFunc(open, func(t repair.CrashTxn) bool {
			return !slices.Contains(x.Open, closing.OpenTransaction{Topic: t.Topic, Partition: t.Partition, First: t.First})
		})
	}
	if after := r.firstExtension(); after != nil && r.Folder != nil && !r.Full {
		r.leftToRestore = len(abortSteps(open))+len(after.Groups) > maxBrokerSteps
	}
	if r.leftToRestore {
		open = slices.DeleteFunc(open, func(t repair.CrashTxn) bool { return !t.Committed() })
		list := restoreSteps(r.Folder.Path)
		list[1].Text = "End the hanging transactions, move the groups back, and send any saved records. With --full, kafsck lists Kafka's own commands instead."
		r.list = append(r.list, list...)
	}
	for _, h := range r.restart.Hanging {
		if !h.Committed {
			open = append(open, repair.CrashTxn{Topic: h.Topic, Partition: h.Partition, First: h.First, Records: h.Records, EndedBy: repair.ByOperator})
		}
	}
	if open = firstOfEach(open); r.restores() {
		open = slices.DeleteFunc(open, repair.CrashTxn.Committed)
	}
	if len(open) > maxBrokerSteps && len(r.plans()) == 0 {
		r.add(steps.Abort, "end hanging transactions", nil, "End the hanging transactions with the commands that this prints, and then go on with this list.").Command = r.Again("txns")
		return
	}
	r.list = append(r.list, abortSteps(open)...)
}

// abortSteps returns the steps that end the transactions that would hang.
func abortSteps(open []repair.CrashTxn) (list steps.List) {
	for _, t := range open {
		if t.EndedBy != repair.ByOperator {
			continue
		}
		place := fmt.Sprintf("%s-%d at offset %d", t.Topic, t.Partition, t.First)
		if t.Committed() { // an abort would hide committed records
			addTo(&list, steps.Manual, "end hanging transactions", nil, "The committed transaction in %s hangs, and no Kafka tool can commit it. "+
				"kafsck txns on the copies from before the repair prints how to save its records, abort it, and send them again.", place)
			continue
		}
		addTo(&list, steps.Abort, "end hanging transactions", nil, "Abort the transaction in %s, which the coordinator no longer knows. The partition has no commit for it, so this hides its %s from read_committed consumers. If the command finds no open transaction, go on. Before Kafka 3.0, take the command from kafsck txns.",
			place, words.Count(t.Records, "record", "records")).
			Command = visible.Command(append(kafkacmd.Transactions("abort", t.Topic, t.Partition), "--start-offset", fmt.Sprint(t.First))...)
	}
	return list
}
