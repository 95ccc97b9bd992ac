package txns

import (
	"testing"

	"kafsck/epoch"
	"kafsck/format/internaltopic"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/incident/topics"
	"kafsck/replica"
	"kafsck/replica/transactions"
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

func TestAProducerEpochThatWasGivenOutAgainProvesNothing(t *testing.T) {
	const laterMs = beginMs + 100_000
	commit := func(producerEpoch int16, coordinatorEpoch int32, ms int64) *topics.LoggedTransaction {
		at := topics.RecordRef{Epoch: coordinatorEpoch, TimeMs: ms + 100}
		return &topics.LoggedTransaction{
			ProducerID: producer, FirstEpoch: producerEpoch, ProducerEpoch: producerEpoch + 1, Status: internaltopic.TransactionCompleteCommit,
			StartMs: ms, UpdateMs: at.TimeMs, First: at, Last: at, Partitions: []internaltopic.TopicPartitions{{Topic: "out", Partitions: []int32{0}}},
		}
	}
	lost := Located{place: place{"out", 0}, Transaction: transactions.Transaction{ProducerID: producer, ProducerEpoch: 9, FirstMs: beginMs, LastMs: beginMs, BeforeMs: -1}}
	for name, c := range map[string]struct {
		coordinatorEpoch int32
		isProved         bool
	}{
		"a new coordinator has gone back to earlier epochs": {2, false},
		"the records only have old timestamps":              {0, true},
	} {
		e := new(Evidence)
		e.AddLogged(commit(7, 0, beginMs-1000))
		e.AddLogged(commit(8, c.coordinatorEpoch, laterMs))
		e.AddLogged(commit(9, c.coordinatorEpoch, laterMs+1000))
		if outcome := e.Outcome(lost); (outcome != nil) != c.isProved {
			t.Errorf("%s: %+v", name, outcome)
		}
	}
}
