package verdict_test

import (
	"slices"
	"testing"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
	"kafsck/verdict"
)

func broker1And2() (a, b model.BrokerRef) {
	return model.BrokerRef{ID: 1, Known: true, Name: "1"}, model.BrokerRef{ID: 2, Known: true, Name: "2"}
}

func TestOnlyAnUnprovedHotCopyMayBeACrash(t *testing.T) {
	one, two := broker1And2()
	w := verdict.Wait{MayBeDown: []model.BrokerRef{one, two}}
	copies := []model.HotCopy{{Broker: one, Proved: true}, {Broker: two}}
	if got := w.Given(copies, false); !slices.Equal(got.MayBeDown, []model.BrokerRef{two}) || !got.Doubts() || got.Forbids() {
		t.Errorf("without a controller: %+v", got)
	}
	if got := w.Given(copies, true); got.Any() {
		t.Errorf("with a controller: %+v", got)
	}
}

func TestCrashesThatShareAProcessAreOneEvent(t *testing.T) {
	first, second, later := model.Process{Broker: 1, BrokerEpoch: 10}, model.Process{Broker: 2, BrokerEpoch: 11}, model.Process{Broker: 1, BrokerEpoch: 50}
	var crashes verdict.Crashes
	crashes.Add(nil, "a", []model.Crash{{Processes: []model.Process{first}, TimeMs: 100}, {Processes: []model.Process{later}, TimeMs: 900}})
	crashes.Add(nil, "b", []model.Crash{{Processes: []model.Process{first, second}, TimeMs: 200}})
	events := crashes.List()
	if len(events) != 2 || events[0].ToMs != 900 || !slices.Equal(events[1].Brokers(), []int32{1, 2}) || events[1].FromMs != 100 || events[1].ToMs != 200 {
		t.Errorf("%+v", events)
	}
}

func TestARecordThatSeveralReplicasLoseCountsOnce(t *testing.T) {
	loss := &model.Loss{Records: new(int64(100)), Committed: commitment.Yes}
	short, long := []model.GoneRecords{{Of: loss, Records: 40}}, []model.GoneRecords{{Of: loss, Records: 30}, {Of: loss, Records: 40}}
	if got := verdict.RemovedTotals("orders", short, long); got.Committed.Records != 70 || got.Partitions != 1 {
		t.Errorf("%+v", got)
	}
}
