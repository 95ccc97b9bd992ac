package txns

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/replica/transactions"
)

// addMissed takes over the missed markers that the comparison of the replicas has found. A transaction that is open
// because of one hangs, whatever its coordinator says.
func (t *Transactions) addMissed(p *model.Partition, idOf func(producer int64) string) {
	t.Missed = lists.Filter(p.Missed, func(m *model.Missed) bool { return len(m.Transactions) > 0 && m.IsReplica() })
	t.missedIDs = map[int64]string{}
	for _, m := range t.Missed {
		for _, x := range m.Transactions {
			t.missedIDs[x.ProducerID] = idOf(x.ProducerID)
		}
		for c := range lists.Pointers(t.Copies) {
			for x := range lists.Pointers(c.Open) {
				lacksMarker := slices.Contains(m.Transactions, model.MissedTransaction{ProducerID: x.ProducerID, First: x.First})
				if c.Copy.Index != m.Index || !lacksMarker {
					continue
				}
				x.MarkerMissed = true
				x.MarkerOnReplica = true
				x.LostIn = ""
				x.Why = "the transaction has ended on " + m.Witness.Label() + ", whose cleaner has removed its marker since"
				if m.Effect == model.ConsumersStop {
					x.Hanging = true
					x.Basis = ByMissedMarker
				}
			}
		}
	}
}

// keepsMissed reports whether a filter selects a transaction of m. How it ended is not known, so both outcomes match.
func (t *Transactions) keepsMissed(m *model.Missed, keep func(state string, x *transactions.Transaction, transactionalID string) bool) bool {
	states := []string{"hanging"}
	if m.Effect != model.ConsumersStop {
		states = []string{string(transactions.Committed), string(transactions.Aborted)}
	}
	return slices.ContainsFunc(m.Transactions, func(x model.MissedTransaction) bool {
		return slices.ContainsFunc(states, func(state string) bool {
			return keep(state, &transactions.Transaction{ProducerID: x.ProducerID, First: x.First}, t.missedIDs[x.ProducerID])
		})
	})
}
