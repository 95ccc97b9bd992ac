package exportrun

import (
	"context"
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
	"kafsck/incident/txns"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
	"kafsck/replica/transactions"
	"kafsck/replica/visibility"
)

// ownMarkers gives the lost records of one copy the outcome of their own marker, which may be in another copy.
type ownMarkers struct {
	p    *model.Partition
	copy *model.Copy
	// doubtful are the transactions of the copy whose marker is not that of all their records.
	doubtful []transactions.Transaction
	shared   []sharedRange
	states   map[session]visibility.TransactionState
}

// sharedRange has lost records that another fork has too, as after a retry. Only one fork's are exported.
type sharedRange struct {
	replica.Span
	holders []*model.Copy
}

// session identifies the records that one transaction has written to a copy under one leader.
type session struct {
	producer      int64
	producerEpoch int16
	leaderEpoch   int32
	marker        int64 // that ends them in the copy, or -1
	shared        int   // the index of their sharedRange, or -1
}

// withOwnMarkers returns keepsLost for sources whose states it corrects first. A lost record without a marker of its
// own is open, so that only a committed-transaction line lets kafsck-restore send it.
func (x *Exporter) withOwnMarkers(ctx context.Context, p *model.Partition, sources []*export.Source) filter {
	byLog := map[*replica.Log]*ownMarkers{}
	for _, holder := range x.holdersOf(p) {
		for _, c := range holder.Copies {
			if byLog[c.Log] == nil {
				byLog[c.Log] = readOwnMarkers(ctx, holder, c, sources)
			}
		}
	}
	return func(s *export.Source, r *export.Record) bool {
		switch markers := byLog[s.Log]; {
		case !r.Transactional || r.Control:
		case s.Committed && !x.isProvedCommitted(p, r):
			r.State = visibility.Open
		case !s.Committed && markers != nil:
			r.State = markers.stateOf(ctx, r)
		}
		if effect := p.KeyEffects[diff.Position{Epoch: r.LeaderEpoch, Offset: r.Offset}]; effect != "" && r.Lost != nil {
			r.Lost = new(*r.Lost)
			r.Lost.KeyEffect = string(effect)
		}
		return x.keepsLost(s, r)
	}
}

// isProvedCommitted reports whether a record belongs to a committed transaction that has lost its marker. The offsets of
// such a transaction can also have records of the producer's next one.
func (x *Exporter) isProvedCommitted(p *model.Partition, r *export.Record) bool {
	return slices.ContainsFunc(x.committed, func(t receipt.CommittedTransaction) bool {
		return t.Partition == p.Name && t.Has(r.ProducerID, r.ProducerEpoch, r.Offset, r.LeaderEpoch)
	})
}

// readOwnMarkers returns nil unless a source reads transactions from the copy.
func readOwnMarkers(ctx context.Context, p *model.Partition, c *model.Copy, sources []*export.Source) *ownMarkers {
	var starts []int64
	for _, s := range sources {
		if s.Log == c.Log {
			starts = append(starts, s.From)
		}
	}
	if len(starts) == 0 || !c.Log.HasTransactions() {
		return nil
	}
	o := &ownMarkers{p: p, copy: c, shared: sharedRanges(p, c), states: map[session]visibility.TransactionState{}}
	for t, err := range c.Log.TransactionsSince(ctx, slices.Min(starts)) {
		if err != nil {
			break // writing the records reports it
		}
		if t.First >= 0 && t.Marker >= 0 && !txns.IsOwnMarker(p, c, &t, t.First, t.FirstEpoch) {
			o.doubtful = append(o.doubtful, t)
		}
	}
	return o
}

func sharedRanges(p *model.Partition, c *model.Copy) (list []sharedRange) {
	for l := range model.Pieces(p.Losses) {
		holders, _ := copiesOf(p, l)
		isOtherFork := func(other *model.Copy) bool { return other.EpochAt(*l.From) != c.EpochAt(*l.From) }
		if slices.Contains(holders, c) && slices.ContainsFunc(holders, isOtherFork) {
			list = append(list, sharedRange{replica.Span{From: *l.From, To: *l.To}, holders})
		}
	}
	return list
}

func (o *ownMarkers) stateOf(ctx context.Context, r *export.Record) visibility.TransactionState {
	key := session{r.ProducerID, r.ProducerEpoch, r.LeaderEpoch, -1, -1}
	state := r.State
	if state == visibility.Committed || state == visibility.Aborted {
		i := slices.IndexFunc(o.doubtful, func(t transactions.Transaction) bool { return ends(&t, r) })
		if i < 0 || txns.IsOwnMarker(o.p, o.copy, &o.doubtful[i], r.Offset, r.ProducerEpoch) {
			return state
		}
		key.marker = o.doubtful[i].Marker
		state = visibility.Open
	}
	if state == visibility.Unknown {
		return state
	}
	key.shared = slices.IndexFunc(o.shared, func(s sharedRange) bool { return s.From <= r.Offset && r.Offset < s.To })
	if o.states[key] == "" {
		o.states[key] = o.inOtherCopies(ctx, r, key.shared, state)
	}
	return o.states[key]
}

// inOtherCopies returns the outcome that a record's own marker has in another copy, or else fallback.
func (o *ownMarkers) inOtherCopies(ctx context.Context, r *export.Record, shared int, fallback visibility.TransactionState) visibility.TransactionState {
	for _, c := range o.p.Copies {
		if c == o.copy || !c.Readable() {
			continue
		}
		hasRetry := shared >= 0 && slices.Contains(o.shared[shared].holders, c)
		if !hasRetry && c.Log.Epochs().At(r.Offset) != r.LeaderEpoch {
			continue
		}
		for t, err := range c.Log.TransactionsSince(ctx, r.Offset) {
			if err != nil {
				break // a copy that cannot be read proves nothing
			}
			if !ends(&t, r) {
				continue
			}
			if t.Doubtful() || !txns.IsOwnMarker(o.p, c, &t, r.Offset, r.ProducerEpoch) {
				break
			}
			if t.State == transactions.Committed {
				return visibility.Committed
			}
			return visibility.Aborted
		}
	}
	return fallback
}

// ends reports whether Kafka applies the marker of t to a record of the same log.
func ends(t *transactions.Transaction, r *export.Record) bool {
	return t.ProducerID == r.ProducerID && t.Marker >= 0 && t.Across(r.Offset+1)
}
