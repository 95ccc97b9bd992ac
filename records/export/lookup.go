package export

import (
	"context"
	"math"

	"kafsck/replica/block"
	"kafsck/replica/visibility"
)

// Transactions looks up what became of the transactions of a log, for batches in any order. It is
// for one goroutine at a time.
type Transactions struct {
	source *Source
	states *visibility.States // nil until the log has been read
}

// Transactions returns a lookup that gives the same states as Records.
func (s *Source) Transactions() *Transactions { return &Transactions{source: s} }

// Of returns the state of a producer's transactional batch. The first call reads the log.
func (t *Transactions) Of(ctx context.Context, producer, baseOffset int64) (visibility.TransactionState, error) {
	s := t.states
	t.states = nil // a failed read leaves s incomplete
	if s == nil {
		s = t.source.newStates()
		if err := s.Load(ctx, math.MinInt64); err != nil {
			return "", err
		}
	}
	state, err := s.Of(ctx, &block.Block{Base: baseOffset, ProducerID: producer})
	if err == nil {
		t.states = s
	}
	return state, err
}
