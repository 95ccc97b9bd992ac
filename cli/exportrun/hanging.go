package exportrun

import (
	"context"
	"fmt"
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/records/export"
	"kafsck/repair/plan"
	"kafsck/verdict/runbook"
)

// judgeTransactions judges the open transactions of a partition, and describes those that are known to be committed.
// The only way to end one may be an abort, and kafsck-restore then has to send its records again.
func (x *Exporter) judgeTransactions(ctx context.Context, p *model.Partition) *txns.Transactions {
	tx := x.judge.Judge(ctx, p)
	proved := x.committedByPlans(p)
	for c := range lists.Pointers(tx.Copies) {
		for t := range lists.Pointers(c.Open) {
			if slices.ContainsFunc(proved, func(o plan.CrashTxn) bool { return o.First == t.First && o.ProducerID == t.ProducerID }) {
				t.Hanging, t.Decision = true, "commit"
				t.ByLaterMarker = false
			}
		}
	}
	x.addCommitted(tx.Committed(p))
	return tx
}

// committedByPlans returns the transactions of a partition that the applied plans have proved to be committed, but
// could not end. The judge gave that answer before the repair, which may have removed the proof.
func (x *Exporter) committedByPlans(p *model.Partition) []plan.CrashTxn {
	if x.proved == nil {
		x.proved = map[string][]plan.CrashTxn{}
		for _, t := range runbook.OpenTransactions(x.appliedPlans()) {
			if name := fmt.Sprintf("%s-%d", t.Topic, t.Partition); t.EndedBy == plan.ByOperator && t.Committed() {
				lists.AppendAt(x.proved, name, t)
			}
		}
	}
	return x.proved[p.Name]
}

func (x *Exporter) hasCommittedHanging(p *model.Partition) bool {
	return len(x.committedByPlans(p)) > 0 || slices.ContainsFunc(p.Hanging, func(h model.Hanging) bool { return h.Committed })
}

// committedHanging returns the committed transactions that hang in a log because no replica has their marker.
func committedHanging(tx *txns.Transactions, log *model.Copy) (list []splitTransaction) {
	for c := range lists.Pointers(tx.Copies) {
		for _, t := range c.Open {
			lacksMarker := t.Hanging && !t.MarkerOnReplica
			if c.Copy == log && lacksMarker && t.IsProvedCommitted() {
				list = append(list, splitTransaction{holder: log, loss: markerLoss, producer: t.ProducerID, from: t.First, to: t.Last + 1, cause: export.CauseMarkerLost, committedElsewhere: true})
			}
		}
	}
	return list
}

// markerLoss stands for the loss of a marker that no copy has.
var markerLoss = &model.Loss{Acknowledged: commitment.AckedUnknown}

// committedElsewhere returns the transactions that a log hides, although the coordinator's log or another partition
// shows their commit.
func (x *Exporter) committedElsewhere(p *model.Partition, log *model.Copy) (list []splitTransaction) {
	if x.trace == nil {
		return nil
	}
	for _, u := range x.trace.Unmarked {
		if u.Partition == p.Name && u.TopicID == p.TopicID && u.From < u.HiddenTo {
			list = append(list, splitTransaction{holder: log, loss: markerLoss, producer: u.ProducerID, from: u.From, to: u.HiddenTo, committedElsewhere: true,
				cause: words.If(u.Aborted, export.CauseAbortedLater, export.CauseMarkerLost)})
		}
	}
	return list
}

// addCommitted describes committed transactions that lack their marker, so that kafsck-restore sends their records.
func (x *Exporter) addCommitted(parts []txns.UnmarkedPart) {
	for _, u := range parts {
		x.committed = lists.AppendNew(x.committed, u.Line())
	}
}
