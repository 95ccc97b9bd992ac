package txns

import (
	"testing"

	"kafsck/epoch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/replica"
)

// Broker 1 went down between its PrepareCommit and the markers, and an unclean election has passed over its log.
func TestWhenADecisionOfADivergedCoordinatorCounts(t *testing.T) {
	state := func(ms int64, isr ...int32) kraft.Change {
		return kraft.Change{TimeMs: ms, Members: &kraft.Members{ISR: isr}}
	}
	copyOf := func(id int32, end int64) *model.Copy {
		return &model.Copy{Broker: model.NodeRef(id), Log: &replica.Log{Lineage: epoch.Lineage{{To: end}}}}
	}
	decision := topics.LoggedTransaction{ProducerID: producer, Status: internaltopic.TransactionPrepareCommit, Last: topics.RecordRef{Offset: 9, TimeMs: endMs}}
	for name, c := range map[string]struct {
		changes []kraft.Change
		counts  bool
	}{
		"it was the only in-sync replica": {[]kraft.Change{state(0, 1, 2), state(beginMs, 1)}, true},
		"an in-sync replica lacks it":     {[]kraft.Change{state(0, 1, 2), state(endMs+1, 1)}, false},
		"the metadata do not show":        {nil, false},
	} {
		log := &topics.TransactionLog{Transactions: []topics.LoggedTransaction{decision}}
		log.Partitions = []*topics.InternalPartition{{Story: &model.Partition{Changes: c.changes, Copies: []*model.Copy{copyOf(1, 10), copyOf(2, 9)}}}}
		if counts := len(loggedEvidence(log).of(nil, producer).logged) > 0; counts != c.counts {
			t.Errorf("%s: the decision counts: %v", name, counts)
		}
	}
}
