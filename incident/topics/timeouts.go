package topics

import "kafsck/format/internaltopic"

// Timeout is a transaction that was aborted after its timeout had passed. The coordinator does that by itself
// (TransactionCoordinator.abortTimedOutTransactions), and records no reason.
type Timeout struct {
	TransactionalID string // not escaped
	StartMs         int64  // by the coordinator's clock
	TimeoutMs       int32
}

// abortKey identifies an abort by what its markers have.
type abortKey struct {
	producer int64
	epoch    int16
}

// TimeoutOf returns the transaction that ran into its timeout, and whose markers have this producer id and epoch.
func (w *Coordinator) TimeoutOf(producer int64, markerEpoch int16) (Timeout, bool) {
	t, found := w.timeouts[abortKey{producer, markerEpoch}]
	return t, found
}

// HasTimeouts reports whether any transaction is known to have run into its timeout.
func (w *Coordinator) HasTimeouts() bool { return len(w.timeouts) > 0 }

// noteAbort keeps a state that shows a timeout. The decision gives the time of the abort. The completion stands in for it
// only after compaction, because it can be much later if the coordinator has moved.
func (s *statesOfID) noteAbort(t *internaltopic.Transaction) {
	isDecision := t.Status == internaltopic.TransactionPrepareAbort
	isCompletion := t.Status == internaltopic.TransactionCompleteAbort
	if t.StartMs < 0 || !(isDecision || isCompletion) {
		return
	}
	for _, d := range s.decisions {
		if isCompletion && d.StartMs == t.StartMs {
			return
		}
	}
	key := abortKey{t.ProducerID, t.ProducerEpoch}
	if _, known := s.timeouts[key]; known || t.UpdateMs-t.StartMs <= int64(t.TimeoutMs) {
		return
	}
	if s.timeouts == nil {
		s.timeouts = map[abortKey]Timeout{}
	}
	s.timeouts[key] = Timeout{TransactionalID: t.TransactionalID, StartMs: t.StartMs, TimeoutMs: t.TimeoutMs}
}
