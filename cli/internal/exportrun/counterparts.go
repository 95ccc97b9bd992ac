package exportrun

import (
	"slices"

	"kafsck/diff"
	"kafsck/export"
	"kafsck/incident"
	"kafsck/internal/base/spans"
	"kafsck/internal/files/bundle"
	"kafsck/internal/formats/receipt"
	"kafsck/replica"
)

// counterpartsIn returns the records that a holder has in a fork, and that the leader's log has too. Where the inputs do
// not show them, the restore compares the records.
func counterpartsIn(log, holder *incident.Copy) ([]diff.Match, error) {
	if log == holder || log.IsOutline || !log.IsRelatedTo(holder) {
		return nil, nil
	}
	matches, err := diff.Counterparts(log.Content(), holder.Content())
	if bundle.IsMissing(err) {
		return nil, nil
	}
	return matches, err
}

// takenOffsets returns the offsets of the leader's log whose records stand for records that are not exported. They are
// no copies of lost records, however equal they are.
func takenOffsets(p *incident.Partition, log *incident.Copy, sources []*export.Source) (taken []replica.Span, err error) {
	if len(sources) == 0 {
		return nil, nil
	}
	for c := range p.ReadableCopies {
		matches, err := counterpartsIn(log, c)
		if err != nil {
			return nil, err
		}
		var exported []replica.Span
		for _, s := range sources {
			exported = append(exported, spans.Gaps(c.Log.OtherEpochs(s.Log), s.From, s.To)...)
		}
		exported = spans.Merge(exported)
		for _, m := range matches {
			for _, s := range spans.Gaps(exported, m.From, m.To) {
				taken = append(taken, replica.Span{From: s.From + m.Shift, To: s.To + m.Shift})
			}
		}
	}
	return spans.Merge(taken), nil
}

// describeTaken adds the leader epochs, because the restore may meet another log.
func describeTaken(log *replica.Log, taken []replica.Span) (list []receipt.EpochRange) {
	for _, r := range log.Lineage {
		for _, s := range spans.Clip(taken, r.From, r.To) {
			list = append(list, receipt.EpochRange{Epoch: r.Epoch, From: s.From, To: s.To})
		}
	}
	return list
}

// unendedTransactions finds the committed records whose counterparts are in a transaction that the leader has not
// ended. Like the first records of a split transaction, they are lost if that one is aborted. known are the transactions
// that are exported already.
func unendedTransactions(p *incident.Partition, log *incident.Copy, known []splitTransaction) (found []splitTransaction, err error) {
	if !log.Log.HasTransactions() {
		return nil, nil
	}
	var saved []replica.Span // in the leader's offsets
	for _, t := range known {
		if t.holder == log {
			saved = append(saved, replica.Span{From: t.from, To: t.to})
		}
	}
	var holders []*incident.Copy
	for l := range incident.Pieces(p.Losses) {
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
			for _, s := range spans.Gaps(spans.Merge(saved), m.From+m.Shift, m.To+m.Shift) {
				saved = append(saved, s)
				found = append(found, splitTransaction{holder: holder, loss: l, producer: anyProducer, from: s.From - m.Shift, to: s.To - m.Shift, cause: export.CauseMarkerLost})
			}
		}
	}
	return found, nil
}
