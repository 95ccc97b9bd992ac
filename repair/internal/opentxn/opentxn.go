package opentxn

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/tails"
	"kafsck/internal/base/lists"
	"kafsck/internal/logs/logread"
	"kafsck/internaltopic"
	"kafsck/repair/internal/plan"
	"kafsck/replica"
)

// Resolver collects partitions, and then decides on their open transactions.
type Resolver struct {
	// FromBundles limits the evidence to what every bundle has. Each broker reads its own logs in full, so it could
	// otherwise prove more than the others and write different markers.
	FromBundles bool
	// ReadOnly only reports who must end each transaction. The Result then has no batches.
	ReadOnly bool

	partitions   []*partition
	coordinators map[coordinatorKey]*partition
}

// partition is a partition that has transactions or belongs to __transaction_state.
type partition struct {
	*incident.Partition
	extension *tails.Extension      // nil unless it crashed
	log       *replica.Log          // the log of the longest replica
	open      []replica.Transaction // transactions still open at the end of the result
	readOnly  bool
}

type coordinatorKey struct {
	cluster *incident.Cluster
	number  int32
}

// Result is the decision.
type Result struct {
	// Batches are to be appended to every replica of a partition.
	Batches      map[*incident.Partition][]plan.NewBatch
	Transactions []plan.CrashTxn
	StaleIDs     []plan.StaleID
}

// Add registers a partition. x is its extension, or nil if it did not crash. Add reports whether the Result may have
// batches for the partition.
func (r *Resolver) Add(p *incident.Partition, x *tails.Extension) (pending bool) {
	q := &partition{Partition: p, extension: x, readOnly: r.ReadOnly}
	if x != nil && x.Longest != nil {
		q.log = x.Longest.Log
	} else if c := p.Ruling.LeaderCopy; c != nil && c.Readable() {
		q.log = c.Log
	}
	switch {
	case q.log == nil:
		return false
	case p.Topic == internaltopic.TransactionState.String():
		if r.coordinators == nil {
			r.coordinators = map[coordinatorKey]*partition{}
		}
		r.coordinators[coordinatorKey{p.Cluster, p.Number}] = q
		return q.writable()
	case q.log.Txns == nil || !q.log.Txns.Any():
		return false
	}
	r.partitions = append(r.partitions, q)
	return q.writable()
}

// writable reports whether a batch can be added after the end of all replicas.
func (p *partition) writable() bool {
	return p != nil && !p.readOnly && p.extension != nil && p.extension.Complete() && p.log.Lineage.Latest() >= 0
}

// onlyEndIsCut reports whether the longest log is intact up to its last batch. Torn bytes after that are dropped
// with any marker that they held.
func (p *partition) onlyEndIsCut() bool {
	extension := p.extension
	return extension != nil && extension.Replica(extension.Longest).From == extension.End
}

// Resolve rereads the transactional logs and reads __transaction_state.
func (r *Resolver) Resolve(read *logread.Reader, inc *incident.Incident) *Result {
	out := &Result{Batches: map[*incident.Partition][]plan.NewBatch{}}
	if len(r.partitions) == 0 {
		return out
	}
	producers := r.gather(read, inc.TransactionLog(read.Ctx))
	for _, who := range producers.ordered {
		if !who.stale() {
			continue
		}
		home := r.coordinators[coordinatorKey{who.state.Last.Cluster, who.state.Last.Partition}]
		if home == nil || home.extension == nil {
			continue // the coordinator's log did not crash, so it was only copied earlier
		}
		who.loadsStale = !home.writable()
		if home.writable() {
			out.append(home, plan.NewBatch{TimeMs: who.state.UpdateMs, Expire: who.state.TransactionalID})
		}
		out.StaleIDs = append(out.StaleIDs, plan.StaleID{TransactionalID: who.state.TransactionalID, Expired: home.writable()})
	}
	for _, p := range r.partitions {
		for _, t := range p.open {
			// An open transaction is normal in a partition that did not crash, unless its coordinator has lost records.
			if who := producers.of(p.Cluster, t.ProducerID); p.extension != nil || who.stale() {
				out.end(p, &t, who)
			}
		}
	}
	return out
}

// end decides on one open transaction.
func (out *Result) end(p *partition, t *replica.Transaction, who *producer) {
	x := plan.CrashTxn{Topic: p.Topic, Partition: p.Number, ProducerID: t.ProducerID, First: t.First, Records: t.Records,
		Outcome: plan.TxnUnknown, EndedBy: plan.ByOperator, ProducerEpoch: t.ProducerEpoch, CoordinatorEpoch: max(t.CoordinatorEpoch, 0)}
	if who.state != nil {
		x.TransactionalID = who.state.TransactionalID
	}
	d := who.decision(p, t)
	if d != nil {
		x.Outcome, x.Proof = plan.TxnAborted, d.proof
		if d.commit {
			x.Outcome = plan.TxnCommitted
		}
	}
	switch {
	case d != nil && p.writable():
		x.EndedBy = plan.ByPlan
		// Reusing the coordinator epoch of the previous marker ensures that no later coordinator is fenced.
		out.append(p, plan.NewBatch{TimeMs: d.timeMs, Marker: &plan.NewMarker{Commit: d.commit, ProducerID: t.ProducerID,
			ProducerEpoch: d.producerEpoch, CoordinatorEpoch: max(t.CoordinatorBefore, 0)}})
	case who.coordinatorEnds(p, t, x.Committed()):
		x.EndedBy = plan.ByCoordinator
	}
	out.Transactions = append(out.Transactions, x)
}

func (out *Result) append(p *partition, n plan.NewBatch) {
	list := out.Batches[p.Partition]
	n.Offset, n.LeaderEpoch = p.extension.End+int64(len(list)), p.extension.Longest.EpochAt(p.extension.End-1)
	out.Batches[p.Partition] = append(list, n)
}

// gather sorts the coordinators' records and the markers by producer.
func (r *Resolver) gather(read *logread.Reader, coordinator *incident.TransactionLog) *producers {
	all := &producers{byID: map[producerKey]*producer{}}
	newest := map[string]*producer{} // by cluster and transactional id
	for t := range lists.Pointers(coordinator.Transactions) {
		if !r.survives(t) {
			continue
		}
		who, id := all.of(t.Last.Cluster, t.ProducerID), fmt.Sprint(t.Last.Cluster.ID, "/", t.TransactionalID)
		if before := newest[id]; before != nil {
			before.state = nil
		}
		if who.logged, newest[id] = append(who.logged, t), who; !t.Deleted {
			who.state = t
		}
		if t.Committed() && t.ProducerEpoch == t.FirstEpoch+1 {
			who.bumpsFrom = min(who.bumpsFrom, int(t.FirstEpoch))
		}
	}
	for _, p := range r.partitions {
		p.findOpen(read)
		for _, t := range p.open {
			who := all.of(p.Cluster, t.ProducerID)
			who.open, who.epoch = append(who.open, t.ProducerEpoch), max(who.epoch, t.ProducerEpoch)
		}
	}
	var recent []replica.Transaction
	for _, p := range r.partitions {
		recent = recent[:0]
		for t := range logread.Each(read, p.log.Transactions(read.Ctx)) {
			switch {
			case t.State == replica.TransactionOpen:
			case r.FromBundles:
				recent = append(recent[max(len(recent)+1-replica.MinBundledTransactions, 0):], t)
			default:
				all.of(p.Cluster, t.ProducerID).addMarker(p, t)
			}
		}
		for _, t := range recent {
			all.of(p.Cluster, t.ProducerID).addMarker(p, t)
		}
		p.log.Release()
	}
	return all
}

// findOpen lists the transactions that have records but no marker in the result. A .txnindex can survive a crash that
// its marker does not, so a transaction that the log counts as aborted may be among them.
func (p *partition) findOpen(read *logread.Reader) {
	list, end := p.log.Txns.Open, int64(math.MaxInt64)
	if p.extension != nil {
		end = p.extension.End
	}
	partlyRead := len(p.log.Unread) > 0 && !p.log.FromBundle() // Txns may lack a transaction that began in a skipped range
	if partlyRead || p.extension != nil && (p.log.Txns.AbortedByIndex > 0 || p.log.HasFlaws()) {
		list = nil
		for t := range logread.Each(read, p.log.Transactions(read.Ctx)) {
			if t.State == replica.TransactionOpen || t.Marker >= end {
				list = append(list, t)
			}
		}
	}
	p.open = lists.Without(list, func(t replica.Transaction) bool { return t.First < 0 || t.First >= end })
}

// survives reports whether a record of __transaction_state is in the log with which the brokers will start.
func (r *Resolver) survives(t *incident.LoggedTransaction) bool {
	last := &t.Last
	home := r.coordinators[coordinatorKey{last.Cluster, last.Partition}]
	if home == nil || home.extension == nil {
		return t.Rules
	}
	return last.Offset < home.extension.End && !slices.ContainsFunc(home.extension.Replicas, func(x tails.Replica) bool {
		return x.Obstacle == tails.Forked && x.Copy.Broker == last.Broker && home.extension.Longest.EpochAt(last.Offset) != last.Epoch
	})
}
