package txns

import (
	"context"
	"fmt"
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// LaterCommits returns a finding for each transaction that has no marker of its own, and whose records the COMMIT of a later
// one has made readable. It adds those that a later ABORT hides to p.Unproved, and needs p.Missed.
func (j *TransactionJudge) LaterCommits(ctx context.Context, p *model.Partition) (out []finding.Finding) {
	type place struct{ producer, marker int64 }
	seen := map[place]bool{}
	serving := servingCopies(p)
	for _, c := range slices.Concat(serving, withRemoteRecords(p)) {
		parts, err := carriedOver(ctx, c.Log)
		if err != nil {
			p.ReadFailed(c.Dir, err)
		}
		for _, x := range parts {
			at := place{x.ProducerID, x.Marker}
			isExplained := hasOtherFinding(p, c, &x) || isOwnAbort(p, c, &x)
			isServed := x.Last >= c.Log.LogStartOffset && (slices.Contains(serving, c) || isServedRemotely(p, c, &x))
			if seen[at] || !isServed || isExplained {
				continue
			}
			seen[at] = true
			switch outcome := j.ownOutcome(ctx, p, c, x); {
			case x.State == transactions.Aborted && outcome == nil:
				p.Unproved = append(p.Unproved, model.Unproved{ProducerID: x.ProducerID, First: x.First, Last: x.Last, LastEpoch: c.EpochAt(x.Last), Holder: c.Broker, IsHidden: true})
			case x.State == transactions.Aborted:
			case outcome == nil || !outcome.Committed:
				out = append(out, j.laterCommitFinding(ctx, p, c, &x, outcome))
			}
		}
	}
	return out
}

// servingCopies returns the leader's copy, or every replica if the inputs lack that.
func servingCopies(p *model.Partition) []*model.Copy {
	if leader := p.Ruling.LeaderCopy; leader.Readable() {
		return []*model.Copy{leader}
	}
	return p.ReadableLive()
}

// withRemoteRecords returns the copies with segments that the leader has only in the remote tier.
func withRemoteRecords(p *model.Partition) (list []*model.Copy) {
	leader := p.Ruling.LeaderCopy
	if !leader.Readable() || !p.TierOf(leader).HasRemotePart() {
		return nil
	}
	for c := range p.ReadableCopies {
		isOwnLog := c.State == replica.Live || c.State == replica.Deleted
		if isOwnLog && c.Log.LogStartOffset < leader.Log.LogStartOffset {
			list = append(list, c)
		}
	}
	return list
}

// isServedRemotely reports whether the leader's remote part has records of a transaction of c, and its log the same marker.
func isServedRemotely(p *model.Partition, c *model.Copy, x *transactions.Transaction) bool {
	leader := p.Ruling.LeaderCopy
	remote := p.RemotePartOf(leader)
	epochs := slices.Concat(remote.Epochs, leader.Log.Lineage)
	isSame := func(offset int64) bool { return epochs.At(offset) >= 0 && epochs.At(offset) == c.EpochAt(offset) }
	return x.First < remote.To && isSame(x.Last) && isSame(x.Marker)
}

// carriedOver returns Tally.CarriedOver. Bundles of earlier releases lack that list, so their recent transactions
// take its place. Those do not say how many of their records are from the earlier epoch, and Records is then 0.
func carriedOver(ctx context.Context, l *replica.Log) (parts []transactions.Transaction, err error) {
	if l.Txns == nil {
		return nil, nil
	}
	mayLackList := l.FromBundle() && l.Txns.Spanned > 0 && len(l.Txns.CarriedOver) == 0
	if !mayLackList {
		return l.Txns.CarriedOver, nil
	}
	for x, err := range l.Transactions(ctx) {
		if err != nil {
			return nil, err
		}
		// With gaps, the cleaner may have removed all records of the earlier epoch.
		if x.State == transactions.Committed && x.SpansEpochs() && !x.Gap {
			x.Last = max(lastEpochFrom(l, &x)-1, x.First)
			x.LastMs = x.FirstMs
			x.ProducerEpoch = x.FirstEpoch
			x.Records = 0
			parts = append(parts, x)
		}
	}
	return parts, nil
}

// hasOtherFinding reports whether the marker may be missing only from this copy, for a reason that is reported with its cure.
func hasOtherFinding(p *model.Partition, c *model.Copy, x *transactions.Transaction) bool {
	wasMissed := slices.ContainsFunc(p.Missed, func(m *model.Missed) bool {
		return m.Index == c.Index && slices.Contains(m.Transactions, model.MissedTransaction{ProducerID: x.ProducerID, First: x.First})
	})
	hasHole := x.Gap && !p.CompactedAt(x.First)
	return x.Damaged || hasHole || wasMissed
}

// isOwnAbort reports whether an ABORT that is two producer epochs above the last batch belongs to that transaction. Kafka
// 4.0.0 writes such a marker after a timeout, or for a new producer (KAFKA-19367). Only an election or a crash between
// the two could have removed an earlier marker.
func isOwnAbort(p *model.Partition, c *model.Copy, x *transactions.Transaction) bool {
	isTwoHigher := x.State == transactions.Aborted && int(x.MarkerEpoch) == int(x.ProducerEpoch)+2
	if !isTwoHigher || p.Cluster.UsesZooKeeper() { // with ZooKeeper, a leader can keep its epoch after a crash
		return false
	}
	epoch := c.EpochAt(x.Last)
	crashedInEpoch := slices.ContainsFunc(p.Crashes, func(crash model.Crash) bool { return crash.InPlace && crash.LeaderEpoch == epoch })
	return epoch == c.EpochAt(x.Marker) && !crashedInEpoch
}

// ownOutcome returns how the earlier transaction itself has ended, or nil if nothing proves that.
func (j *TransactionJudge) ownOutcome(ctx context.Context, p *model.Partition, c *model.Copy, x transactions.Transaction) *Outcome {
	x.State = transactions.Open
	x.Marker = -1
	x.MarkerEpoch = -1
	x.MarkerMs = -1
	found, _ := j.search.outcome(ctx, j.source, Locate(p, c, x), false)
	if found == nil || found.ByOneClock {
		return nil
	}
	return found
}

func (j *TransactionJudge) laterCommitFinding(ctx context.Context, p *model.Partition, c *model.Copy, x *transactions.Transaction, aborted *Outcome) finding.Finding {
	from := max(x.First, c.Log.LogStartOffset)
	offsets := words.Offsets(from, x.Last+1)
	at := finding.Location{Partition: p.Name, TopicID: p.TopicID, Broker: c.Broker.Name, File: c.Dir, Position: -1, Length: -1, From: from, To: x.Last + 1, Epoch: -1}
	f := finding.Finding{Code: finding.CommittedByLaterTransaction, Severity: finding.Warning, Count: 1, At: at,
		Summary: fmt.Sprintf("read_committed consumers get what producer %d wrote at %s, although that transaction %s", x.ProducerID, offsets, words.If(aborted != nil, "was aborted", "may never have been committed")),
		Next:    check.Next(finding.CommittedByLaterTransaction)}
	if from == x.First {
		f.Records = x.Records
	}
	if closedMs := j.source.Inputs.Options.Known.PastUntilMs(); closedMs > 0 && x.MarkerMs <= closedMs {
		f.Severity = finding.Note
	}
	f.AddClaim("the transaction of producer epoch %d has no marker, so Kafka applies the COMMIT of epoch %d at offset %d to it", x.FirstEpoch, x.MarkerEpoch, x.Marker)
	f.AddClaim("nothing can undo this, so tell the owners of the consuming applications") // the verdict has no step that says so
	if aborted != nil {
		f.AddClaim("it was aborted: %s", aborted.Proof)
	}
	if id := j.TransactionalID(ctx, p, x.ProducerID); id != "" {
		f.AddClaim("transactional id %s", id)
	}
	return f
}
