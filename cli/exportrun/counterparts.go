package exportrun

import (
	"cmp"
	"slices"

	"kafsck/diff"
	"kafsck/epoch"
	"kafsck/format/bundle"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/records/export"
	"kafsck/records/receipt"
	"kafsck/replica"
)

// counterpartsIn returns the records that a holder has in a fork, and that the leader's log has too. Where the inputs do
// not show them, the restore compares the records.
func counterpartsIn(log, holder *model.Copy) ([]diff.Match, error) {
	if log == holder || log.IsOutline || !log.IsRelatedTo(holder) {
		return nil, nil
	}
	matches, err := diff.Counterparts(log.Content(), holder.Content())
	if bundle.IsMissing(err) {
		return nil, nil
	}
	return matches, err
}

// takenRecords returns the records of the leader's log that stand for records which are not exported. They are no copies of
// lost records, however equal they are.
func takenRecords(p *model.Partition, log *model.Copy, sources []*export.Source) (taken receipt.Taken, err error) {
	if len(sources) == 0 {
		return nil, nil
	}
	for c := range p.ReadableCopies {
		matches, err := counterpartsIn(log, c)
		if err != nil {
			return nil, err
		}
		if len(matches) == 0 {
			continue
		}
		var exported []replica.Span
		for _, s := range sources {
			exported = append(exported, spans.Gaps(c.Log.OtherEpochs(s.Log), s.From, s.To)...)
		}
		exported = spans.Merge(exported)
		for _, m := range matches {
			for _, s := range spans.Gaps(exported, m.From, m.To) {
				taken = appendTaken(taken, log.Log.Lineage, c.Log.Lineage, s, m.Shift)
			}
		}
	}
	return taken.Sorted(), nil
}

// appendTaken splits a range of the holder's offsets wherever either log changes its leader epoch.
func appendTaken(taken receipt.Taken, leader, holder epoch.Lineage, s replica.Span, shift int64) receipt.Taken {
	for _, original := range holder {
		from, to := max(s.From, original.From)+shift, min(s.To, original.To)+shift
		if from >= to {
			continue
		}
		for _, r := range leader {
			if lo, hi := max(from, r.From), min(to, r.To); lo < hi {
				taken = append(taken, receipt.TakenRange{Epoch: r.Epoch, From: lo, To: hi, OriginalEpoch: original.Epoch, OriginalFrom: lo - shift})
			}
		}
	}
	return taken
}

// unendedTransactions finds the committed records whose counterparts are in a transaction that the leader has not
// ended. Like the first records of a split transaction, they are lost if that one is aborted. known are the transactions
// that are exported already.
func unendedTransactions(p *model.Partition, log *model.Copy, known []splitTransaction) (found []splitTransaction, err error) {
	if !log.Log.HasTransactions() {
		return nil, nil
	}
	var saved []replica.Span // in the leader's offsets
	var holders []*model.Copy
	for l := range model.Pieces(p.Losses) {
		holder, _ := copyWithRecords(p, l)
		if holder == nil || !holder.Log.HasTransactions() || slices.Contains(holders, holder) {
			continue
		}
		holders = append(holders, holder)
		matches, err := counterpartsIn(log, holder)
		if err != nil {
			return nil, err
		}
		for _, m := range matches {
			if !m.IsUnended {
				continue
			}
			inLog, errLog := offsetsOf(known, log, m.From+m.Shift, m.To+m.Shift)
			inHolder, errHolder := offsetsOf(known, holder, m.From, m.To)
			if err := cmp.Or(errLog, errHolder); err != nil {
				return nil, err
			}
			saved = append(saved, inLog...)
			for _, s := range inHolder {
				saved = append(saved, replica.Span{From: s.From + m.Shift, To: s.To + m.Shift})
			}
			saved = spans.Merge(saved)
			for _, s := range spans.Gaps(saved, m.From+m.Shift, m.To+m.Shift) {
				saved = append(saved, s)
				found = append(found, splitTransaction{holder: holder, loss: l, producer: anyProducer, from: s.From - m.Shift, to: s.To - m.Shift, cause: export.CauseMarkerLost})
			}
		}
	}
	return found, nil
}

// offsetsOf returns the offsets in [from, to) at which a log has batches of some transactions. The batches of other
// producers may lie between them.
func offsetsOf(list []splitTransaction, log *model.Copy, from, to int64) (offsets []replica.Span, err error) {
	list = lists.Filter(list, func(t splitTransaction) bool { return t.from < to })
	if len(list) == 0 {
		return nil, nil
	}
	for b, err := range log.Blocks(from, to) {
		if err != nil {
			return nil, err
		}
		has := func(t splitTransaction) bool {
			isInside := t.from <= b.Base && b.Base < t.to
			return isInside && t.producer == b.ProducerID && t.holder.EpochAt(b.Base) == b.Epoch
		}
		if slices.ContainsFunc(list, has) {
			offsets = spans.Append(offsets, replica.Span{From: b.Base, To: b.Next()})
		}
	}
	return offsets, nil
}
