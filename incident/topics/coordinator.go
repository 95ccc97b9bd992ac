package topics

import (
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica/transactions"
)

// maxDecisions is how many of a producer's newest decisions are kept. Only a decision after the producer's last marker
// in a partition can lack its marker there.
const maxDecisions = 8

// Coordinator is what __transaction_state of one cluster says.
type Coordinator struct {
	unknown string // why the coordinator's state is unknown; "" if at least one partition was read
	// Whole is set if every partition of __transaction_state is among the inputs.
	Whole bool
	// RewoundMs is the latest time at which one of those partitions may have lost its end, or 0.
	RewoundMs int64
	NewestMs  int64 // the time of the newest state, by the coordinators' clocks; -1 if there is none
	producers map[int64]*producerStates
	timeouts  map[abortKey]Timeout
}

// producerStates are the transactional states of one producer id.
type producerStates struct {
	latest     internaltopic.Transaction   // the state of the transactional id that last had this producer id
	decisions  []internaltopic.Transaction // PrepareCommit and PrepareAbort, by UpdateMs
	isLost     bool                        // see Coordinator.HasLost
	hasExpired bool                        // see Coordinator.HasExpired
}

// Latest is the newest state of the transactional id that had a producer id last.
func (w *Coordinator) Latest(producer int64) (internaltopic.Transaction, bool) {
	if p := w.producers[producer]; p != nil {
		return p.latest, true
	}
	return internaltopic.Transaction{}, false
}

// HasLost reports whether the coordinator's log has gone on without the state that Latest returns.
func (w *Coordinator) HasLost(producer int64) bool {
	p := w.producers[producer]
	return p != nil && p.isLost
}

// HasExpired reports whether a tombstone follows the state that Latest returns. Kafka writes one for an idle transactional
// id, and a plan writes one for an id whose markers the partitions reject.
func (w *Coordinator) HasExpired(producer int64) bool {
	p := w.producers[producer]
	return p != nil && p.hasExpired
}

// TransactionalID returns the transactional id that last had a producer id, or "" if that is unknown.
func (w *Coordinator) TransactionalID(producer int64) string {
	s, _ := w.Latest(producer)
	return s.TransactionalID
}

// Decided finds a decision to commit or abort whose marker the partition lacks. Such a decision names the partition,
// and is later than the producer's last marker there. With transaction.version 2 it has the next producer epoch
// (KIP-890).
func (w *Coordinator) Decided(x *transactions.Transaction, p *model.Partition) (internaltopic.Transaction, bool) {
	s := w.producers[x.ProducerID]
	if s == nil {
		return internaltopic.Transaction{}, false
	}
	for i := range slices.Backward(s.decisions) {
		d := &s.decisions[i]
		if (d.ProducerEpoch == x.ProducerEpoch || d.ProducerEpoch == x.ProducerEpoch+1) && d.UpdateMs > x.BeforeMs && IncludesPartition(d, p) {
			return *d, true
		}
	}
	return internaltopic.Transaction{}, false
}

// Coordinators reads __transaction_state once, when first asked.
type Coordinators struct {
	once      sync.Once
	byCluster map[*model.Cluster]*Coordinator
	Errors    []logdir.PathError
}

// Of returns the state of a cluster's coordinators.
func (c *Coordinators) Of(ctx context.Context, t *Source, cl *model.Cluster) *Coordinator {
	c.once.Do(func() { c.read(ctx, t) })
	if w := c.byCluster[cl]; w != nil {
		return w
	}
	return &Coordinator{unknown: "__transaction_state is not among the inputs", NewestMs: -1}
}

func (c *Coordinators) read(ctx context.Context, t *Source) {
	c.byCluster = map[*model.Cluster]*Coordinator{}
	ids := map[*model.Cluster]map[string]*statesOfID{}
	var mu sync.Mutex
	r := internalReader{Source: t, topic: internaltopic.TransactionState, begin: func(read copyToRead) collector {
		mu.Lock()
		defer mu.Unlock()
		if ids[read.p.Cluster] == nil {
			ids[read.p.Cluster] = map[string]*statesOfID{}
		}
		return &stateCollector{read: read, mu: &mu, ids: ids[read.p.Cluster]}
	}}
	topic := r.read(ctx)
	c.Errors = topic.Errors
	for _, p := range topic.Partitions {
		if c.byCluster[p.Cluster] == nil {
			c.byCluster[p.Cluster] = joinStates(ids[p.Cluster], &topic, p.Cluster)
		}
	}
}

// joinStates groups the states of the transactional ids by producer id.
func joinStates(ids map[string]*statesOfID, topic *InternalTopic, cl *model.Cluster) *Coordinator {
	w := &Coordinator{NewestMs: -1, producers: map[int64]*producerStates{}, timeouts: map[abortKey]Timeout{}}
	read, total := topic.Readable(cl), topic.Total(cl)
	if len(read) == 0 {
		w.unknown = "no partition of __transaction_state could be read"
		return w
	}
	damaged := false
	for _, p := range topic.Partitions {
		damaged = damaged || p.Cluster == cl && p.From != nil && p.From.Skipped > 0
		if p.Cluster == cl && p.Story != nil {
			w.RewoundMs = max(w.RewoundMs, p.Story.LastRewind().ToMs)
		}
	}
	// If the number of partitions is unknown, total is 0.
	w.Whole = len(read) == int(total) && !damaged && len(topic.Undecoded) == 0
	for _, s := range ids {
		w.NewestMs = max(w.NewestMs, s.latest.UpdateMs)
		maps.Copy(w.timeouts, s.timeouts)
		for _, id := range s.producers {
			p := w.producers[id]
			if p == nil {
				p = &producerStates{}
				w.producers[id] = p
			}
			if s.latest.UpdateMs >= p.latest.UpdateMs {
				p.latest = s.latest
				p.isLost = s.isLost()
				p.hasExpired = s.hasExpired
			}
		}
		for _, d := range s.decisions {
			if p := w.producers[d.ProducerID]; p != nil {
				p.decisions = append(p.decisions, d)
			}
		}
	}
	for _, p := range w.producers {
		lists.SortStableBy(p.decisions, func(a internaltopic.Transaction) int64 { return a.UpdateMs })
	}
	return w
}

// Why explains why the coordinator has no state for a producer id.
func (w *Coordinator) Why() string {
	switch {
	case w.unknown != "":
		return w.unknown
	case !w.Whole:
		return "not all partitions of __transaction_state are among the inputs"
	}
	return ""
}

// statesOfID holds the states of one transactional id, from all copies.
type statesOfID struct {
	latest    internaltopic.Transaction
	producers []int64 // ids that it had, the newest last
	decisions []internaltopic.Transaction
	timeouts  map[abortKey]Timeout
	// holders are the copies of the partition home in which latest was read.
	home        *InternalPartition
	holders     []*InternalCopy
	leaderEpoch int32 // of the record with latest
	hasExpired  bool  // its last record in the authoritative copy is a tombstone
}

func (s *statesOfID) isLost() bool {
	if s.home.From == nil || slices.Contains(s.holders, s.home.From) {
		return false
	}
	if a := s.home.Story.Asked; a.IsSynced() { // that replica has what its leader has
		// An ordinary failover drops only a state that was not committed, and the coordinator goes on from the one before it.
		return a.State.LeaderEpoch > s.leaderEpoch && s.home.Story.LastRewind().ToMs > 0
	}
	leader := s.home.Ruling.LeaderCopy // in the same epoch, it may only have been copied earlier
	return leader != nil && leader.Readable() && leader.Log.LatestEpoch() > s.leaderEpoch
}

// stateCollector receives the records of one copy.
type stateCollector struct {
	read copyToRead
	mu   *sync.Mutex
	ids  map[string]*statesOfID
}

func (c *stateCollector) record(r *internalRecord) {
	t, ok := r.Transaction()
	if !ok {
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.ids[t.TransactionalID]
	if s != nil && c.read.from {
		s.hasExpired = t.Deleted
	}
	if t.Deleted {
		return // its earlier states still describe its transactions
	}
	if s == nil {
		t.TransactionalID = strings.Clone(t.TransactionalID)
		s = &statesOfID{latest: t}
		c.ids[t.TransactionalID] = s
	}
	t.TransactionalID = s.latest.TransactionalID
	if t.UpdateMs > s.latest.UpdateMs {
		s.holders = s.holders[:0]
	}
	if t.UpdateMs >= s.latest.UpdateMs {
		s.latest = t
		s.home = c.read.p
		s.leaderEpoch = r.epoch
		s.holders = lists.AppendNew(s.holders, c.read.ic)
	}
	for _, id := range []int64{t.PreviousProducerID, t.ProducerID} {
		if id >= 0 && !slices.Contains(s.producers, id) {
			if len(s.producers) >= maxProducersOfID {
				s.producers = slices.Delete(s.producers, 0, 1)
			}
			s.producers = append(s.producers, id)
		}
	}
	s.noteAbort(&t)
	if t.Status == internaltopic.TransactionPrepareCommit || t.Status == internaltopic.TransactionPrepareAbort {
		for d := range lists.Pointers(s.decisions) {
			if d.UpdateMs == t.UpdateMs && d.Status == t.Status && d.ProducerEpoch == t.ProducerEpoch {
				return // seen in another copy
			}
		}
		if len(s.decisions) >= maxDecisions {
			s.decisions = slices.Delete(s.decisions, 0, 1)
		}
		s.decisions = append(s.decisions, t)
	}
}

// maxProducersOfID bounds how many producer ids of one transactional id are remembered: it
// gets a new one after 32,767 epochs, or when it expired.
const maxProducersOfID = 16

func (c *stateCollector) marker(int64, bool, int64, int64) {}
func (c *stateCollector) end()                             {}

// IncludesPartition reports whether a state names the partition.
func IncludesPartition(s *internaltopic.Transaction, p *model.Partition) bool {
	return includes(s.Partitions, p.Topic, p.Number)
}

func includes(list []internaltopic.TopicPartitions, topic string, partition int32) bool {
	return slices.ContainsFunc(list, func(p internaltopic.TopicPartitions) bool {
		return p.Topic == topic && slices.Contains(p.Partitions, partition)
	})
}

func (c *stateCollector) awaitsMarker() bool { return false }
