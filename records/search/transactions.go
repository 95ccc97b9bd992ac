package search

import (
	"kafsck/batch"
	"kafsck/records/dumprecord"
	"kafsck/records/registry"
	"kafsck/replica/visibility"
	"kafsck/segment"
)

// causeNoOutcome is the cause for a record that would match if it were known how its transaction has ended.
const causeNoOutcome registry.Cause = "a transaction whose outcome is not known"

// TransactionState returns the value of transactionState for a record, given also its decoded form.
func (l *Log) TransactionState(rec *dumprecord.Record, r *segment.Record) visibility.TransactionState {
	if marker := rec.Control; marker != nil {
		switch marker.Type {
		case batch.ControlCommit:
			return visibility.Committed
		case batch.ControlAbort:
			return visibility.Aborted
		}
	}
	state := visibility.WithoutLog(r).Transaction
	if state == visibility.None || l.TransactionOf == nil {
		return state
	}
	return l.TransactionOf(r)
}

// transactionOf returns the state of the decoded record. A worker cannot look one up, so it gives up the batch instead.
func (m *Matcher) transactionOf(log *Log, r *segment.Record) visibility.TransactionState {
	if m.isWorker && visibility.WithoutLog(r).Transaction != visibility.None {
		m.part.needsLookup = true
		return visibility.None
	}
	return log.TransactionState(&m.decoded, r)
}

// dependsOnOutcome reports whether m.line has an unknown outcome, and would match with a known one.
func (m *Matcher) dependsOnOutcome() bool {
	if m.line.Transaction != string(visibility.Unknown) {
		return false
	}
	for _, state := range []visibility.TransactionState{visibility.Committed, visibility.Aborted} {
		m.line.Transaction = string(state)
		if m.where.Match(&m.line) {
			return true
		}
	}
	return false
}
