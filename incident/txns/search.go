package txns

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"
	"sync"

	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// Search gathers the Evidence of an incident when a transaction first needs it.
type Search struct {
	// Partitions reads the ends of all partitions, whether or not they are selected.
	Partitions func(context.Context) iter.Seq[*model.Partition]

	mu          sync.Mutex
	logged, all *Evidence
	errors      []logdir.PathError
	// blockedIDs is nil until blocked has searched.
	blockedIDs []*coordinated
}

// outcome judges a transaction by __transaction_state and, with markers, by the other partitions too. A failed read
// is returned if it may have hidden the outcome.
func (s *Search) outcome(ctx context.Context, source *topics.Source, t Located, markers bool) (*Outcome, []logdir.PathError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() {
		if ctx.Err() != nil { // what was gathered may be incomplete
			s.logged = nil
			s.all = nil
		}
	}()
	if s.logged == nil {
		s.logged = loggedEvidence(source.TransactionLog(ctx))
	}
	found := s.logged.Outcome(t)
	final := found != nil && found.Committed && !found.ByOneClock
	if final || !markers {
		return found, nil
	}
	if s.all == nil {
		s.all = loggedEvidence(source.TransactionLog(ctx))
		s.addMarkers(ctx)
	}
	if found = s.all.Outcome(t); found == nil {
		return nil, s.errors
	}
	return found, nil
}

// addMarkers reads the markers of all partitions around the times of the transactions that may have lost theirs.
func (s *Search) addMarkers(ctx context.Context) {
	s.errors = nil
	var transactional []*model.Partition
	var times []replica.Span
	for p := range s.Partitions(ctx) {
		found := collect(p)
		if found.Any() {
			transactional = append(transactional, p)
		}
		for _, c := range found.Copies {
			for _, t := range c.Tally.Open {
				if mayHaveLostMarker(p, c.Copy, &t) {
					s.all.Expect(Locate(p, c.Copy, t))
					times = append(times, markerTimes(&t))
				}
			}
		}
	}
	times = spans.Merge(times)
	for _, p := range transactional {
		for _, c := range branches(p) {
			for _, ms := range times {
				s.addMarkersOf(ctx, p, c, ms)
			}
			c.Log.Release()
		}
	}
}

func (s *Search) addMarkersOf(ctx context.Context, p *model.Partition, c *model.Copy, ms replica.Span) {
	for t, err := range c.Log.TransactionsSince(ctx, c.Log.TransactionsBefore(ms.From)) {
		switch {
		case err != nil:
			s.errors = append(s.errors, model.FailedRead(c.Dir, err))
		case t.State == transactions.Open || t.MarkerMs >= ms.To:
			return
		case t.MarkerMs >= ms.From:
			s.all.AddMarker(Locate(p, c, t))
		}
	}
}

// markerTimes returns the times at which the markers of a transaction can have been written.
func markerTimes(t *transactions.Transaction) replica.Span {
	ms := replica.Span{From: max(t.BeforeMs, t.FirstMs) - marginMs, To: math.MaxInt64}
	if t.AfterMs >= 0 {
		ms.From = min(ms.From, t.AfterMs-marginMs)
		ms.To = t.AfterMs + MaxTransactionTimeout.Milliseconds()
	}
	return ms
}

// branches returns the longest copy of each history of a partition.
func branches(p *model.Partition) (list []*model.Copy) {
	copies := p.Directories()
	slices.SortStableFunc(copies, func(a, b *model.Copy) int { return cmp.Compare(b.Log.LogEndOffset, a.Log.LogEndOffset) })
	for _, c := range copies {
		if !slices.ContainsFunc(list, func(longer *model.Copy) bool { return !c.Log.DivergesFrom(longer.Log) }) {
			list = append(list, c)
		}
	}
	return list
}
