package opentxn

import (
	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/replica/transactions"
)

// producer holds what the logs show about one producer id.
type producer struct {
	state *topics.LoggedTransaction // what the coordinator loads, or nil if it does not know the id
	epoch int16                     // the highest producer epoch in any partition
	// loadsStale is set if the coordinator will load a state that is stale, because the plan cannot expire it.
	loadsStale bool
	// isBlocked is set if the verdict has found that the partitions reject its markers.
	isBlocked bool
}

type producerKey struct {
	cluster *model.Cluster
	id      int64
}

type producers struct {
	byID    map[producerKey]*producer
	ordered []*producer // producers known to __transaction_state come first, sorted by transactional id
}

func (all *producers) of(cl *model.Cluster, id int64) *producer {
	key := producerKey{cl, id}
	if all.byID[key] == nil {
		all.byID[key] = &producer{epoch: -1}
		all.ordered = append(all.ordered, all.byID[key])
	}
	return all.byID[key]
}

// stale reports whether a partition has seen a later epoch than the coordinator will load.
func (who *producer) stale() bool {
	return who.state != nil && (who.isBlocked || who.epoch > who.state.ProducerEpoch)
}

// coordinatorEnds reports whether the coordinator will send the right marker for an open transaction by itself. It
// aborts whatever it has as ongoing, which may be a later transaction than the one that was committed. That abort uses
// the next epoch, so it also succeeds from a state that is stale by one epoch.
func (who *producer) coordinatorEnds(p *partition, t *transactions.Transaction, committed bool) bool {
	s := who.state
	if s == nil || s.Completed() || s.FirstEpoch != t.ProducerEpoch || !s.Has(p.Topic, p.Number) || committed && !s.Committed() {
		return false
	}
	return !who.stale() || who.loadsStale && s.Status == internaltopic.TransactionOngoing && who.epoch == s.ProducerEpoch+1
}
