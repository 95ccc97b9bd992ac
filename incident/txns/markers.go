package txns

import (
	"context"
	"iter"
	"math"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/spans"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// compareMarkers walks the transactions of all live replicas side by side, in the order of their marker offsets. A
// marker does not count as missing if the replica has not reached its offset yet, or if the log cleaner has removed
// both the transaction and the marker.
//
//	broker 1 | 4000 | 4001 | COMMIT 4000 | ABORT 4001 |
//	broker 2 | 4000 | 4001 |             | ABORT 4001 |     missing: COMMIT 4000
//	broker 3 | 4000 | 4001 |                                behind
func (t *Transactions) compareMarkers(ctx context.Context) {
	var sides []*markerSide
	for _, c := range t.Copies {
		if isReplica(c.Copy) {
			sides = append(sides, &markerSide{c: c.Copy, lacks: map[int64]lack{}})
		}
	}
	if len(sides) < 2 || sameTransactions(sides) {
		return
	}
	var from int64 // bundles and quick reads cover only recent transactions
	for _, s := range sides {
		from = max(from, s.c.Log.TransactionsFrom(), s.c.Log.ReadToEndFrom())
	}
	for _, span := range whereMarkersMayDiffer(sides) {
		if from < span.To {
			from = t.compareSpan(ctx, sides, max(from, span.From), span.To)
		}
	}
	for _, s := range sides {
		t.reportOpen(ctx, s)
	}
}

// whereMarkersMayDiffer returns the offset ranges to compare. Replicas differ at their start whenever retention has run
// on only one of them, so the identical range after the first difference is skipped. Later identical ranges are not
// skipped, because each span costs a new read.
func whereMarkersMayDiffer(sides []*markerSide) (differing []replica.Span) {
	for _, s := range sides {
		if l := s.c.Log; l.FromBundle() || len(l.Unread) > 0 || !l.Ascending {
			return []replica.Span{{From: 0, To: math.MaxInt64}}
		}
		differing = append(differing, s.c.Log.Fingerprint.Differing(&sides[0].c.Log.Fingerprint)...)
	}
	if differing = spans.Merge(differing); len(differing) > 2 {
		return []replica.Span{differing[0], {From: differing[1].From, To: math.MaxInt64}}
	}
	return differing
}

// compareSpan compares the markers in [from, to), and goes on while a replica lacks a marker whose effect is not known
// yet. It returns the offset at which it stopped.
func (t *Transactions) compareSpan(ctx context.Context, sides []*markerSide, from, to int64) int64 {
	for _, s := range sides {
		next, stop := iter.Pull2(s.c.Log.TransactionsSince(ctx, from))
		defer stop()
		s.pull, s.last = next, 0
		for s.next(); s.have && s.Marker < from; {
			s.next()
		}
	}
	for {
		at := int64(math.MaxInt64)
		for _, s := range sides {
			if s.have {
				at = min(at, s.Marker)
			}
		}
		if at == math.MaxInt64 || at >= to && !slices.ContainsFunc(sides, func(s *markerSide) bool { return len(s.lacks) > 0 }) {
			return at
		}
		var first *markerSide
		for _, s := range sides {
			switch {
			case !s.have || s.Marker != at:
			case first == nil:
				first = s
			case (s.State != first.State || s.ProducerID != first.ProducerID) && len(t.Contrary) < maxMissing:
				t.Contrary = append(t.Contrary, ContraryMarker{at, first.c, s.c, first.Transaction, s.Transaction})
			}
		}
		for _, s := range sides {
			if s.have && s.Marker == at {
				t.ended(s)
			} else if l := s.c.Log; at < l.LogEndOffset && first.Last >= l.LogStartOffset && first.First >= 0 && len(s.lacks) < maxLacks {
				if _, known := s.lacks[first.ProducerID]; !known {
					s.lacks[first.ProducerID] = lack{first.Transaction, first.c}
				}
			}
		}
		for _, s := range sides {
			if s.have && s.Marker == at {
				s.next()
			}
		}
	}
}

// reportOpen records the transactions that are still open on replica s because it lacks their marker. If reading s
// failed, it records that error instead.
func (t *Transactions) reportOpen(ctx context.Context, s *markerSide) {
	if s.err != nil {
		if ctx.Err() == nil {
			t.Errors = append(t.Errors, model.FailedRead(s.c.Dir, s.err))
		}
		return
	}
	for _, x := range s.c.Log.Txns.Open {
		if l, ok := s.lacks[x.ProducerID]; ok && l.sameAs(&x) {
			t.missing(MissingMarker{Transaction: l.Transaction, Has: l.has, Lacks: s.c, Open: true, EndedAt: -1})
		}
	}
}

// ended records a missing marker if the current transaction of s includes records that the missing marker should have
// ended.
func (t *Transactions) ended(s *markerSide) {
	l, ok := s.lacks[s.ProducerID]
	if !ok {
		return
	}
	delete(s.lacks, s.ProducerID)
	if s.First >= 0 && l.sameAs(&s.Transaction) {
		t.missing(MissingMarker{Transaction: l.Transaction, Has: l.has, Lacks: s.c, EndedAt: s.Marker})
	}
}

func (t *Transactions) missing(m MissingMarker) {
	if t.MissingCount++; len(t.Missing) < maxMissing {
		t.Missing = append(t.Missing, m)
	}
}

// maxLacks limits how many missing markers are tracked at a time for one replica.
const maxLacks = 1 << 16

// lack is a transaction whose marker is missing from one replica at the offset where another replica has it.
type lack struct {
	transactions.Transaction
	has *model.Copy
}

// sameAs reports whether another replica's transaction began with the same records, allowing for
// compaction. A marker in unreadable bytes is damaged, not missing, and check reports it.
func (l *lack) sameAs(x *transactions.Transaction) bool {
	switch {
	case x.Damaged:
		return false
	case x.First == l.First && x.FirstEpoch == l.FirstEpoch:
		return x.FirstMs == l.FirstMs || x.FromSnapshot || l.FromSnapshot
	case x.Gap || l.Gap:
		return x.First <= l.Last && l.First <= max(x.Last, x.First)
	}
	return false
}

// markerSide is one replica in the walk.
type markerSide struct {
	c    *model.Copy
	pull func() (transactions.Transaction, error, bool)
	transactions.Transaction
	have  bool
	last  int64 // offset of the previous marker
	err   error
	lacks map[int64]lack // by producer id
}

// next advances to the next finished transaction. It stops if the offsets run backwards, which check reports.
func (s *markerSide) next() {
	x, err, ok := s.pull()
	s.have = ok && err == nil && x.Marker >= s.last && x.Marker >= 0
	s.Transaction, s.last = x, x.Marker
	if ok && err != nil {
		s.err = err
	}
}

// sameTransactions reports whether the logs hold the same blocks, so that their markers
// need not be compared.
func sameTransactions(sides []*markerSide) bool {
	for _, s := range sides[1:] {
		if !sides[0].c.Log.SameBlocks(s.c.Log) {
			return false
		}
	}
	return true
}
