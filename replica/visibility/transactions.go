package visibility

import (
	"cmp"
	"context"
	"iter"
	"math"
	"slices"

	"kafsck/internal/budget"
	"kafsck/internal/lists"
	"kafsck/replica"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
)

// TransactionState says what became of the transaction that a record is part of.
type TransactionState string

// The transaction states. A transaction marker has the state with which it ended the transaction.
const (
	None      TransactionState = "none" // not written in a transaction
	Committed TransactionState = "committed"
	Aborted   TransactionState = "aborted"
	Open      TransactionState = "open"    // no marker ends it in this copy
	Hanging   TransactionState = "hanging" // open, and nothing known will end it
	// Unknown means that the marker may have been in unreadable bytes or among missing offsets, or that more
	// transactions were open at once than can be tracked.
	Unknown TransactionState = "unknown"
)

// maxAborted limits how many aborted transactions are held in memory at once. Each needs 40 bytes. A log with more is
// read again for each further set.
var maxAborted = budget.Threshold(1<<20, 4)

// span is the inclusive offset range of a transaction, or of a part of one.
type span struct {
	first, last int64
	state       TransactionState
}

// States looks up the outcomes of a log's transactions. It is meant for lookups in ascending offset order.
type States struct {
	log       *replica.Log
	hanging   func(producer, first int64) bool // nil if it is unknown which transactions hang
	compacted bool

	from, to int64            // the loaded transactions cover offsets [from, to)
	ended    map[int64][]span // spans that were aborted or whose outcome is unknown, by producer id, in ascending order
	open     map[int64]span   // by producer id; last is the largest int64
	more     bool             // more transactions were open at once than can be tracked
	none     bool             // the log has no transactions

	firstOpen map[int64]int64 // by producer id; see firstOfOpen
	damaged   damagedBatch    // the last one that was looked up

	// stopsEarly makes a load end soon after the marker that a lookup needs. lastMarker then says, by producer id, up to
	// where the outcomes are loaded.
	stopsEarly bool
	lastMarker map[int64]int64
	lastLoaded int64 // the highest of those markers
	ahead      int   // how many more transactions a load takes
}

// NewStates begins the lookups. hanging may be nil. compacted means that gaps in the offsets come from the cleaner.
func NewStates(log *replica.Log, hanging func(producer, first int64) bool, compacted bool) *States {
	s := &States{log: log, hanging: hanging, compacted: compacted, to: math.MinInt64}
	if t := log.Txns; t != nil {
		s.none = !log.HasTransactions()
		s.more = t.Overflow
	}
	return s
}

// NewStatesOnDemand is NewStates for a few lookups, or for a log that a quick read has given. It reads only from a batch to
// its marker.
func NewStatesOnDemand(log *replica.Log, hanging func(producer, first int64) bool, compacted bool) *States {
	s := NewStates(log, hanging, compacted)
	s.stopsEarly = true
	s.none = s.none && log.UnreadBytes() == 0
	return s
}

// Of returns the state of a transactional batch. An error means that a read failed.
func (s *States) Of(ctx context.Context, b *block.Block) (TransactionState, error) {
	state, err := s.ofTracked(ctx, b)
	isInTrackedSpan := state == Aborted || state == Open || state == Hanging
	if err != nil || isInTrackedSpan || b.Flaws&(block.BadCRC|block.Unreadable) == 0 {
		return state, err
	}
	return s.ofDamaged(ctx, b)
}

// ofTracked looks a batch up in the transactions that the intact batches show. One that is in no span counts as committed.
func (s *States) ofTracked(ctx context.Context, b *block.Block) (TransactionState, error) {
	if s.none {
		return None, nil
	}
	if !s.covers(b) {
		if err := s.loadFor(ctx, b); err != nil {
			s.to = math.MinInt64
			return "", err
		}
	}
	in := func(x span) bool { return x.first <= b.Base && b.Base <= x.last }
	list := s.ended[b.ProducerID]
	// Only the first span that ends at or after the batch can contain it.
	i, _ := slices.BinarySearchFunc(list, b.Base, func(x span, at int64) int { return cmp.Compare(x.last, at) })
	if i < len(list) && in(list[i]) {
		return list[i].state, nil
	}
	if x, ok := s.open[b.ProducerID]; ok && in(x) {
		if s.hanging != nil && s.hanging(b.ProducerID, s.firstOfOpen(b.ProducerID, x)) {
			return Hanging, nil
		}
		return Open, nil
	}
	lacksMarker := s.stopsEarly && s.lastMarker[b.ProducerID] <= b.Base // The batch may be damaged.
	if s.more || lacksMarker || b.Base < s.log.TransactionsFrom() {
		return Unknown, nil
	}
	return Committed, nil
}

func (s *States) covers(b *block.Block) bool {
	if b.Base < s.from || b.Base >= s.to {
		return false
	}
	reachedEnd := !s.stopsEarly || s.lastLoaded == math.MaxInt64
	return reachedEnd || s.lastMarker[b.ProducerID] > b.Base
}

// firstOfOpen returns the first offset of an open transaction, which a load that began inside it has not seen.
func (s *States) firstOfOpen(producer int64, loaded span) int64 {
	if s.firstOpen == nil && s.log.Txns != nil {
		s.firstOpen = map[int64]int64{}
		for _, t := range slices.Backward(s.log.Txns.Open) {
			s.firstOpen[t.ProducerID] = t.First
		}
	}
	if first, found := s.firstOpen[producer]; found {
		return first
	}
	return loaded.first
}

// maxAhead limits the transactions that are loaded although no lookup has asked for them yet.
const maxAhead = 1 << 14

// loadFor loads the outcome of a batch. While lookups follow each other closely, each load takes more than the last.
func (s *States) loadFor(ctx context.Context, b *block.Block) error {
	if !s.stopsEarly {
		return s.Load(ctx, b.Base)
	}
	isClose := b.Base >= s.from && b.Base-s.lastLoaded <= s.lastLoaded-s.from
	s.ahead = min(2*s.ahead+1, maxAhead)
	if !isClose || s.lastMarker == nil {
		s.ahead = 0
	}
	s.lastMarker = map[int64]int64{}
	return s.load(b.Base, func(yield func(transactions.Transaction, error) bool) {
		left := s.ahead
		for t, err := range s.log.TransactionsAt(ctx, b.Base) {
			if !yield(t, err) {
				return
			}
			if t.State == transactions.Open || t.First < 0 {
				continue
			}
			s.lastMarker[t.ProducerID] = t.Marker
			s.lastLoaded = t.Marker
			if s.lastMarker[b.ProducerID] > b.Base {
				if left == 0 {
					return
				}
				left--
			}
		}
		s.lastLoaded = math.MaxInt64
	})
}

// Load reads the transactions from offset from onward, as many as maxAborted allows.
func (s *States) Load(ctx context.Context, from int64) error {
	return s.load(from, s.log.TransactionsSince(ctx, from))
}

func (s *States) load(from int64, all iter.Seq2[transactions.Transaction, error]) error {
	type part struct {
		producer int64
		span
	}
	var list []part
	s.from = from
	s.ended, s.open, s.to = map[int64][]span{}, map[int64]span{}, math.MaxInt64
	for t, err := range all {
		if err != nil {
			return err
		}
		switch {
		case t.First < 0 || t.First >= s.to:
		case t.State == transactions.Open:
			s.open[t.ProducerID] = span{t.First, math.MaxInt64, Open}
		case t.Marker >= from:
			// If a marker was lost, the producer's next marker says nothing about the records before the lost marker.
			doubt := t.DoubtTo
			if !s.compacted {
				doubt = max(doubt, t.GapTo)
			}
			first := t.First
			if doubt > first {
				list = append(list, part{t.ProducerID, span{first, doubt - 1, Unknown}})
				first = doubt
			}
			if t.State == transactions.Aborted && first <= t.Marker {
				list = append(list, part{t.ProducerID, span{first, t.Marker, Aborted}})
			}
		}
		if len(list) > maxAborted {
			// Keep the half that begins first. The next pass loads the rest.
			slices.SortFunc(list, func(a, b part) int { return cmp.Compare(a.first, b.first) })
			half := len(list) / 2
			i := slices.IndexFunc(list[half:], func(x part) bool { return x.first > from })
			if i < 0 {
				s.more = true // all of these were open at once, which is far more than a real broker has
			} else {
				half += i
				s.to = list[half].first
			}
			list = list[:half]
		}
	}
	slices.SortFunc(list, func(a, b part) int { return cmp.Compare(a.first, b.first) })
	for _, x := range list {
		if x.first < s.to {
			lists.AppendAt(s.ended, x.producer, x.span)
		}
	}
	return nil
}
