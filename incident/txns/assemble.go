package txns

import (
	"cmp"
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
)

// skewMs bounds both the clock difference between two brokers and the time needed to write all markers of one
// transaction.
const skewMs = 500

// anyEpoch stands for the producer epoch of a transaction that is known only from its offset commit.
const anyEpoch = -1

// transaction combines the data that all partitions hold about one transaction.
type transaction struct {
	producer       int64
	epoch          int16
	startMs, endMs int64
	logged         *topics.LoggedTransaction // nil if __transaction_state lacks it
	reads          []read                    // its offset commits
	parts          []*part
	// missing lists the partitions that have no trace of the transaction, although __transaction_state says that it
	// wrote to them.
	missing []*tracedLog
	// doubtful lists the partitions that have no trace of the transaction, but that it may have written to. It is empty
	// if __transaction_state lists all of the transaction's partitions.
	doubtful []*tracedLog
}

func (t *transaction) part(l *tracedLog) *part {
	known, _ := lists.Find(t.parts, func(p *part) bool { return p.log == l })
	return known
}

// decided reports whether __transaction_state shows the transaction as no longer ongoing, and so lists all its
// partitions.
func (t *transaction) decided() bool {
	return t.logged != nil && t.logged.Status != internaltopic.TransactionOngoing
}

func (t *transaction) committed() bool {
	return t.logged != nil && t.logged.Committed() || len(t.reads) > 0 && !t.reads[0].Pending ||
		slices.ContainsFunc(t.parts, func(p *part) bool { return p.committed })
}

// mayHaveLost reports whether l lost its end during the transaction or just before it.
func (t *transaction) mayHaveLost(l *tracedLog) bool {
	return slices.ContainsFunc(l.cuts, func(c cut) bool { return t.endMs+skewMs >= c.beforeMs && t.startMs < c.afterMs })
}

// findLacking fills in t.missing and t.doubtful. It considers the logs that lost their end around the time of the
// transaction and have no trace of it. topics are the topics that the transaction's producer writes to.
func (t *transaction) findLacking(cutLogs []*tracedLog, topics map[string]bool) {
	for _, l := range cutLogs {
		switch {
		case !topics[l.topic] || !t.mayHaveLost(l) || t.part(l) != nil:
		case t.logged != nil && t.logged.Has(l.topic, l.number):
			t.missing = append(t.missing, l)
		case !t.decided():
			t.doubtful = append(t.doubtful, l)
		}
	}
}

// mayLackRecords reports whether some of the transaction's records are, or may be, missing from every disk.
func (t *transaction) mayLackRecords() bool {
	return len(t.missing)+len(t.doubtful) > 0 || slices.ContainsFunc(t.parts, func(p *part) bool { return p.cutShort })
}

// event is either a part that has a marker, or the offset commits of one transaction.
type event struct {
	atMs  int64
	part  *part
	reads []read
}

// takes reports whether an event can belong to the transaction.
func (t *transaction) takes(e *event) bool {
	if e.part == nil {
		return t.reads == nil && (!t.decided() || t.logged.Has(internaltopic.ConsumerOffsets.String(), e.reads[0].OffsetsPartition))
	}
	// If the transaction has no records in a partition, only the marker's producer epoch is known, and that may be one
	// higher.
	p, known := e.part, t.part(e.part.log)
	// A coordinator that gets no answer sends a marker again. It can then arrive during the next transaction, and look like
	// a part of it without records.
	free := known == nil || t.logged != nil && known.from == known.to && p.from < p.to && p.markerMs >= 0
	return (t.epoch == anyEpoch || t.epoch == p.epoch || p.from == p.to && t.epoch+1 == p.epoch) && free &&
		(!t.decided() || t.logged.Has(p.log.topic, p.log.number))
}

func (t *transaction) take(e *event) {
	if t.logged == nil || t.endMs < e.atMs && !t.logged.Completed() {
		t.endMs = max(t.endMs, e.atMs)
	}
	if e.part == nil {
		t.reads = e.reads
		return
	}
	t.parts = slices.DeleteFunc(t.parts, func(p *part) bool { return p.log == e.part.log })
	if t.parts = append(t.parts, e.part); t.epoch == anyEpoch {
		t.epoch = e.part.epoch
	}
}

// producerLog is all that is known of one producer id.
type producerLog struct {
	logged   []*topics.LoggedTransaction
	events   []event
	unmarked []*part
}

// topics returns the topics that the producer has written to.
func (p *producerLog) topics() map[string]bool {
	names := map[string]bool{}
	for _, l := range p.logged {
		for _, x := range l.Partitions {
			names[x.Topic] = true
		}
	}
	for _, e := range p.events {
		if e.part != nil {
			names[e.part.log.topic] = true
		}
	}
	for _, x := range p.unmarked {
		names[x.log.topic] = true
	}
	return names
}

// assemble reconstructs the transactions of a producer. They do not overlap in time: the coordinator begins a
// transaction, its offsets are committed, and then its markers are written.
func (p *producerLog) assemble(producer int64) []*transaction {
	list := p.fromCoordinator()
	logged := len(list)
	lists.SortStableBy(p.events, func(a event) int64 { return a.atMs })
	var current *transaction // the newest transaction that __transaction_state lacks
	for e := range lists.Pointers(p.events) {
		t := nearest(list[:logged], e)
		if t == nil || current != nil && t.startMs < current.startMs {
			// An offset commit precedes the markers, so it begins a new transaction.
			if current == nil || e.part == nil || !current.takes(e) || current.parts != nil && e.atMs > current.endMs+skewMs {
				current = &transaction{producer: producer, epoch: anyEpoch, startMs: e.atMs}
				list = append(list, current)
			}
			t = current
		}
		t.take(e)
	}
	lists.SortStableBy(list, func(a *transaction) int64 { return a.startMs })
	for _, x := range p.unmarked {
		// A part without a marker belongs to the first transaction after the producer's previous marker in that
		// partition.
		e := &event{atMs: x.beforeMs, part: x}
		i := slices.IndexFunc(list, func(t *transaction) bool {
			return t.startMs >= x.beforeMs && t.takes(e) && (!x.cutShort || t.mayHaveLost(x.log))
		})
		if i < 0 {
			i, list = len(list), append(list, &transaction{producer: producer, epoch: anyEpoch, startMs: math.MaxInt64 - 1})
		}
		list[i].take(e)
	}
	return list
}

// fromCoordinator returns the transactions found in any copy of __transaction_state, each once. If the copies disagree,
// a commit wins, because it may have been acknowledged to the producer.
func (p *producerLog) fromCoordinator() (list []*transaction) {
	lists.SortStableBy(p.logged, func(a *topics.LoggedTransaction) int64 { return a.StartMs })
	for _, l := range p.logged {
		t := &transaction{producer: l.ProducerID, epoch: l.FirstEpoch, startMs: l.StartMs, endMs: l.Last.TimeMs, logged: l}
		switch n := len(list); {
		case n == 0 || list[n-1].startMs != l.StartMs:
			list = append(list, t)
		case !list[n-1].decided() || l.Committed() && (!list[n-1].logged.Committed() || l.Completed()):
			list[n-1] = t
		}
	}
	return list
}

// nearest returns the logged transaction during which an event happened, or nil.
func nearest(list []*transaction, e *event) (best *transaction) {
	i, _ := slices.BinarySearchFunc(list, e.atMs, func(t *transaction, ms int64) int { return cmp.Compare(t.startMs, ms+1) })
	least := int64(skewMs)
	for k := max(i-2, 0); k < min(i+1, len(list)); k++ {
		t := list[k]
		distance := max(t.startMs-e.atMs, e.atMs-t.endMs, 0)
		if k == i-1 && !t.logged.Completed() {
			distance = 0 // __transaction_state does not show when the transaction ended
		}
		if distance < least && t.takes(e) {
			best, least = t, distance
		}
	}
	return best
}
