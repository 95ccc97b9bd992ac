package opentxn

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/tails"
	"kafsck/incident/topics"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/replica"
	"kafsck/replica/logread"
	"kafsck/replica/transactions"
)

// Resolver collects partitions, and then decides on their open transactions.
type Resolver struct {
	// FromBundles limits the evidence to what every bundle has. Each broker reads its own logs in full, so it could
	// otherwise prove more than the others and write different markers.
	FromBundles bool
	// ReadOnly only reports who must end each transaction. The Result then has no batches.
	ReadOnly bool

	// evidence is what the logs show as the brokers will load them. Only that may lead to a marker.
	evidence     txns.Evidence
	partitions   []*partition
	coordinators map[coordinatorKey]*partition
}

// partition is a partition that has transactions or belongs to __transaction_state.
type partition struct {
	*model.Partition
	extension *tails.Extension // nil unless it crashed
	longest   *model.Copy
	log       *replica.Log               // of longest
	open      []transactions.Transaction // transactions still open at the end of the result
	readOnly  bool
}

type coordinatorKey struct {
	cluster *model.Cluster
	number  int32
}

// Result is the decision.
type Result struct {
	// Batches are to be appended to every replica of a partition.
	Batches      map[*model.Partition][]plan.NewBatch
	Transactions []plan.CrashTxn
	StaleIDs     []plan.StaleID
}

// Add registers a partition. x is its extension, or nil if it did not crash. Add reports whether the Result may have
// batches for the partition.
func (r *Resolver) Add(p *model.Partition, x *tails.Extension) (pending bool) {
	q := &partition{Partition: p, extension: x, readOnly: r.ReadOnly}
	if x != nil && x.Longest != nil {
		q.longest = x.Longest
	} else if c := p.CurrentCopy(); c.Readable() {
		q.longest = c
	} else {
		return false
	}
	q.log = q.longest.Log
	switch {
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
	return p != nil && !p.readOnly && p.extension != nil && p.extension.Complete() && p.log.Epochs().Latest() >= 0
}

// takesMarker reports whether a marker for t can be added. It cannot if another one may be missing among t's records.
// Torn bytes after the last batch do not count, because they are dropped with any marker that they held.
func (p *partition) takesMarker(t *transactions.Transaction) bool {
	hasHole := t.Damaged || t.Gap && !p.Compacted()
	return p.writable() && (!hasHole || p.extension.Replica(p.extension.Longest).From == p.extension.End)
}

// Resolve rereads the transactional logs and reads __transaction_state.
func (r *Resolver) Resolve(read *logread.Reader, inc *incident.Incident) *Result {
	out := &Result{Batches: map[*model.Partition][]plan.NewBatch{}}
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
	judge := inc.TransactionJudge(txns.TransactionOptions{})
	for _, p := range r.partitions {
		for _, t := range p.open {
			// An open transaction is normal in a partition that did not crash, unless its coordinator has lost records.
			who := producers.of(p.Cluster, t.ProducerID)
			if p.extension == nil && !who.stale() {
				continue
			}
			outcome := r.evidence.Outcome(p.locate(t))
			proved := outcome != nil && !outcome.ByOneClock
			if !proved { // a commit that only a diverged copy shows still keeps the records from being given up
				outcome = cmp.Or(judge.Outcome(read.Ctx, p.Partition, p.longest, t), outcome)
			}
			out.end(p, &t, who, outcome, proved && p.takesMarker(&t))
		}
	}
	return out
}

// end decides who ends an open transaction. outcome is nil if it is unknown.
func (out *Result) end(p *partition, t *transactions.Transaction, who *producer, outcome *txns.Outcome, writesMarker bool) {
	x := plan.CrashTxn{Topic: p.Topic, Partition: p.Number, ProducerID: t.ProducerID, First: t.First, Records: t.Records,
		Outcome: plan.TxnUnknown, EndedBy: plan.ByOperator, ProducerEpoch: t.ProducerEpoch, CoordinatorEpoch: max(t.CoordinatorEpoch, 0)}
	if who.state != nil {
		x.TransactionalID = who.state.TransactionalID
	}
	if outcome != nil {
		x.Outcome = plan.TxnAborted
		x.Proof = outcome.Proof
		if outcome.Committed {
			x.Outcome = plan.TxnCommitted
		}
	}
	switch {
	case writesMarker:
		x.EndedBy = plan.ByPlan
		// Reusing the coordinator epoch of the previous marker ensures that no later coordinator is fenced.
		out.append(p, plan.NewBatch{TimeMs: outcome.TimeMs, Marker: &plan.NewMarker{Commit: outcome.Committed, ProducerID: t.ProducerID,
			ProducerEpoch: outcome.MarkerEpoch, CoordinatorEpoch: max(t.CoordinatorBefore, 0)}})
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

// gather fills in r.evidence, and returns the state of each producer.
func (r *Resolver) gather(read *logread.Reader, coordinator *topics.TransactionLog) *producers {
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
		newest[id] = who
		if !t.Deleted {
			who.state = t
			home := r.coordinators[coordinatorKey{t.Last.Cluster, t.Last.Partition}]
			who.isBlocked = home != nil && slices.Contains(home.Blocked, t.TransactionalID)
		}
		r.evidence.AddLogged(t)
	}
	for _, p := range r.partitions {
		p.findOpen(read)
		for _, t := range p.open {
			who := all.of(p.Cluster, t.ProducerID)
			who.epoch = max(who.epoch, t.ProducerEpoch)
			r.evidence.Expect(p.locate(t))
		}
	}
	var recent []transactions.Transaction
	for _, p := range r.partitions {
		addMarker := func(t transactions.Transaction) {
			if !t.FromIndex && (p.extension == nil || t.Marker < p.extension.End) {
				who := all.of(p.Cluster, t.ProducerID)
				who.epoch = max(who.epoch, t.MarkerEpoch)
				r.evidence.AddMarker(p.locate(t))
			}
		}
		recent = recent[:0]
		for t := range logread.Each(read, p.log.Transactions(read.Ctx)) {
			switch {
			case t.State == transactions.Open:
			case r.FromBundles:
				recent = append(recent[max(len(recent)+1-replica.MinBundledTransactions, 0):], t)
			default:
				addMarker(t)
			}
		}
		for _, t := range recent {
			addMarker(t)
		}
		p.log.Release()
	}
	return all
}

func (p *partition) locate(t transactions.Transaction) txns.Located {
	return txns.Locate(p.Partition, p.longest, t)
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
			if t.State == transactions.Open || t.Marker >= end {
				list = append(list, t)
			}
		}
	}
	p.open = lists.Without(list, func(t transactions.Transaction) bool { return t.First < 0 || t.First >= end })
}

// survives reports whether a record of __transaction_state is in the log with which the brokers will start.
func (r *Resolver) survives(t *topics.LoggedTransaction) bool {
	last := &t.Last
	home := r.coordinators[coordinatorKey{last.Cluster, last.Partition}]
	if home == nil || home.extension == nil {
		return t.Rules
	}
	return last.Offset < home.extension.End && !slices.ContainsFunc(home.extension.Replicas, func(x tails.Replica) bool {
		return x.Obstacle == tails.Forked && x.Copy.Broker == last.Broker && home.extension.Longest.EpochAt(last.Offset) != last.Epoch
	})
}
