package replica

import (
	"slices"

	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/internal/budget"
	"kafsck/replica/block"
	"kafsck/replica/transactions"
)

// A first bundle lists only the newest transactions of a log. A supplement adds those back to where replicas diverge.

const (
	// transactionMargin is how many offsets before a divergence are included. Their markers date it.
	transactionMargin    = 10_000
	transactionsPerTable = bundle.MaxRows / 8
)

// Described is what a supplement has to know of a log's first bundle. It is much smaller than the Log.
type Described struct {
	Lineage epoch.Lineage
	// Summarized are the stretches of which the bundle has only a checksum.
	Summarized       []Span
	Transactional    bool
	TransactionsFrom int64
	// HasGaps is set if offsets are missing anywhere in the log, between batches or inside one.
	HasGaps bool
}

// Described returns that for a log from a bundle. For a log on disk, it assumes a bundle without any transactions.
func (l *Log) Described() *Described {
	d := &Described{Lineage: l.Lineage, Transactional: l.HasTransactions(), TransactionsFrom: l.LogEndOffset}
	d.HasGaps = l.Sparse || l.Anomalies.Any(IsGap)
	if l.collected != nil {
		for _, s := range l.collected.stretches {
			if s.Detail == bundle.Summary && !isUnread(&s) {
				d.Summarized = append(d.Summarized, Span{s.From, s.To})
			}
		}
		d.TransactionsFrom = l.recentFrom
	}
	return d
}

// verifiable widens a span to entire stretches, because headers are accepted only if they match a checksum.
func (d *Described) verifiable(span Span) Span {
	for _, s := range d.Summarized {
		if s.From < span.To && span.From < s.To {
			span = Span{min(span.From, s.From), max(span.To, s.To)}
		}
	}
	return span
}

// AddTransactions writes the transactions from shortly before an offset on that the first bundle lacks. It also writes
// the first records of those that span a cut, because an abort can hide them. Call it after AddRanges.
func (s *Supplement) AddTransactions(first *Described, since int64, cuts []int64) error {
	from := max(since-budget.Threshold[int64](transactionMargin, 200), 0)
	transactional := s.transactional || first.Transactional
	if !transactional || from >= first.TransactionsFrom {
		return nil
	}
	// The epoch at the junction shows whether the log has been truncated since the first bundle.
	var junction []bundle.EpochRange
	err := s.each(Span{first.TransactionsFrom - 1, first.TransactionsFrom}, func(b *block.Block) error {
		junction = []bundle.EpochRange{{Epoch: b.Epoch, From: b.Base, To: b.Next()}}
		return nil
	})
	if err != nil {
		return err
	}
	var table []transactions.Transaction
	var beginnings []bundle.Range
	at := len(s.Logs)
	flush := func(to int64) {
		saved := &bundle.Log{State: string(s.log.State), End: to, Epochs: junction, Fingerprint: bundle.EncodeTable([]bundle.Stretch{}),
			Transactions: bundle.Transactions{Recent: saveTransactions(s.collector.Out, table), RecentFrom: from}}
		s.Logs = slices.Insert(s.Logs, at, saved) // newest first, so that each continues the one before it
		table = table[:0]
		from = to
	}
	for t, err := range s.log.readTransactions(s.ctx, from, true) {
		if err != nil {
			return err
		}
		for _, cut := range cuts {
			if t.Across(cut) && cut < first.TransactionsFrom {
				headers := first.verifiable(Span{t.First, cut})
				beginnings = append(beginnings, bundle.Range{From: t.First, To: cut, Detail: bundle.Records},
					bundle.Range{From: headers.From, To: headers.To, Detail: bundle.Batches})
			}
		}
		if from <= t.Marker && t.Marker < first.TransactionsFrom {
			table = append(table, t)
		}
		if len(table) >= budget.Threshold(transactionsPerTable, 8) {
			flush(t.Marker + 1)
		}
	}
	flush(first.TransactionsFrom)
	return s.AddRanges(beginnings)
}

// transactionTable is a table in a bundle, of which the transactions count whose marker is below an offset.
type transactionTable struct {
	in    *bundle.Bundle
	ref   bundle.Ref
	below int64
}

// supplementTransactions takes a table of AddTransactions, if it continues those that the log has.
func (l *Log) supplementTransactions(in *bundle.Bundle, x *bundle.Log) {
	sameHistory := len(x.Epochs) == 1 && l.Lineage.At(x.Epochs[0].To-1) == x.Epochs[0].Epoch
	continues := x.Transactions.RecentFrom < l.recentFrom && l.recentFrom <= x.End
	if State(x.State) == l.State && sameHistory && continues {
		c := l.collected
		c.transactions = slices.Insert(c.transactions, 0, transactionTable{in, x.Transactions.Recent, l.recentFrom})
		c.transactional = c.transactional || x.Transactions.Recent != 0
		l.recentFrom = x.Transactions.RecentFrom
	}
}
