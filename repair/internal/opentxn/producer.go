package opentxn

import (
	"fmt"
	"math"
	"slices"

	"kafsck/incident"
	"kafsck/internaltopic"
	"kafsck/replica"
)

// maxMarkers bounds the markers kept for one producer. The earliest added are dropped, because each partition's newest
// markers come last.
const maxMarkers = 1 << 16

// producer holds what the logs show about one producer id.
type producer struct {
	logged []*incident.LoggedTransaction // in the order of the coordinator's log
	state  *incident.LoggedTransaction   // what the coordinator loads, or nil if it does not know the id
	epoch  int16                         // the highest producer epoch in any partition
	// loadsStale is set if the coordinator will load a state that is stale, because the plan cannot expire it.
	loadsStale bool
	// bumpsFrom is the first producer epoch from which each transaction is known to have its own epoch (transaction
	// protocol 2).
	bumpsFrom int
	open      []int16   // the epochs of its open transactions
	markers   []*marker // its finished transactions of those epochs
}

type marker struct {
	replica.Transaction
	in *partition
}

type producerKey struct {
	cluster *incident.Cluster
	id      int64
}

type producers struct {
	byID    map[producerKey]*producer
	ordered []*producer // producers known to __transaction_state come first, sorted by transactional id
}

func (all *producers) of(cl *incident.Cluster, id int64) *producer {
	key := producerKey{cl, id}
	if all.byID[key] == nil {
		all.byID[key] = &producer{epoch: -1, bumpsFrom: math.MaxInt}
		all.ordered = append(all.ordered, all.byID[key])
	}
	return all.byID[key]
}

func (who *producer) addMarker(p *partition, t replica.Transaction) {
	if t.FromIndex || p.extension != nil && t.Marker >= p.extension.End {
		return
	}
	who.epoch = max(who.epoch, t.MarkerEpoch)
	if t.First >= 0 && t.State == replica.TransactionCommitted && t.MarkerEpoch == t.ProducerEpoch+1 {
		who.bumpsFrom = min(who.bumpsFrom, int(t.ProducerEpoch))
	}
	if t.First >= 0 && slices.Contains(who.open, t.ProducerEpoch) {
		if len(who.markers) == maxMarkers {
			who.markers = slices.Delete(who.markers, 0, maxMarkers/2)
		}
		who.markers = append(who.markers, &marker{t, p})
	}
}

// stale reports whether a partition has seen a later epoch than the coordinator will load.
func (who *producer) stale() bool { return who.state != nil && who.epoch > who.state.ProducerEpoch }

// coordinatorEnds reports whether the coordinator will send the right marker for an open transaction by itself. It
// aborts whatever it has as ongoing, which may be a later transaction than the one that was committed. That abort uses
// the next epoch, so it also succeeds from a state that is stale by one epoch.
func (who *producer) coordinatorEnds(p *partition, t *replica.Transaction, committed bool) bool {
	s := who.state
	if s == nil || s.Completed() || s.FirstEpoch != t.ProducerEpoch || !s.Has(p.Topic, p.Number) || committed && !s.Committed() {
		return false
	}
	return !who.stale() || who.loadsStale && s.Status == internaltopic.TransactionOngoing && who.epoch == s.ProducerEpoch+1
}

// decision is the proved outcome of a transaction.
type decision struct {
	commit        bool
	producerEpoch int16 // of its markers
	timeMs        int64
	proof         string
}

// decision returns the outcome of an open transaction, or nil if nothing proves it.
func (who *producer) decision(p *partition, t *replica.Transaction) *decision {
	if t.SpansEpochs() || (t.Damaged || t.Gap && !p.Compacted()) && !p.onlyEndIsCut() {
		return nil // a marker may be missing among its records
	}
	logged := who.identify(p, t)
	if logged != nil && logged.Status != internaltopic.TransactionOngoing {
		return &decision{logged.Committed(), logged.ProducerEpoch, logged.UpdateMs,
			fmt.Sprintf("__transaction_state-%d records it at offset %d", logged.Last.Partition, logged.Last.Offset)}
	}
	for _, m := range who.markers {
		sameEpoch := m.ProducerEpoch == t.ProducerEpoch && m.in != p
		sameLogged := logged != nil && sameEpoch && who.identify(m.in, &m.Transaction) == logged
		if sameLogged || sameEpoch && (who.bumps(t) && m.MarkerEpoch == t.ProducerEpoch+1 || logged == nil && t.WrittenWith(&m.Transaction)) {
			return &decision{m.State == replica.TransactionCommitted, m.MarkerEpoch, m.MarkerMs,
				fmt.Sprintf("%s has its marker at offset %d", m.in.Name, m.Marker)}
		}
	}
	if t.FromIndex {
		return &decision{false, t.ProducerEpoch, t.LastMs, fmt.Sprintf("its .txnindex has an abort at offset %d", t.Marker)}
	}
	return nil
}

func (who *producer) bumps(t *replica.Transaction) bool { return who.bumpsFrom <= int(t.ProducerEpoch) }

// identify finds a partition's transaction in the coordinator's log, or returns nil. With transaction protocol 2 the
// producer epoch identifies it. With the older protocol many transactions share an epoch, so identify finds the
// transaction during which the partition got the producer's previous marker, and picks the next one. That rule compares
// the clocks of two brokers, so the timestamps of the records must agree as well.
func (who *producer) identify(p *partition, t *replica.Transaction) *incident.LoggedTransaction {
	var before *incident.LoggedTransaction
	for _, l := range who.logged {
		decided := l.Committed() || l.Status == internaltopic.TransactionPrepareAbort || l.Status == internaltopic.TransactionCompleteAbort
		if !l.Has(p.Topic, p.Number) || !decided && l.Status != internaltopic.TransactionOngoing {
			continue
		}
		follows := before == nil && t.BeforeMs < 0 || before != nil && before.StartMs <= t.BeforeMs && t.BeforeMs <= before.Last.TimeMs
		timely := (before == nil || before.StartMs <= t.FirstMs) && (!decided || t.LastMs <= l.UpdateMs)
		if l.FirstEpoch == t.ProducerEpoch && (who.bumps(t) || follows && timely) {
			return l
		}
		before = l
	}
	return nil
}
