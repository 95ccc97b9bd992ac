package restore

import (
	"kafsck/cmd/kafsck-restore/lostfile"
	"kafsck/records/receipt"
	"kafsck/replica/visibility"
)

// This file holds back the records of which neither the export nor the live log proves that they have to be sent.

var (
	withoutLeader = suspect{isMarked: isTransactional,
		why: "They are from transactions, and this export was made without the leader's log. It cannot show which of them a pipeline has written again, or which were committed after the election."}
	withoutOutcome = suspect{isMarked: func(r *lostfile.Record) bool { return r.IsUnproved },
		why: "No file of this broker proves whether their transaction was committed. Their producer knows, and so does its partition of __transaction_state."}
)

const whyEqual = "A producer has written equal records with the same timestamp since. It gives every record that timestamp, so they may be new ones, and not retries."

func isTransactional(r *lostfile.Record) bool { return r.State != visibility.None }

func (p *Partition) holdUnproved() error {
	if equal := p.records.MayBeRetried(); len(equal) > 0 {
		if err := p.hold(suspect{isMarked: func(r *lostfile.Record) bool { return equal[r.Index] }, why: whyEqual}); err != nil {
			return err
		}
	}
	switch {
	case p.Lost.IsWithoutLeader() && !p.redirected():
		return p.holdWithKeys(withoutLeader)
	case len(p.Lost.Unproved()) > 0:
		return p.holdWithKeys(withoutOutcome)
	}
	return nil
}

// holdWithKeys is hold for records that can be the last ones of their keys. Once those are given up, the earlier ones are sent.
func (p *Partition) holdWithKeys(s suspect) (err error) {
	if p.topic.Compacted && !p.isGivenUp() {
		if s.isMarked, err = p.withKeysOf(s.isMarked); err != nil {
			return err
		}
	}
	return p.hold(s)
}

// AwaitsLeadersLog reports whether some records are held back that an export with the leader's log can decide.
func (r *Restore) AwaitsLeadersLog() bool {
	for p := range r.All() {
		if p.Lost.IsWithoutLeader() && p.Outcomes()[receipt.Held] > 0 {
			return true
		}
	}
	return false
}
