package closing

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/keep"
	"kafsck/internal/base/lists"
	"kafsck/internal/base/spans"
	"kafsck/replica"
)

// account is the closing check of one partition.
type account struct {
	*check
	old, now *incident.Partition
	key      [2]string
	// leader is the new leader's log. It is nil if the topic is not back.
	leader *incident.Copy
	// held are the records of the first evidence that the leader has at their old offsets, or no longer has to have.
	held keep.Holding
	// from is the lowest offset of the new log at which a record can have been written again.
	from         int64
	transactions map[*replica.Log]transactions
	receipts     []receiptRange
	gaps         []*Gap
	pending      []record
}

// recreated reports whether the new log belongs to another topic of the same name.
func (a *account) recreated() bool {
	if a.now == nil {
		return true
	}
	return a.old.TopicID != a.now.TopicID && a.old.TopicID != "" && a.now.TopicID != ""
}

func (a *account) run() {
	a.transactions = map[*replica.Log]transactions{}
	a.from = math.MaxInt64
	a.loadReceipts()
	if a.seen[a.key] == nil {
		a.seen[a.key] = keep.Holding{}
	}
	seen := a.seen[a.key]
	sources := keep.Sources(a.old)
	a.findHeld(sources)
	var absent []keep.Piece
	for _, c := range sources {
		own := keep.Intact(a.old, c)
		own.Remove(math.MinInt64, a.logStart())
		lacked := own.Without(a.held)
		lacked.Merge(a.otherBatches(c, own.Without(lacked)))
		for epoch, s := range lacked.Without(seen).All() {
			absent = append(absent, keep.Piece{Span: s, Epoch: epoch, Copy: c})
			a.from = min(a.from, s.From)
		}
		seen.Merge(lacked)
	}
	for _, x := range absent {
		a.addPiece(x, nil)
	}
	if a.leader != nil {
		a.addHidden(sources, absent)
		a.findOpen(sources)
	}
	a.search()
}

// logStart returns the offset below which retention had removed the records of the first evidence. The new log shows
// where the replicas were only late to do so, unless the topic is gone.
func (a *account) logStart() int64 {
	var starts []int64
	for _, c := range a.old.Directories() {
		starts = append(starts, c.Log.LogStartOffset)
	}
	switch {
	case len(starts) == 0:
		return 0
	case a.recreated():
		return slices.Max(starts)
	}
	return slices.Min(starts)
}

// findHeld finds what the new leader has at the old offsets. In a topic that was created again, that is nothing, unless
// the old directories were adopted.
func (a *account) findHeld(sources []*incident.Copy) {
	a.held = keep.Holding{}
	if a.leader == nil {
		return
	}
	own := keep.Intact(a.now, a.leader)
	if !a.recreated() {
		a.held = own
		return
	}
	for _, c := range sources {
		if same, known := sameBatch(c.Log, a.leader.Log, c.Log.LogEndOffset-1); same && known {
			a.held.Merge(keep.Intact(a.old, c))
		}
	}
}

// otherBatches returns the offsets at which the new log has other batches under the same leader epoch. If two logs have
// parted that way, their last batches of that epoch differ. Logs without epochs can meet again, so all of them are compared.
func (a *account) otherBatches(c *incident.Copy, shared keep.Holding) keep.Holding {
	other := keep.Holding{}
	for epoch, s := range shared.All() {
		if same, known := sameBatch(c.Log, a.leader.Log, s.To-1); epoch >= 0 && (same || !known) {
			continue
		}
		for b, err := range c.Log.Outline(s.From, s.To) {
			if err != nil || b.Summary {
				continue // the bundle does not have these headers
			}
			if same, known := sameBatch(c.Log, a.leader.Log, b.Last); known && !same {
				other.Add(epoch, b.Base, b.Next())
			}
		}
	}
	return other
}

// sameBatch reports whether two logs have the same batch at an offset. known is false if one of them has no intact batch
// there that the cleaner has left unchanged, or if a bundle lacks its header.
func sameBatch(old, now *replica.Log, offset int64) (same, known bool) {
	x := batchAt(old, offset)
	y := batchAt(now, offset)
	known = x != nil && y != nil
	return known && x.SameRecords(y), known
}

func batchAt(l *replica.Log, offset int64) *replica.Block {
	for b, err := range l.Blocks(offset, offset+1) {
		complete := b.Legacy || int64(b.Records) == b.Next()-b.Base && !b.Attributes.DeleteHorizon()
		if err == nil && b.Whole() && complete {
			return &b
		}
	}
	return nil
}

// addHidden accounts for the committed records that the new log has, but does not show as committed. That happens to a
// transaction whose marker is gone.
func (a *account) addHidden(sources []*incident.Copy, absent []keep.Piece) {
	commits := slices.Clone(a.commits[a.key])
	for _, x := range absent {
		for producer, list := range a.transactionsOf(x.Copy.Log, x.From) {
			for _, t := range list {
				if t.State == replica.TransactionCommitted && t.Across(x.From) && a.holds(x.Copy, t.First) {
					commits = append(commits, incident.UnmarkedPart{ProducerID: producer, From: t.First, To: x.From})
				}
			}
		}
	}
	for _, t := range commits {
		at := slices.IndexFunc(sources, func(c *incident.Copy) bool { return a.holds(c, t.From) && c.Log.LogEndOffset >= t.To })
		if at < 0 || a.stateIn(a.leader.Log, t.ProducerID, t.From) == replica.TransactionCommitted {
			continue
		}
		a.from = min(a.from, t.From)
		key := fmt.Sprint(a.key, t.ProducerID)
		own := keep.Intact(a.old, sources[at])
		for epoch, s := range own.Without(own.Without(a.held)).All() {
			for _, part := range spans.Gaps(a.hidden[key], max(s.From, t.From), min(s.To, t.To)) {
				a.addPiece(keep.Piece{Span: part, Epoch: epoch, Copy: sources[at]}, &t.ProducerID)
				a.hidden[key] = spans.Merge(append(a.hidden[key], part))
			}
		}
	}
}

// holds reports whether the new leader has the record that a copy has at an offset.
func (a *account) holds(c *incident.Copy, offset int64) bool {
	return len(a.held.Lacks(offset, offset+1, c.Log.Lineage.At(offset))) == 0
}

// findOpen finds the transactions that have stayed open since the first evidence.
func (a *account) findOpen(sources []*incident.Copy) {
	if a.leader.Log.Txns == nil || a.evidence > 0 {
		return
	}
	for _, t := range a.leader.Log.Txns.Open {
		if slices.ContainsFunc(sources, func(c *incident.Copy) bool { return a.holds(c, t.First) }) {
			a.Open = lists.AppendNew(a.Open, OpenTransaction{a.now.Topic, a.now.Number, t.First})
		}
	}
}

// transactions are those of one log that end at or after an offset, by producer and in order.
type transactions struct {
	from       int64
	byProducer map[int64][]replica.Transaction
}

func (a *account) transactionsOf(l *replica.Log, from int64) map[int64][]replica.Transaction {
	if known, ok := a.transactions[l]; ok && known.from <= from {
		return known.byProducer
	}
	found := transactions{min(from, a.from), map[int64][]replica.Transaction{}}
	for t, err := range l.TransactionsSince(a.ctx, found.from) {
		if err != nil {
			a.failed(l, err)
		} else if t.State == replica.TransactionOpen || t.Marker >= found.from {
			found.byProducer[t.ProducerID] = append(found.byProducer[t.ProducerID], t)
		}
	}
	a.transactions[l] = found
	return found.byProducer
}

// stateIn returns the outcome that a producer's next marker after an offset has in a log. Where a bundle does not list
// the transactions, they count as committed, because it lists all that are open.
func (a *account) stateIn(l *replica.Log, producer, offset int64) replica.TransactionState {
	return a.transactionAt(l, producer, offset).State
}

// transactionAt returns the transaction of that marker. Where there is none, its MarkerEpoch means nothing.
func (a *account) transactionAt(l *replica.Log, producer, offset int64) replica.Transaction {
	list := a.transactionsOf(l, offset)[producer]
	at, _ := slices.BinarySearchFunc(list, offset, func(t replica.Transaction, offset int64) int {
		if t.State != replica.TransactionOpen && t.Marker < offset {
			return -1
		}
		return 1
	})
	switch {
	case at < len(list) && (offset >= l.TransactionsFrom() || list[at].First <= offset):
		return list[at]
	case offset < l.TransactionsFrom():
		return replica.Transaction{State: replica.TransactionCommitted, MarkerEpoch: -1}
	}
	return replica.Transaction{State: replica.TransactionOpen}
}

// isAborted reports whether nothing shows that a batch of a transaction was committed: no copy of the first evidence,
// no coordinator, and no marker that its producer has written to the new log instead.
func (a *account) isAborted(b *replica.Block) bool {
	if b.Legacy || !b.Attributes.Transactional() {
		return false
	}
	proved := slices.ContainsFunc(a.commits[a.key], func(t incident.UnmarkedPart) bool {
		return t.ProducerID == b.ProducerID && t.From <= b.Base && b.Base < t.To
	})
	var states []replica.TransactionState
	for _, c := range keep.Sources(a.old) {
		if c.Log.Lineage.At(b.Base) == b.Epoch {
			states = append(states, a.stateIn(c.Log, b.ProducerID, b.Base))
		}
	}
	if proved || slices.Contains(states, replica.TransactionCommitted) {
		return false
	}
	if slices.Contains(states, replica.TransactionAborted) || a.leader == nil || a.recreated() {
		return true
	}
	// A marker has the epoch of its transaction, or the next one.
	t := a.transactionAt(a.leader.Log, b.ProducerID, a.from)
	isAnother := t.MarkerEpoch >= 0 && t.MarkerEpoch != b.ProducerEpoch && t.MarkerEpoch != b.ProducerEpoch+1
	return t.State != replica.TransactionCommitted || isAnother
}
