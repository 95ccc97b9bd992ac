package recordlist

import (
	"cmp"
	"context"

	"kafsck/incident/txns"
	"kafsck/replica/visibility"
	"kafsck/report/record"
	"kafsck/segment"
	"kafsck/tui/ui"
	"kafsck/verdict/absence"
)

// rowFacts are the reasons why consumers may not get the record of a row.
type rowFacts struct {
	visibility.Facts
	// compacted takes the place of NotOnLeader if the leader's cleaner has removed the record.
	compacted bool
}

// facts returns the facts of a row. They are zero until they are looked up.
func (r *row) facts() rowFacts {
	found, _ := r.source.facts.Load(r.factsKey())
	facts, _ := found.(rowFacts)
	return facts
}

// factsKey tells the row of a search, whose facts are those of the leader's copy, from the same row in a list.
type factsKey struct {
	at      place
	holders int
}

func (r *row) factsKey() factsKey { return factsKey{r.at, len(r.holders)} }

// outcome returns what became of the transaction of a row, or "" if that is not looked up yet.
func (r *row) outcome() visibility.TransactionState { return r.facts().Transaction }

func (r *row) inTransaction() bool { return r.record != nil && r.record.InTransaction() }

// needsFacts reports whether a lookup is due. Only matches and transactions get one, because it reads more than the screen.
func (r *row) needsFacts() bool {
	return (r.inTransaction() || len(r.holders) > 0) && r.outcome() == ""
}

// outcomesFound is the result of lookUpOutcomes. The facts themselves are stored in the sources.
type outcomesFound struct{ err error }

// lookUpOutcomes returns a task that finds the facts of the rows.
func lookUpOutcomes(rows []*row) ui.Task {
	return func(ctx context.Context) any {
		ui.InBackground(ctx)
		ui.Progress(ctx, "checking the records", 0, false)
		var failed error
		for _, r := range rows {
			facts, err := cmp.Or(leadersAmong(ctx, r.holders), r.source).lookUp(ctx, (*segment.Record)(r.record))
			if ctx.Err() != nil {
				return outcomesFound{ui.ErrStopped}
			}
			if err != nil && err != errNotAnalysed {
				failed = err
			}
			found := rowFacts{Facts: facts}
			if facts.NotOnLeader && !r.lost && r.source.isCompactedOnLeader(ctx, r.record) {
				found.NotOnLeader = false
				found.compacted = true
			}
			r.source.facts.Store(r.factsKey(), found)
		}
		return outcomesFound{failed}
	}
}

// leadersAmong returns the leader's log if it is among those with a record, because a follower may lack a marker. Else it
// returns nil.
func leadersAmong(ctx context.Context, holders []*source) *source {
	for _, s := range holders {
		if p, c, err := s.analysed(ctx); err == nil && c == p.Ruling.LeaderCopy {
			return s
		}
	}
	return nil
}

func (s *source) lookUp(ctx context.Context, r *segment.Record) (visibility.Facts, error) {
	s.lookupLock.Lock()
	defer s.lookupLock.Unlock()
	if s.lookup == nil {
		p, c, err := s.analysed(ctx)
		if err != nil {
			return visibility.WithoutLog(r), err
		}
		hanging := s.partition.inc.TransactionJudge(txns.TransactionOptions{}).HangingIn(ctx, p, c)
		s.lookup = visibility.NewLookup(c.Log, p.Served(), hanging, p.Compacted() || c.Log.Sparse)
	}
	return s.lookup.Of(ctx, r)
}

// isCompactedOnLeader reports whether the leader had a record of this log, and its cleaner has removed it.
func (s *source) isCompactedOnLeader(ctx context.Context, r *record.Record) bool {
	s.lookupLock.Lock()
	defer s.lookupLock.Unlock()
	p, _, err := s.analysed(ctx)
	if err != nil || !p.Ruling.LeaderCopy.Readable() {
		return false
	}
	leader := p.Ruling.LeaderCopy
	epoch := r.Header().PartitionLeaderEpoch
	if ofLeader := leader.Log.Epochs().At(r.Offset); min(epoch, ofLeader) >= 0 && epoch != ofLeader {
		return false
	}
	subject := &absence.Subject{Partition: p, Compared: true}
	for absent, err := range subject.Copy(leader).Between(ctx, r.Offset, r.Offset+1) {
		return err == nil && absent.Reason == absence.Compacted
	}
	return false
}
