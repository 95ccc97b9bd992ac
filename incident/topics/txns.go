package topics

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/budget"
	"kafsck/internal/lists"
)

// maxLogged is the number of transactions in a copy of __transaction_state beyond which only the newest of each id is
// sure to be kept.
const maxLogged = 500_000

// LoggedTransaction is one transaction in one copy of __transaction_state. After compaction only its last
// record may be left, and Partitions is then empty.
type LoggedTransaction struct {
	TransactionalID string // not escaped
	ProducerID      int64
	// ProducerEpoch is that of the newest record. With transaction protocol 2, the marker has this epoch and the
	// transaction's records have the one before it.
	ProducerEpoch int16
	// FirstEpoch is the one in the first record of the transaction that is left.
	FirstEpoch int16
	Partitions []internaltopic.TopicPartitions // all that were ever part of it
	// Status is that of the newest record. CompleteCommit means that every partition's leader has acknowledged the
	// COMMIT marker. PrepareCommit means that the markers were still being written.
	Status    internaltopic.TransactionStatus
	TimeoutMs int32
	StartMs   int64 // coordinator's clock, -1 none
	UpdateMs  int64
	Deleted   bool      // the id has expired since
	First     RecordRef // of its first record that is left
	Last      RecordRef // of the newest
	// Rules is set if the record is in the authoritative copy, InternalPartition.From.
	Rules bool
}

// Committed reports whether the coordinator decided to commit the transaction, which cannot be undone.
func (t *LoggedTransaction) Committed() bool {
	return t.Status == internaltopic.TransactionPrepareCommit || t.Status == internaltopic.TransactionCompleteCommit
}

// Completed reports whether all its markers were written and acknowledged.
func (t *LoggedTransaction) Completed() bool {
	return t.Status == internaltopic.TransactionCompleteCommit || t.Status == internaltopic.TransactionCompleteAbort
}

// Has reports whether a partition was part of it, by name.
func (t *LoggedTransaction) Has(topic string, partition int32) bool {
	return includes(t.Partitions, topic, partition)
}

// TransactionLog is all that __transaction_state says.
type TransactionLog struct {
	InternalTopic
	// Transactions are sorted by id and record, without duplicates. Ids in state Empty are included.
	Transactions []LoggedTransaction
	// Dropped counts the transactions that exceeded maxLogged. The newest one of an id is never dropped.
	Dropped int64
}

// ByID are the transactions of a transactional id.
func (l *TransactionLog) ByID(id string) []LoggedTransaction {
	return l.where(func(t *LoggedTransaction) bool { return t.TransactionalID == id })
}

// ByProducer are the transactions of a producer id in a cluster.
func (l *TransactionLog) ByProducer(cl *model.Cluster, producerID int64) []LoggedTransaction {
	return l.where(func(t *LoggedTransaction) bool { return t.ProducerID == producerID && t.Last.Cluster == cl })
}

func (l *TransactionLog) where(match func(*LoggedTransaction) bool) (out []LoggedTransaction) {
	for t := range lists.Pointers(l.Transactions) {
		if match(t) {
			out = append(out, *t)
		}
	}
	return out
}

// TransactionLog reads __transaction_state, once.
func (t *Source) TransactionLog(ctx context.Context) *TransactionLog {
	return readOnce(ctx, &t.Cache.mu, &t.Cache.transactions, func() *TransactionLog {
		b := transactionBuilder{l: &TransactionLog{}}
		r := internalReader{Source: t, topic: internaltopic.TransactionState, begin: b.begin}
		b.l.InternalTopic = r.read(ctx)
		b.finish()
		return b.l
	})
}

type transactionBuilder struct {
	mu    sync.Mutex
	l     *TransactionLog
	lists [][]LoggedTransaction // one for each copy
}

func (b *transactionBuilder) begin(read copyToRead) collector {
	return &transactionCollector{b: b, copyToRead: read, newest: map[string]int{}}
}

type transactionCollector struct {
	b *transactionBuilder
	copyToRead
	list   []LoggedTransaction
	newest map[string]int // transactional id to index
}

// record updates the newest transaction of an id, or begins a new one.
func (c *transactionCollector) record(r *internalRecord) {
	t, ok := r.Transaction()
	if !ok {
		return
	}
	at := r.ref(c.p, c.ic)
	i, known := c.newest[t.TransactionalID]
	if t.Deleted {
		if known {
			c.list[i].Deleted, c.list[i].Last = true, at
		}
		return
	}
	if !known || c.list[i].begins(&t) {
		i = len(c.list)
		c.newest[t.TransactionalID] = i
		if i == cap(c.list) {
			c.list = slices.Grow(c.list, i) // append grows a long list by a quarter, and would copy it five times over
		}
		c.list = append(c.list, LoggedTransaction{TransactionalID: t.TransactionalID, ProducerID: t.ProducerID, FirstEpoch: t.ProducerEpoch, StartMs: t.StartMs, First: at, Rules: c.from})
	}
	l := &c.list[i]
	l.ProducerID, l.ProducerEpoch, l.Status, l.TimeoutMs, l.UpdateMs, l.Last = t.ProducerID, t.ProducerEpoch, t.Status, t.TimeoutMs, t.UpdateMs, at
	for _, p := range t.Partitions {
		l.join(p)
	}
	if c.isTooLong(budget.Scale(maxLogged)) {
		c.shorten()
	}
}

// begins reports whether t is the first record of another transaction than l.
func (l *LoggedTransaction) begins(t *internaltopic.Transaction) bool {
	switch {
	case l.Deleted || t.ProducerID != l.ProducerID:
		return true
	case t.Status == internaltopic.TransactionOngoing:
		return l.Status != internaltopic.TransactionOngoing || t.StartMs != l.StartMs
	case t.Status == internaltopic.TransactionEmpty:
		return l.Status != internaltopic.TransactionEmpty
	}
	return l.Completed() && t.StartMs != l.StartMs
}

// join adds partitions to those known.
func (l *LoggedTransaction) join(p internaltopic.TopicPartitions) {
	for known := range lists.Pointers(l.Partitions) {
		if known.Topic == p.Topic {
			known.Partitions = lists.AppendNew(known.Partitions, p.Partitions...)
			return
		}
	}
	l.Partitions = append(l.Partitions, p)
}

// isTooLong reports whether the list exceeds a limit, and enough can go. Otherwise each further record would copy it again.
func (c *transactionCollector) isTooLong(limit int) bool {
	return len(c.list) > limit && c.superseded() > limit/2
}

// superseded counts the transactions that are not the newest of their id.
func (c *transactionCollector) superseded() int { return len(c.list) - len(c.newest) }

// shorten drops the older half of the superseded transactions.
func (c *transactionCollector) shorten() {
	surplus := (c.superseded() + 1) / 2
	c.b.mu.Lock()
	c.b.l.Dropped += int64(surplus)
	c.b.mu.Unlock()
	keep := c.list[:0]
	for i, t := range c.list {
		if c.newest[t.TransactionalID] == i {
			c.newest[t.TransactionalID] = len(keep)
		} else if surplus > 0 {
			surplus--
			continue
		}
		keep = append(keep, t)
	}
	c.list = keep
}

func (c *transactionCollector) end() {
	c.b.mu.Lock()
	defer c.b.mu.Unlock()
	c.b.lists = append(c.b.lists, c.list)
}

// finish sorts the transactions and removes duplicates.
func (b *transactionBuilder) finish() {
	l := b.l
	l.Transactions = slices.Concat(b.lists...)
	slices.SortStableFunc(l.Transactions, func(a, b LoggedTransaction) int {
		rulingFirst := model.BoolToInt(b.Rules) - model.BoolToInt(a.Rules)
		return cmp.Or(strings.Compare(a.Last.Cluster.ID, b.Last.Cluster.ID), strings.Compare(a.TransactionalID, b.TransactionalID),
			cmp.Compare(a.Last.Offset, b.Last.Offset), rulingFirst)
	})
	l.Transactions = slices.CompactFunc(l.Transactions, func(a, b LoggedTransaction) bool {
		return a.Last.Cluster == b.Last.Cluster && a.TransactionalID == b.TransactionalID && a.ProducerID == b.ProducerID &&
			a.StartMs == b.StartMs && a.UpdateMs == b.UpdateMs && a.Status == b.Status && a.Deleted == b.Deleted
	})
}
