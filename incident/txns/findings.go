package txns

import (
	"context"
	"fmt"
	"slices"

	"kafsck/broker/kafkacmd"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/replica"
	"kafsck/replica/anomaly"
)

// HangingTransaction is the finding code for an open transaction that will never end on its own.
const HangingTransaction finding.Code = finding.HangingTransaction

// maxHangingFindings limits the findings for one copy. The last finding counts the remaining transactions.
const maxHangingFindings = 100

// Findings returns a finding for every hanging transaction on a live replica, and sets p.Hanging. It does not compare
// markers between replicas; kafsck txns and kafsck diff do that.
func (j *TransactionJudge) Findings(ctx context.Context, p *model.Partition) (out []finding.Finding) {
	tx := collect(p)
	if !tx.anyOpen() {
		return nil
	}
	j.judgeOpen(ctx, p, tx, true)
	p.Errors = append(p.Errors, slices.Concat(j.Errors(), tx.Errors)...) // a failed read can hide a hanging transaction
	for c := range lists.Pointers(tx.Copies) {
		if !isReplica(c.Copy) {
			continue
		}
		n := 0
		for x := range lists.Pointers(c.Open) {
			if !x.Hanging {
				continue
			}
			if n++; n > maxHangingFindings {
				lists.LastOrNil(out).Count++
				continue
			}
			f := j.finding(p, c, x)
			out = append(out, f)
			addUnproved(p, c.Copy, x)
			listed := slices.ContainsFunc(p.Hanging, func(h model.Hanging) bool { return h.First == x.First })
			// The export saves the committed first part of a transaction that the producer has continued in a later epoch.
			decided := x.LostIn == "" && (!x.SpansEpochs() || x.MarkerTruncated && x.Decision == "commit")
			// kafsck-restore asks the running coordinator before it aborts a committed one.
			hangs := f.Severity == finding.Damage || (x.Basis == ByFault && x.IsProvedCommitted())
			needsAbort := hangs && !x.MarkerOnReplica && decided
			if !listed && needsAbort {
				p.Hanging = append(p.Hanging, hangingOf(c.Copy, x))
			}
		}
	}
	return out
}

func hangingOf(c *model.Copy, x *OpenTransaction) model.Hanging {
	h := model.Hanging{ProducerID: x.ProducerID, ProducerEpoch: x.ProducerEpoch, CoordinatorEpoch: x.CoordinatorEpoch, First: x.First, Holder: c.Broker}
	h.Deleted = x.ReadableFrom - x.First
	h.Committed = x.HasCommittedRecords()
	if !x.IsDeleted() {
		h.Records = x.Records
	}
	return h
}

// addUnproved lists a transaction of unknown outcome once. It takes the leader's, or else that of the longest replica.
func addUnproved(p *model.Partition, c *model.Copy, x *OpenTransaction) {
	isFollower := p.Ruling.LeaderCopy != nil && p.Ruling.LeaderCopy != c
	hasRecords := x.Records > 0 && x.Last >= c.Log.LogStartOffset
	if isFollower || !hasRecords || x.HasProvedOutcome() {
		return
	}
	found := model.Unproved{ProducerID: x.ProducerID, First: x.First, Last: x.Last, LastEpoch: c.EpochAt(x.Last), Holder: c.Broker}
	if at := slices.IndexFunc(p.Unproved, func(u model.Unproved) bool { return u.ProducerID == x.ProducerID }); at < 0 {
		p.Unproved = append(p.Unproved, found)
	} else if x.Last > p.Unproved[at].Last {
		p.Unproved[at] = found
	}
}

func (t *Transactions) anyOpen() bool {
	return slices.ContainsFunc(t.Copies, func(c CopyTransactions) bool { return len(c.Tally.Open) > 0 })
}

func (j *TransactionJudge) finding(p *model.Partition, c *CopyTransactions, x *OpenTransaction) finding.Finding {
	at := finding.Location{Partition: p.Name, TopicID: p.TopicID, Broker: c.Copy.Broker.Name, Position: x.Position, Length: -1, From: x.First, To: max(x.Last, x.First) + 1, Epoch: -1}
	if x.Segment >= 0 {
		at.File = c.Copy.Log.Segments[x.Segment].Log.Path
	}
	f := finding.Finding{Code: HangingTransaction, Severity: finding.Damage, Count: 1, At: at,
		Summary: fmt.Sprintf("the transaction of producer %d (epoch %d) that starts at offset %d is hanging, so read_committed consumers stop at offset %d", x.ProducerID, x.ProducerEpoch, x.First, c.FirstUnstable),
		Next:    "On the running cluster: " + visible.Command(AbortCommand(p, x)...) + " (check it first with describe-producers; kafsck txns prints the command for brokers before 3.0)."}
	isUnproved := x.Basis == ByFault || x.Basis == ByFileTimes
	if isUnproved || (x.Basis == ByClocks && j.opt.assumed) {
		switch {
		case x.Basis == ByFault:
			f.Severity = finding.Warning
		case x.Basis == ByClocks && x.OpenMs <= fileTimes.Milliseconds():
			f.Severity = finding.Warning // brokers may allow far more than the default
		case x.Basis == ByFileTimes && (!closedCleanly(c.Copy.Log) || x.Uncertain != ""):
			f.Severity = finding.Note
		}
		f.Next = "Ask the running cluster first: " + visible.Command(p.Cluster.Secured(kafkacmd.Transactions("find-hanging", p.Topic, p.Number))...) + ". Abort the transaction only if that command lists it; kafsck txns prints the abort command."
		f.Summary = fmt.Sprintf("the transaction of producer %d (epoch %d) that starts at offset %d has no marker and may be hanging; read_committed consumers stop at offset %d", x.ProducerID, x.ProducerEpoch, x.First, c.FirstUnstable)
	}
	switch {
	case x.Decision == "commit" && x.MarkerOnReplica:
		f.Next = "Do not abort the transaction, because the coordinator committed it. Use kafsck txns and kafsck diff to find a replica that has the marker, and make that replica the leader."
	case x.IsDeleted(): // an abort hides nothing
	case x.Decision == "commit":
		f.Next = "Do not abort the transaction yet, because the coordinator committed it. kafsck txns shows how to keep its records."
	case x.LostIn != "":
		f.Next = "Do not abort the transaction yet: it may have been committed, and its marker lost in " + x.LostIn + ". kafsck txns shows what decides that."
	}
	f.AddClaim("%s", x.Why)
	if x.TransactionalID != "" {
		f.AddClaim("transactional id %s", x.TransactionalID)
	}
	if x.Uncertain != "" {
		f.AddClaim("uncertain: %s", x.Uncertain)
	}
	return f
}

// closedCleanly reports whether the broker left a shutdown marker, flushed everything, or trimmed the
// active index (AbstractIndex.close). After a kill, an open transaction continues at the next start, and
// only looks old if the copy lost its file times.
func closedCleanly(l *replica.Log) bool {
	if l.Partition.LogDir.CleanShutdown || l.RecoveryPoint != nil && *l.RecoveryPoint >= l.LogEndOffset {
		return true
	}
	last := len(l.Segments) - 1
	if last < 0 || l.Segments[last].Index == nil || l.Segments[last].Index.Size == 0 {
		return false
	}
	return !l.Anomalies.Any(func(a anomaly.Anomaly) bool {
		return a.Segment == last && (a.Kind == anomaly.IndexNotTrimmed || a.Kind == anomaly.IndexFullOfZeros || a.Kind == anomaly.IndexStale)
	})
}
