package txns

import (
	"fmt"
	"math"

	"kafsck/incident/topics"
	"kafsck/replica/transactions"
)

// Outcome is how a transaction ended.
type Outcome struct {
	Committed bool
	// Proof says which record shows it.
	Proof string
	// ByOneClock means that the record was matched by the brokers' clocks or by the producer's, but not by both. That is
	// reason enough to keep the transaction's records, but not to write a marker.
	ByOneClock bool
	// MarkerEpoch is the producer epoch of its markers, and TimeMs the time of the decision.
	MarkerEpoch int16
	TimeMs      int64

	logged *topics.LoggedTransaction // nil if the proof is not from __transaction_state
	// byLaterMarker means that the proof is a marker in another copy, which may be that of a later transaction.
	byLaterMarker bool
}

// Outcome judges a transaction whose marker its log lacks. It returns nil if nothing shows how it ended.
func (e *Evidence) Outcome(t Located) (found *Outcome) {
	if t.SpansEpochs() {
		return nil
	}
	h := e.of(t.cluster, t.ProducerID)
	logged := h.identify(&t)
	if logged != nil && isDecided(logged) {
		found = loggedOutcome(logged)
	}
	reusedMs := h.epochsReusedSince(&t)
	for _, m := range h.markers[t.ProducerEpoch] {
		if m.MarkerMs >= reusedMs {
			continue
		}
		// The first decision is the one that the producer was told. A coordinator that has lost it makes another.
		overrules := found == nil || found.Committed != (m.State == transactions.Committed) && m.MarkerMs < found.TimeMs
		if overrules && h.belongTogether(&t, logged, &m) {
			found = markerOutcome(m.place.String(), &m.Transaction)
		}
	}
	switch {
	case found != nil:
	case t.FromIndex:
		found = &Outcome{MarkerEpoch: t.ProducerEpoch, TimeMs: t.LastMs, Proof: fmt.Sprintf("its .txnindex has an abort at offset %d", t.Marker)}
	case logged == nil:
		if l := h.identifyByOneClock(&t); l != nil && l.StartMs < reusedMs {
			found = loggedOutcome(l)
			found.ByOneClock = true
		}
	}
	return found
}

func loggedOutcome(l *topics.LoggedTransaction) *Outcome {
	return &Outcome{Committed: l.Committed(), MarkerEpoch: l.ProducerEpoch, TimeMs: l.UpdateMs, logged: l,
		Proof: fmt.Sprintf("__transaction_state-%d records it at offset %d", l.Last.Partition, l.Last.Offset)}
}

func markerOutcome(log string, m *transactions.Transaction) *Outcome {
	return &Outcome{Committed: m.State == transactions.Committed, MarkerEpoch: m.MarkerEpoch, TimeMs: m.MarkerMs,
		Proof: fmt.Sprintf("%s has its marker at offset %d", log, m.Marker)}
}

func (h *history) bumps(t *Located) bool { return h.bumpsFrom <= int(t.ProducerEpoch) }

// belongTogether reports whether t and m, which have the same producer epoch, are parts of one transaction. logged is
// the coordinator's record of t, or nil.
func (h *history) belongTogether(t *Located, logged *topics.LoggedTransaction, m *Located) bool {
	switch {
	case m.place == t.place:
		return false
	case h.bumps(t) && m.MarkerEpoch == t.ProducerEpoch+1:
		return true
	case t.interrupted || m.interrupted:
		return false
	case logged == nil:
		return t.WrittenWith(&m.Transaction)
	}
	near := m.BeforeMs <= logged.StartMs+marginMs && logged.StartMs-marginMs <= m.MarkerMs // spares most searches
	return near && h.identify(m) == logged
}

// identify finds a transaction in the coordinator's log, or returns nil. With transaction protocol 2 the producer
// epoch identifies it. With the older protocol many transactions share an epoch, so identify finds the transaction
// during which the partition got the producer's previous marker, and picks the next one. That rule compares the clocks
// of two brokers, so the timestamps of the records must agree as well.
func (h *history) identify(t *Located) *topics.LoggedTransaction {
	var before *topics.LoggedTransaction
	reusedMs := h.epochsReusedSince(t)
	for _, l := range h.logged {
		if !l.Has(t.topic, t.number) || l.StartMs >= reusedMs {
			continue
		}
		follows := before == nil && t.BeforeMs < 0 || t.follows(before) && before.StartMs <= t.FirstMs
		timely := !isDecided(l) || t.LastMs <= l.UpdateMs
		byClocks := follows && timely && t.canBeDated(before, l)
		if l.FirstEpoch == t.ProducerEpoch && (h.bumps(t) || byClocks) {
			return l
		}
		before = l
	}
	return nil
}

// epochsReusedSince returns when a new coordinator began a transaction with a lower producer epoch than that of t, after t's
// records. It had lost its newest states, so whatever has t's epoch from then on is another transaction. The result is the
// largest int64 if nothing shows that.
func (h *history) epochsReusedSince(t *Located) int64 {
	coordinatorEpoch := int32(-1)
	for _, l := range h.logged {
		if l.StartMs <= t.LastMs {
			coordinatorEpoch = max(coordinatorEpoch, l.First.Epoch)
		}
	}
	sinceMs := int64(math.MaxInt64)
	for _, l := range h.logged {
		isOfNewCoordinator := 0 <= coordinatorEpoch && coordinatorEpoch < l.First.Epoch
		if isOfNewCoordinator && l.FirstEpoch < t.ProducerEpoch && t.LastMs+skewMs < l.StartMs {
			sinceMs = min(sinceMs, l.StartMs)
		}
	}
	return sinceMs
}

// identifyByOneClock returns the first decision after the producer's previous marker in the partition, provided that
// compaction has removed none before it. It serves applications that set their own timestamps, and skewed clocks.
func (h *history) identifyByOneClock(t *Located) *topics.LoggedTransaction {
	afterMs := t.BeforeMs
	if afterMs < 0 {
		afterMs = t.FirstMs
	}
	var before *topics.LoggedTransaction
	for _, l := range h.logged {
		if !l.Has(t.topic, t.number) {
			continue
		}
		if l.FirstEpoch != t.ProducerEpoch || isDecided(l) && l.UpdateMs <= afterMs {
			before = l
			continue
		}
		byBrokers := t.follows(before) && t.LastMs <= l.UpdateMs+skewMs
		byProducer := h.loggedSinceMs <= max(t.BeforeMs, t.FirstMs) && t.LastMs <= l.UpdateMs
		if matches := byBrokers || byProducer; matches && isDecided(l) && t.canBeDated(before, l) {
			return l
		}
		break
	}
	return nil
}

// canBeDated reports whether times can show that t is l, which the coordinator's log has next after before. They cannot
// if a new coordinator began or ended l after t's records: it may have lost the transaction that they belong to.
func (t *Located) canBeDated(before, l *topics.LoggedTransaction) bool {
	hasNewLeader := before != nil && before.First.Epoch != l.First.Epoch
	mayBeLost := (hasNewLeader || t.isInGapOf(before)) && t.LastMs+skewMs < l.StartMs
	return !t.interrupted && !mayBeLost && !t.isInGapOf(l)
}

// restartMs is less than a broker takes to restart, and more than a busy coordinator takes to complete a transaction.
const restartMs = 3000

// isInGapOf reports whether a new coordinator may have ended l after the producer's previous marker. If its log has lost
// its end, l seems to last through all the lost transactions. A restart need not change the leader epoch.
func (t *Located) isInGapOf(l *topics.LoggedTransaction) bool {
	return t.follows(l) && (l.First.Epoch != l.Last.Epoch || t.BeforeMs+restartMs < l.Last.TimeMs)
}

// follows reports whether the producer's previous marker was written during l, which may be nil.
func (t *Located) follows(l *topics.LoggedTransaction) bool {
	return l != nil && l.StartMs <= t.BeforeMs && t.BeforeMs <= l.Last.TimeMs
}
