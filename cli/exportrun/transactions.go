package exportrun

import (
	"context"
	"math"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/internal/words"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica/transactions"
)

// splitTransaction is a committed transaction that begins before a divergence and whose marker is
// lost. The new leader has the transaction's first records, but the producer's next marker now
// decides their outcome. If that is an ABORT, no read_committed consumer sees them, so they are
// lost like the rest.
type splitTransaction struct {
	holder   *model.Copy
	loss     *model.Loss
	producer int64 // or anyProducer
	from, to int64 // the transaction's offsets before the divergence
	cause    string
	// aborted marks the opposite case: an ABORT marker was lost, so the producer's next COMMIT
	// makes the aborted records visible.
	aborted bool
	// committedElsewhere means that the holder has no marker that shows the commit.
	committedElsewhere bool
}

const anyProducer = -1

// splitTransactions finds the transactions whose first records do not have their true outcome in the
// leader's log.
func splitTransactions(ctx context.Context, p *model.Partition, leader *model.Copy) (found []splitTransaction, err error) {
	var losses []*model.Loss
	var holders []*model.Copy
	for l := range model.Pieces(p.Losses) {
		hole := slices.Contains([]string{model.CauseDamage, model.CauseMissingRange, model.CauseRecordLoss}, l.Cause)
		if c, _ := copyWithRecords(p, l); c != nil && !hole && c.Log.HasTransactions() {
			losses, holders = append(losses, l), append(holders, c)
		}
	}
	since := int64(math.MaxInt64) // only transactions that end at or after this offset matter
	for _, l := range losses {
		since = min(since, *l.From)
	}
	for i, holder := range holders {
		if slices.Index(holders, holder) < i {
			continue
		}
		// After several elections, the same offsets can be lost from another history too.
		isOwn := func(l *model.Loss) bool {
			return len(l.Epochs) == 0 || slices.Contains(l.Epochs, holder.EpochAt(*l.From))
		}
		for t, err := range holder.Log.TransactionsSince(ctx, since) {
			if err != nil {
				return nil, err
			}
			// A transaction that begins after the divergence is already part of a lost range,
			// whatever the leader has at that offset.
			lost := func(l *model.Loss) bool { return *l.From <= t.First && t.First < *l.To && isOwn(l) }
			if t.State == transactions.Open || t.Doubtful() || t.First < 0 || slices.ContainsFunc(losses, lost) || holder.EpochAt(t.First) != leader.EpochAt(t.First) {
				continue
			}
			cut := splitTransaction{holder: holder, producer: t.ProducerID, from: t.First, to: t.Marker, aborted: t.State == transactions.Aborted}
			for k, l := range losses {
				if t.Across(*l.From) && isOwn(l) {
					cut.to = min(cut.to, *l.From)
					if holders[k] == holder && t.Marker < *l.To {
						cut.loss = l
					}
				}
			}
			if cut.loss != nil {
				cut.holder = cut.holderWithRecords(p)
				found = append(found, cut)
			}
		}
	}
	if len(found) == 0 {
		return nil, nil
	}
	if isLeaderUnread(p) { // the restore looks for the marker
		for i := range found {
			found[i].cause = export.CauseMarkerLost
		}
		return found, nil
	}
	for i, c := range found {
		since = min(since, c.from)
		if c.to < leader.Log.TransactionsFrom() { // the bundle may not list it, so the restore has to look
			found[i].cause = export.CauseMarkerLost
		}
	}
	for t, err := range leader.Log.TransactionsSince(ctx, since) {
		if err != nil {
			return nil, err
		}
		i := slices.IndexFunc(found, func(c splitTransaction) bool { return c.producer == t.ProducerID && c.from == t.First })
		switch {
		case i < 0:
		case found[i].aborted:
			found[i].cause = words.When(t.State != transactions.Aborted, export.CauseMarkerLost)
		case t.State == transactions.Committed:
			found[i].cause = ""
		case t.State == transactions.Aborted:
			found[i].cause = export.CauseAbortedLater
		case t.State == transactions.Open:
			found[i].cause = export.CauseMarkerLost
		}
	}
	return slices.DeleteFunc(found, func(c splitTransaction) bool { return c.cause == "" }), nil
}

// holderWithRecords returns another holder of the lost marker if only its bundle has the transaction's first records.
func (c *splitTransaction) holderWithRecords(p *model.Partition) *model.Copy {
	for _, other := range slices.Concat([]*model.Copy{c.holder}, p.ReadableLive()) {
		holdsMarker := other == c.holder || slices.Contains(c.loss.Copies, other.Ref())
		holdsFirst := other == c.holder || other.Log.LogStartOffset <= c.from && other.EpochAt(c.from) == c.holder.EpochAt(c.from)
		if holdsMarker && holdsFirst && other.Log.Lacks(c.from, c.to, bundle.Records) == nil {
			return other
		}
	}
	return c.holder
}

// source narrows s, which reads the copy that has the transaction, to the transaction's records
// before the divergence.
func (c *splitTransaction) source(s *export.Source) (*export.Source, receipt.Loss) {
	s.From, s.To, s.Committed = c.from, c.to, c.committedElsewhere
	if c.producer != anyProducer {
		s.Producer = &c.producer
	}
	s.Lost = &export.Lost{Committed: string(commitment.Yes), Acknowledged: string(c.loss.Acknowledged), Cause: c.cause}
	r := rangeOf(c.loss, receipt.SavedAll)
	r.From = &c.from
	r.To = &c.to
	r.Epochs = c.holder.Log.Epochs().In(c.from, c.to) // another history can have lost other records at these offsets
	r.Records = nil
	r.Cause = c.cause
	r.Committed = s.Lost.Committed
	return s, r
}
