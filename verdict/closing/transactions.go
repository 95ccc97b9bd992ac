package closing

import (
	"fmt"
	"slices"

	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
	"kafsck/verdict/keep"
)

// addHidden accounts for the committed records that the new log has, but does not show as committed. That happens to a
// transaction whose marker is gone.
func (a *account) addHidden(sources []*model.Copy) {
	commits := slices.Clone(a.commits[a.key])
	for _, x := range a.lacks {
		for producer, list := range a.transactionsOf(x.Copy.Log, x.From) {
			for _, t := range list {
				if t.State == transactions.Committed && t.spans(x.From) && a.holds(x.Copy, t.First) {
					commits = append(commits, txns.UnmarkedPart{ProducerID: producer, From: t.First, To: x.From, ToLeaderEpoch: x.Epoch + 1})
					a.addCommit(x, producer, t)
				}
			}
		}
	}
	for _, t := range commits {
		at := slices.IndexFunc(sources, func(c *model.Copy) bool { return a.holds(c, t.From) && c.Log.LogEndOffset >= t.To })
		if at < 0 || a.stateIn(a.leader.Log, t.ProducerID, t.From) == transactions.Committed {
			continue
		}
		a.from = min(a.from, t.From)
		key := fmt.Sprint(a.key, t.ProducerID)
		own := keep.Intact(a.old, sources[at])
		for epoch, s := range own.Without(own.Without(a.held)).All() {
			if epoch < t.FromLeaderEpoch || epoch >= t.ToLeaderEpoch { // the transaction is in another fork
				continue
			}
			for _, part := range spans.Gaps(a.hidden[key], max(s.From, t.From), min(s.To, t.To)) {
				a.addLack(keep.Piece{Span: part, Epoch: epoch, Copy: sources[at]}, &t.ProducerID)
				a.hidden[key] = spans.Insert(a.hidden[key], part)
			}
		}
	}
}

// addCommit notes which records before a lack the COMMIT marker of t proves. Earlier ones may have lost another marker.
func (a *account) addCommit(x *lack, producer int64, t transaction) {
	lineage := x.Copy.Log.Lineage
	for _, run := range lineage {
		from := max(run.From, t.First)
		if from < x.From && txns.IsOwnMarker(a.old, x.Copy, t.ended(), from, t.ProducerEpoch) {
			a.commits[a.key] = lists.AppendNew(a.commits[a.key], txns.UnmarkedPart{Partition: a.old.Name, ProducerID: producer, ProducerEpoch: t.ProducerEpoch,
				From: from, To: x.From, FromLeaderEpoch: lineage.At(from), ToLeaderEpoch: lineage.At(x.From-1) + 1})
			return
		}
	}
}

// holds reports whether the new leader has the record that a copy has at an offset.
func (a *account) holds(c *model.Copy, offset int64) bool {
	return len(a.held.Lacks(offset, offset+1, c.Log.Epochs().At(offset))) == 0
}

// findOpen finds the transactions that have stayed open since the first evidence.
func (a *account) findOpen(sources []*model.Copy) {
	if a.leader.Log.Txns == nil || a.evidence > 0 {
		return
	}
	for _, t := range a.leader.Log.Txns.Open {
		if a.now.IsCleanedBelowStart(a.leader, &t) {
			continue
		}
		if slices.ContainsFunc(sources, func(c *model.Copy) bool { return a.holds(c, t.First) }) {
			a.Open = append(a.Open, OpenTransaction{a.now.Topic, a.now.Number, t.First})
		}
	}
}

// transaction is the part of a transactions.Transaction that the check needs. A large loss can have a million of them.
type transaction struct {
	First, Last, Marker int64
	State               transactions.State
	ProducerEpoch       int16
	MarkerEpoch         int16
	unlisted            bool // State is assumed, because the bundle lists only newer transactions
}

// ended returns what txns.IsOwnMarker needs.
func (t transaction) ended() *transactions.Transaction {
	return &transactions.Transaction{ProducerEpoch: t.ProducerEpoch, MarkerEpoch: t.MarkerEpoch, Marker: t.Marker}
}

// spans reports whether a transaction that has ended has records below an offset, and its marker not.
func (t transaction) spans(offset int64) bool {
	return 0 <= t.First && t.First < offset && offset <= t.Marker
}

// loadedTransactions are those of one log that end at or after an offset, by producer and in order.
type loadedTransactions struct {
	from       int64
	byProducer map[int64][]transaction
}

func (a *account) transactionsOf(l *replica.Log, from int64) map[int64][]transaction {
	if known, ok := a.transactions[l]; ok && known.from <= from {
		return known.byProducer
	}
	found := loadedTransactions{min(from, a.from), map[int64][]transaction{}}
	for t, err := range l.TransactionsSince(a.ctx, found.from) {
		if err != nil {
			a.failed(l, err)
		} else if t.State == transactions.Open || t.Marker >= found.from {
			found.byProducer[t.ProducerID] = append(found.byProducer[t.ProducerID], transaction{t.First, t.Last, t.Marker, t.State, t.ProducerEpoch, t.MarkerEpoch, false})
		}
	}
	a.transactions[l] = found
	return found.byProducer
}

// stateIn returns the outcome that a producer's next marker after an offset has in a log. Where a bundle does not list
// the transactions, they count as committed, because it lists all that are open.
func (a *account) stateIn(l *replica.Log, producer, offset int64) transactions.State {
	return a.transactionAt(l, producer, offset).State
}

// transactionAt returns the transaction of that marker. Where there is none, its MarkerEpoch means nothing.
func (a *account) transactionAt(l *replica.Log, producer, offset int64) transaction {
	list := a.transactionsOf(l, offset)[producer]
	at, _ := slices.BinarySearchFunc(list, offset, func(t transaction, offset int64) int {
		if t.State != transactions.Open && t.Marker < offset {
			return -1
		}
		return 1
	})
	switch {
	case at < len(list) && (offset >= l.TransactionsFrom() || list[at].First <= offset):
		return list[at]
	case offset < l.TransactionsFrom():
		return transaction{State: transactions.Committed, MarkerEpoch: -1, unlisted: true}
	}
	return transaction{State: transactions.Open}
}

// isAborted reports whether nothing proves that a batch of a transaction in l was committed: neither its own marker in a copy
// of the first evidence, nor a coordinator, another partition or its retry in the new log.
func (a *account) isAborted(l *replica.Log, b *block.Block) bool {
	return a.outcomeOf(l, b) != wasCommitted
}

// outcome is what the first evidence shows about the transaction of a batch.
type outcome int

const (
	wasCommitted      outcome = iota // or the batch is in no transaction
	wasAborted                       // by its own marker
	unmarked                         // no copy has its own marker
	beforeOtherCommit                // the same, and in some log its producer's next marker is a COMMIT
)

func (a *account) outcomeOf(l *replica.Log, b *block.Block) outcome {
	if b.Legacy || !b.Attributes.Transactional() {
		return wasCommitted
	}
	if slices.ContainsFunc(a.commits[a.key], func(t txns.UnmarkedPart) bool {
		return t.Line().Has(b.ProducerID, b.ProducerEpoch, b.Base, b.Epoch)
	}) {
		return wasCommitted
	}
	without := unmarked
	var aborting, unlisted []*replica.Log
	for _, c := range keep.Sources(a.old) {
		if c.Log.Epochs().At(b.Base) != b.Epoch {
			continue
		}
		t := a.transactionAt(c.Log, b.ProducerID, b.Base)
		switch {
		case t.unlisted:
			unlisted = append(unlisted, c.Log)
		case t.State == transactions.Open:
		case !txns.IsOwnMarker(a.old, c, t.ended(), b.Base, b.ProducerEpoch):
			if t.State == transactions.Committed {
				without = beforeOtherCommit
			}
		case t.State == transactions.Committed:
			return wasCommitted
		default:
			aborting = append(aborting, c.Log)
		}
	}
	// A bundle that does not list the transaction may have its commit, unless a copy of the same history shows the abort.
	mayCommit := slices.ContainsFunc(unlisted, func(one *replica.Log) bool {
		return !slices.ContainsFunc(aborting, func(other *replica.Log) bool { return !one.DivergesFrom(other) })
	})
	switch {
	case mayCommit:
		return wasCommitted
	case len(aborting) > 0:
		return wasAborted
	case a.leader == nil || a.recreated():
		return without
	}
	// A marker has the epoch of its transaction, or the next one.
	t := a.transactionAt(a.leader.Log, b.ProducerID, a.from)
	isAnother := t.MarkerEpoch >= 0 && t.MarkerEpoch != b.ProducerEpoch && t.MarkerEpoch != b.ProducerEpoch+1
	switch {
	case t.State != transactions.Committed || isAnother:
		return without
	case a.hasRetry(a.batchesOf(b.ProducerID, t), l, b):
		return wasCommitted
	}
	return beforeOtherCommit
}
