package runbook

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/broker/kafkacmd"
	"kafsck/incident/finding"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/replica/transactions"
	"kafsck/verdict/closing"
)

// OpenTransactions returns the transactions that the given plans have found open. A plan knows more of their outcome
// than the logs show afterwards.
func OpenTransactions(plans []Planned) (list []plan.CrashTxn) {
	for _, p := range slices.Backward(plans) { // a later plan may have ended what an earlier one left
		var open []plan.CrashTxn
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
func firstOfEach(list []plan.CrashTxn) []plan.CrashTxn {
	type place struct {
		topic     string
		partition int32
		first     int64
	}
	seen := map[place]bool{}
	return slices.DeleteFunc(list, func(t plan.CrashTxn) bool {
		at := place{t.Topic, t.Partition, t.First}
		repeated := seen[at]
		seen[at] = true
		return repeated
	})
}

// hasCommitted reports whether a committed transaction is among those that have to be aborted.
func hasCommitted(open []plan.CrashTxn) bool {
	return slices.ContainsFunc(open, func(t plan.CrashTxn) bool { return t.EndedBy == plan.ByOperator && t.Committed() })
}

// aborts returns the steps that end hanging transactions. It leaves the committed ones to kafsck-restore, which sends
// their records again after the abort. unplanned is set if only the inputs show some of them.
func (r *runbook) aborts() (list steps.List, unplanned bool) {
	open := OpenTransactions(r.plans())
	for _, p := range r.adoptions() {
		open = append(open, p.Transactions...)
	}
	if x := r.check(); x != nil {
		open = slices.DeleteFunc(open, func(t plan.CrashTxn) bool {
			return !slices.Contains(x.Open, closing.OpenTransaction{Topic: t.Topic, Partition: t.Partition, First: t.First})
		})
	}
	planned := len(open)
	for _, h := range r.restart.Hanging {
		if !h.Committed {
			open = append(open, plan.CrashTxn{Topic: h.Topic, Partition: h.Partition, First: h.First, Records: h.Records, EndedBy: plan.ByOperator,
				ProducerID: h.ProducerID, ProducerEpoch: h.ProducerEpoch, CoordinatorEpoch: h.CoordinatorEpoch})
		}
	}
	open = firstOfEach(open)
	unplanned = len(open) > planned
	if r.restores() {
		open = slices.DeleteFunc(open, plan.CrashTxn.Committed)
	}
	txns := OnPaths("FIRST-COPIES")("txns")
	if len(r.Before) > 0 {
		txns = OnPaths(r.Before[0]...)("txns")
	}
	return abortSteps(open, r.restart.Release, txns), unplanned
}

// abortSteps returns the steps that end the transactions that would hang. txns is the command that shows them in
// the first evidence.
func abortSteps(open []plan.CrashTxn, v broker.Version, txns string) (list steps.List) {
	for _, t := range open {
		if t.EndedBy != plan.ByOperator {
			continue
		}
		place := fmt.Sprintf("%s-%d at offset %d", t.Topic, t.Partition, t.First)
		abort := visible.Command(kafkacmd.Abort(v, t.Topic, t.Partition, t.First, t.ProducerID, t.ProducerEpoch, t.CoordinatorEpoch)...)
		if t.Committed() { // an abort would hide committed records
			s := addTo(&list, steps.Manual, "end hanging transactions", nil, "The committed transaction in %s hangs, and no Kafka tool can commit it. read_committed consumers stop there until it is aborted.", place)
			s.Instead = []steps.Alternative{
				{Text: "To keep its records, get the commands that save them, abort it, and send them again. This needs the copies from before the repair:", Command: txns},
				{Text: "Or, if they have been sent again or given up, abort it, which hides them for good:", Command: abort},
			}
			continue
		}
		effect := "which has no marker. No readable record of it was found."
		if t.Records > 0 {
			effect = "which the coordinator no longer knows. The partition has no commit for it, so this hides its " +
				words.Count(t.Records, "record", "records") + " from read_committed consumers."
		}
		s := addTo(&list, steps.Abort, "end hanging transactions", nil, "Abort the transaction in %s, %s If the command finds no open transaction, go on.%s",
			place, effect, words.If(kafkacmd.TransactionsTool.In(v), "", " Take the tool from Kafka 3.0 or later."))
		s.Command = abort
		if t.Outcome != "" && t.Outcome != string(transactions.Aborted) { // the plan has called it unknown
			s.Text += " Either it never committed, or its commit was lost."
		}
	}
	return list
}

// abortsHanging reports whether a step ends a transaction that the inputs prove to hang.
func (r *runbook) abortsHanging() bool {
	isHanging := func(f finding.Finding) bool { return f.Code == finding.HangingTransaction }
	return r.list.Has(steps.Abort) && (len(r.restart.Hanging) > 0 || slices.ContainsFunc(r.restart.Unrepaired, isHanging))
}

// abortSavedCommits ends the committed transactions that hang, once an export has their records. kafsck-restore does that by
// itself only for an incident's folder.
func (r *runbook) abortSavedCommits() {
	for _, h := range r.restart.Hanging {
		if !h.Committed || !r.restores() || r.hasUnsaved() {
			continue
		}
		s := r.add(steps.Abort, "end hanging transactions", nil, "Abort the transaction in %s-%d at offset %d, which has lost its commit marker. The restore sends its records again. "+
			"If the command finds no open transaction, go on.", h.Topic, h.Partition, h.First)
		s.Command = visible.Command(kafkacmd.Abort(r.restart.Release, h.Topic, h.Partition, h.First, h.ProducerID, h.ProducerEpoch, h.CoordinatorEpoch)...)
	}
}

// endWithTxns completes a step for a transaction of unknown outcome. find-hanging also lists a committed transaction that has
// lost its marker, so being listed does not make an abort safe.
const endWithTxns = "end it with the commands that kafsck txns prints. If they include an export, run that first, because the abort may hide committed records."

// askWhetherHanging adds the step for the transactions of which the files show only that they may hang. A restore asks the
// cluster by itself, and the closing check has a step for those that it finds open.
func (r *runbook) askWhetherHanging() {
	partitions := r.restart.MayHang
	isLeftToCheck := r.check() != nil && len(r.check().Open) > 0
	if len(partitions) == 0 || isLeftToCheck || r.restores() {
		return
	}
	for _, p := range partitions[:min(len(partitions), examples)] {
		r.add(steps.Abort, "end hanging transactions", nil, "A transaction in %s may hang. If so, the running cluster lists it 15 minutes after its last record. "+
			"Only then "+endWithTxns, p.Name).Command = visible.Command(kafkacmd.Transactions("find-hanging", p.Topic, p.Number)...)
	}
	if more := len(partitions) - examples; more > 0 {
		r.add(steps.Abort, "end hanging transactions", nil, "Do the same in the other %s, which this lists.", words.Partitions(more)).Command = r.Again("check", "--full")
	}
}
