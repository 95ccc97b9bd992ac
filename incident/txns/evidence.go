package txns

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/lists"
	"kafsck/replica/transactions"
)

// Evidence collects the coordinators' states and the markers, from which Outcome judges a transaction that lacks its
// own marker. The zero value is empty.
type Evidence struct {
	producers map[producerKey]*history
}

type producerKey struct {
	cluster *model.Cluster
	id      int64
}

// history is the evidence about one producer id.
type history struct {
	logged []*topics.LoggedTransaction // by start time
	// loggedSinceMs is the time of the oldest state. Compaction may have removed those before it.
	loggedSinceMs int64
	// bumpsFrom is the first producer epoch from which each transaction is known to have its own epoch (transaction
	// protocol 2).
	bumpsFrom int
	markers   map[int16][]Located // by the producer epochs that are expected
}

// Located is a transaction as one log shows it.
type Located struct {
	transactions.Transaction
	cluster *model.Cluster
	place
	// interrupted means that the log may have lost a marker after the first record. What it shows as one transaction can
	// then be several.
	interrupted bool
}

// Locate describes a transaction of the copy c.
func Locate(p *model.Partition, c *model.Copy, t transactions.Transaction) Located {
	last := max(t.Last, t.Marker)
	crashed := slices.ContainsFunc(p.Crashes, func(x model.Crash) bool {
		return !x.Pending && x.End != nil && t.First < *x.End && *x.End <= last
	})
	return Located{t, p.Cluster, place{p.Topic, p.Number}, crashed || mayBeCutBetween(p, c, t.First, last)}
}

func (at place) String() string { return fmt.Sprint(at.topic, "-", at.number) }

func (e *Evidence) of(cluster *model.Cluster, producer int64) *history {
	key := producerKey{cluster, producer}
	if e.producers == nil {
		e.producers = map[producerKey]*history{}
	}
	if e.producers[key] == nil {
		e.producers[key] = &history{loggedSinceMs: math.MaxInt64, bumpsFrom: math.MaxInt, markers: map[int16][]Located{}}
	}
	return e.producers[key]
}

// loggedEvidence returns what __transaction_state shows. A decision that only a diverged copy has counts if it was
// carried out or replicated, because its producer may otherwise have got an error.
func loggedEvidence(log *topics.TransactionLog) *Evidence {
	e := &Evidence{}
	for i := range log.Transactions {
		if t := &log.Transactions[i]; t.Rules || t.Completed() || (isDecided(t) && wasReplicated(log, t)) {
			e.AddLogged(t)
		}
	}
	return e
}

// homeOf returns the partition of __transaction_state that has a transaction, or nil.
func homeOf(log *topics.TransactionLog, t *topics.LoggedTransaction) *model.Partition {
	home, found := lists.Find(log.Partitions, func(p *topics.InternalPartition) bool {
		return p.Cluster == t.Last.Cluster && p.Number == t.Last.Partition
	})
	if !found {
		return nil
	}
	return home.Story
}

// wasReplicated reports whether every replica that was in sync at the time has had the newest record of a transaction.
func wasReplicated(log *topics.TransactionLog, t *topics.LoggedTransaction) bool {
	home := homeOf(log, t)
	if home == nil {
		return false
	}
	at := &t.Last
	holders := lists.Filter(home.Copies, func(c *model.Copy) bool { return c.Readable() && c.Log.Epochs().At(at.Offset) == at.Epoch })
	if slices.ContainsFunc(holders, func(c *model.Copy) bool { return isBelowWatermark(c, at) }) {
		return true
	}
	state := lists.LastOrNil(lists.Filter(home.Changes, func(c kraft.Change) bool { return c.TimeMs <= at.TimeMs }))
	if state == nil || state.Uncertain || state.LeaderEpoch != at.Epoch {
		return false
	}
	return !slices.ContainsFunc(state.ISR, func(id int32) bool {
		return !slices.ContainsFunc(holders, func(c *model.Copy) bool { return c.Broker.Is(id) })
	})
}

// isBelowWatermark reports whether a holder's high watermark covers a record. A file that is older than the record describes
// what a truncation has removed.
func isBelowWatermark(c *model.Copy, at *topics.RecordRef) bool {
	l := c.Log
	if l.HighWatermark == nil || l.HighWatermarkFile == nil || c.Disk == nil {
		return false
	}
	writtenMs, isDated := model.WatermarkWrittenMs(c)
	return at.Offset < *l.HighWatermark && (!isDated || at.TimeMs <= writtenMs)
}

// AddLogged adds a transaction of __transaction_state. If copies disagree on one, the earlier decision holds: a
// coordinator that has lost its commit aborts the transaction later.
func (e *Evidence) AddLogged(t *topics.LoggedTransaction) {
	h := e.of(t.Last.Cluster, t.ProducerID)
	h.loggedSinceMs = min(h.loggedSinceMs, t.UpdateMs)
	if !isDecided(t) && t.Status != internaltopic.TransactionOngoing {
		return
	}
	at, known := slices.BinarySearchFunc(h.logged, t.StartMs, func(l *topics.LoggedTransaction, ms int64) int { return cmp.Compare(l.StartMs, ms) })
	if known {
		t = merged(h.logged[at], t)
		h.logged[at] = t
	} else {
		h.logged = slices.Insert(h.logged, at, t)
	}
	if t.Committed() && t.ProducerEpoch == t.FirstEpoch+1 {
		h.bumpsFrom = min(h.bumpsFrom, int(t.FirstEpoch))
	}
}

// merged joins two views of a transaction. One of them may have only its first or its last records.
func merged(a, b *topics.LoggedTransaction) *topics.LoggedTransaction {
	both := *b
	overturned := a.Committed() != b.Committed() && a.UpdateMs < b.UpdateMs
	if isDecided(a) && (!isDecided(b) || overturned) {
		both = *a
	}
	both.First = a.First
	if b.First.Offset < a.First.Offset {
		both.First = b.First
	}
	both.FirstEpoch = min(a.FirstEpoch, b.FirstEpoch)
	both.Partitions = slices.Concat(a.Partitions, b.Partitions)
	return &both
}

func isDecided(t *topics.LoggedTransaction) bool {
	return t.Committed() || t.Completed() || t.Status == internaltopic.TransactionPrepareAbort
}

// Expect announces a transaction that is going to be judged. AddMarker keeps only the markers that may belong to one.
func (e *Evidence) Expect(t Located) {
	if h := e.of(t.cluster, t.ProducerID); h.markers[t.ProducerEpoch] == nil {
		h.markers[t.ProducerEpoch] = []Located{}
	}
}

// maxMarkers bounds the markers kept for one producer epoch. The earliest added are dropped, because each partition's
// newest markers come last.
const maxMarkers = 1 << 16

// AddMarker adds a transaction that has ended.
func (e *Evidence) AddMarker(m Located) {
	if m.First < 0 || m.FromIndex {
		return
	}
	h := e.of(m.cluster, m.ProducerID)
	// A coordinator raises the epoch for an abort in every protocol, but for a commit only in protocol 2.
	if m.State == transactions.Committed && m.MarkerEpoch == m.ProducerEpoch+1 && !m.interrupted {
		h.bumpsFrom = min(h.bumpsFrom, int(m.ProducerEpoch))
	}
	if list, expected := h.markers[m.ProducerEpoch]; expected {
		if len(list) == maxMarkers {
			list = slices.Delete(list, 0, maxMarkers/2)
		}
		h.markers[m.ProducerEpoch] = append(list, m)
	}
}
