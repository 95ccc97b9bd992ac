package txns

import (
	"context"
	"fmt"
	"slices"

	"kafsck/epoch"
	"kafsck/incident/internal/model"
	"kafsck/incident/internal/topics"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/words"
	"kafsck/internaltopic"
	"kafsck/logdir"
	"kafsck/replica"
)

// outcomes determines whether a transaction was committed or aborted when a log lacks its marker. Aborting a committed
// transaction would hide committed records, so outcomes looks beyond the coordinator's newest states. It reads only on
// demand.
type outcomes struct {
	ctx    context.Context
	source *topics.Source
	p      *model.Partition
	copies []CopyTransactions
	ended  map[*model.Copy][]replica.Transaction // caches the results of endedIn
	errors []logdir.PathError
}

// heldMarker is a transaction whose marker was found in another copy.
type heldMarker struct {
	replica.Transaction
	in *model.Copy
}

// precedes reports whether the marker was written before a leader epoch began.
func (m *heldMarker) precedes(leaderEpoch int32) bool { return m.in.EpochAt(m.Marker) < leaderEpoch }

// settle corrects the Decision of a transaction of c. Where nothing shows the outcome, it notes whether
// an election may have removed the marker.
func (o *outcomes) settle(c *model.Copy, x *OpenTransaction) {
	logged, isLogged := o.logged(&x.Transaction)
	if isLogged && (x.Decision == "" || x.SinceMs != logged.StartMs) {
		x.Decision = words.If(logged.Committed(), "commit", "abort")
		x.SinceMs, x.SinceCoordinator = logged.StartMs, true
		x.Why = fmt.Sprintf("according to __transaction_state, the coordinator decided to %s it at %s and finished, but this log lacks the marker", x.Decision, words.Time(logged.UpdateMs))
	}
	if m := o.marker(c, &x.Transaction); m != nil {
		x.MarkerTruncated = m.precedes(nextEpoch(c, &x.Transaction))
		x.MarkerOnReplica = isReplica(m.in) && !x.MarkerTruncated && !o.truncatedSince(m.in, &x.Transaction)
		if decision := words.If(m.State == replica.TransactionCommitted, "commit", "abort"); decision != x.Decision {
			x.Decision = decision
			x.Why = fmt.Sprintf("the coordinator decided to %s it: %s has the marker at offset %d, but this log lacks it", decision, m.in.Dir, m.Marker)
		}
		return
	}
	if isLogged {
		return
	}
	if x.LostIn = o.removingElection(c, &x.Transaction); x.LostIn != "" && x.Decision != "" {
		// The log may lack many transactions, and the coordinator's newest decision applies only to the last of them.
		x.Decision, x.SinceMs, x.SinceCoordinator = "", x.FirstMs, false
		x.Why = "according to __transaction_state, the coordinator has finished it, but this log lacks the marker"
	}
}

func isReplica(c *model.Copy) bool { return c.State == replica.Live && !c.Extra }

// truncatedSince reports whether holder is an outdated copy, whose broker has since lost the marker of x.
func (o *outcomes) truncatedSince(holder *model.Copy, x *replica.Transaction) bool {
	return slices.ContainsFunc(o.copies, func(other CopyTransactions) bool { return other.Copy.Broker == holder.Broker && other.lacksEnd(x) })
}

// lacksEnd reports whether x is open in this copy.
func (c *CopyTransactions) lacksEnd(x *replica.Transaction) bool {
	return slices.ContainsFunc(c.TransactionTally.Open, func(t replica.Transaction) bool { return t.ProducerID == x.ProducerID && t.First == x.First })
}

// nextEpoch returns the first leader epoch of c that began after the last record of x, or -1.
func nextEpoch(c *model.Copy, x *replica.Transaction) int32 {
	last := max(x.Last, x.First)
	if start, ok := model.StartAtOrAfter(c, c.EpochAt(last)+1); ok && start > last {
		return max(c.EpochAt(start), epoch.Cache(c.Log.Checkpoint).EpochFor(start))
	}
	return -1
}

// removingElection names an election that may have removed the marker of x from c, or returns "". A clean
// election keeps every marker that the coordinator saw acknowledged, and so does one that confirms the last leader.
func (o *outcomes) removingElection(c *model.Copy, x *replica.Transaction) string {
	written := c.EpochAt(max(x.Last, x.First))
	last := int32(-1)
	for _, change := range o.p.Changes {
		if change.Unclean && change.LeaderEpoch > written && change.Leader != last {
			return fmt.Sprintf("the unclean election of broker %d (leader epoch %d)", change.Leader, change.LeaderEpoch)
		}
		if change.Leader >= 0 {
			last = change.Leader
		}
	}
	recorded := len(o.p.Changes) > 0 && o.p.Changes[0].LeaderEpoch <= written
	if next := nextEpoch(c, x); next >= 0 && !recorded {
		return fmt.Sprintf("the election of leader epoch %d, if that was unclean", next)
	}
	return ""
}

// truncated reports whether c has lost the marker of x in an election, as opposed to not having it yet.
func (o *outcomes) truncated(c *model.Copy, x *replica.Transaction) bool {
	next := nextEpoch(c, x)
	if next < 0 || o.removingElection(c, x) == "" {
		return false
	}
	m := o.marker(c, x)
	return m != nil && m.precedes(next)
}

// marker finds the marker of x in the other copies, preferring a live replica. It returns nil if none has it.
func (o *outcomes) marker(c *model.Copy, x *replica.Transaction) (found *heldMarker) {
	for other := range lists.Pointers(o.copies) {
		if other.lacksEnd(x) {
			continue
		}
		for _, t := range o.endedIn(other.Copy) {
			// If the transaction has more records in the other copy, that copy may have lost the marker too, and the
			// marker found may belong to the producer's next transaction. That is impossible if the other copy did not
			// follow the same election as c.
			next := nextEpoch(c, x)
			own := t.Last == x.Last || next < 0 || other.Copy.EpochAt(t.Marker) < next
			if t.ProducerID == x.ProducerID && own && !t.Doubtful() && (&lack{Transaction: t}).sameAs(x) && (found == nil || !isReplica(found.in)) {
				found = &heldMarker{t, other.Copy}
			}
		}
	}
	return found
}

// endedIn returns the transactions that have ended in c, but are open in another copy.
func (o *outcomes) endedIn(c *model.Copy) []replica.Transaction {
	if list, read := o.ended[c]; read {
		return list
	}
	open, from := map[int64][]replica.Transaction{}, c.Log.LogEndOffset
	for _, other := range o.copies {
		for _, t := range other.TransactionTally.Open {
			open[t.ProducerID], from = append(open[t.ProducerID], t), min(from, t.First)
		}
	}
	var list []replica.Transaction
	for t, err := range c.Log.TransactionsSince(o.ctx, from) {
		if err != nil {
			if o.ctx.Err() == nil {
				o.errors = append(o.errors, model.FailedRead(c.Dir, err))
			}
			break
		}
		ended := t.State == replica.TransactionCommitted || t.State == replica.TransactionAborted
		if ended && slices.ContainsFunc(open[t.ProducerID], func(x replica.Transaction) bool { return t.First >= 0 && t.First <= x.Last && x.First <= t.Last }) {
			list = append(list, t)
		}
	}
	if o.ended == nil {
		o.ended = map[*model.Copy][]replica.Transaction{}
	}
	o.ended[c] = list
	return list
}

// logged finds x among the completed transactions in __transaction_state. With transaction.version 2, the producer
// epoch identifies x. With earlier versions, x is the first transaction in this partition that was decided after the
// producer's previous marker. That match also requires that the producer's timestamps agree, and that compaction has
// kept the preceding state.
func (o *outcomes) logged(x *replica.Transaction) (topics.LoggedTransaction, bool) {
	list := o.source.TransactionLog(o.ctx).ByProducer(o.p.Cluster, x.ProducerID)
	lists.SortStableBy(list, func(a topics.LoggedTransaction) int64 { return a.UpdateMs })
	for i, t := range list {
		if !t.Completed() || t.FirstEpoch != x.ProducerEpoch || t.UpdateMs <= x.BeforeMs || !t.Has(o.p.Topic, o.p.Number) {
			continue
		}
		// A coordinator raises the epoch for an abort in every version, but for a commit only in version 2.
		byEpoch := t.Status == internaltopic.TransactionCompleteCommit && t.ProducerEpoch == x.ProducerEpoch+1
		byTime := t.UpdateMs >= x.LastMs && i > 0 && list[0].UpdateMs <= max(x.BeforeMs, x.FirstMs)
		return t, t.StartMs >= 0 && !x.SpansEpochs() && (byEpoch || byTime)
	}
	return topics.LoggedTransaction{}, false
}
