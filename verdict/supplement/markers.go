package supplement

import (
	"context"
	"slices"

	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/replica"
	"kafsck/replica/transactions"
)

// clockMarginMs allows for the different clocks of producers and brokers.
const clockMarginMs = 60_000

// Markers finds the transactions to fetch from partitions that may have lost nothing. If a loss takes the marker of a
// transaction, only its markers in other partitions show that it was committed, and that the export must save it.
// If it takes a pipeline's input or commits, only the transactions in its output show what that has written for them.
type Markers struct {
	cutsMs []int64
	logs   []Request // each has the offsets whose transactions a bundle does not list
}

// Add takes note of a partition.
func (m *Markers) Add(p *model.Partition) {
	m.cutsMs = append(m.cutsMs, TransactionsCutAt(p)...)
	if c := WithOlderMarkers(p); c != nil {
		unlisted := bundle.Range{Partition: p.Name, From: c.Log.LogStartOffset, To: c.Log.TransactionsFrom(), Detail: bundle.Batches}
		m.logs = append(m.logs, Request{Range: unlisted, Copy: c})
	}
}

// Requests returns, for each log, the offset from which its transactions are needed.
func (m *Markers) Requests() (list []Request) {
	if len(m.cutsMs) == 0 {
		return nil
	}
	sinceMs := slices.Min(m.cutsMs) - clockMarginMs
	for _, r := range m.logs {
		l := r.Copy.Log
		affordable := firstOffset(r.From, r.To, func(offset int64) bool { return l.EstimateBytes(offset, r.To) <= maxBytesToRead })
		r.From = max(affordable, offsetBefore(l, sinceMs))
		if r.From < r.To {
			r.To = r.From + 1
			list = append(list, r)
		}
	}
	return list
}

// TransactionsCutAt returns, for each loss or crash, the time from which it may have affected transactions. That is
// before the cut if it may have separated records of the leader from their marker.
func TransactionsCutAt(p *model.Partition) (timesMs []int64) {
	c := transactionalLeader(p)
	mayHide := c != nil && p.PendingCrash() == nil
	for _, l := range p.Losses {
		switch {
		case l.From == nil || l.Cause == model.CauseRecordLoss:
		case mayHide && mayHideRecords(c.Log, *l.From):
			before, _ := c.Log.TimesAround(*l.From)
			timesMs = append(timesMs, before)
		case l.Counts() && l.FirstMs > 0:
			timesMs = append(timesMs, l.FirstMs)
		}
	}
	for _, end := range endsAfterCrashes(p) {
		if mayHide && mayHideRecords(c.Log, end) {
			before, _ := c.Log.TimesAround(end)
			timesMs = append(timesMs, before)
		}
	}
	return timesMs
}

// WithOlderMarkers returns the leader's copy if its bundles list only its newest transactions, and otherwise nil.
func WithOlderMarkers(p *model.Partition) *model.Copy {
	if c := transactionalLeader(p); c != nil && c.Log.TransactionsFrom() > c.Log.LogStartOffset {
		return c
	}
	return nil
}

func transactionalLeader(p *model.Partition) *model.Copy {
	c := p.LossBaseline()
	if !isBundled(c) || !c.Log.HasTransactions() || p.Topic == "__consumer_offsets" {
		return nil
	}
	return c
}

// mayHideRecords reports whether a log may have a transaction across an offset that it does not show as committed.
func mayHideRecords(l *replica.Log, cut int64) bool {
	for t, err := range l.Transactions(context.Background()) {
		if err != nil || t.Across(cut) && t.State != transactions.Committed {
			return true
		}
	}
	return cut < l.TransactionsFrom()
}

// offsetBefore returns the end of the last range that a bundle shows to be older than a time, or else the log start.
func offsetBefore(l *replica.Log, ms int64) int64 {
	reaching := func(ms int64) int64 {
		return firstOffset(l.LogStartOffset, l.LogEndOffset+1, func(offset int64) bool {
			newest, _ := l.TimesAround(offset)
			return newest >= ms
		})
	}
	older, _ := l.TimesAround(reaching(ms) - 1)
	return reaching(older)
}

// firstOffset is sort.Search for the offsets [from, to), which may not fit an int.
func firstOffset(from, to int64, holds func(int64) bool) int64 {
	for from < to {
		middle := from + (to-from)/2
		if holds(middle) {
			to = middle
		} else {
			from = middle + 1
		}
	}
	return from
}
