package processes

import (
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
)

func TestWorstEnding(t *testing.T) {
	registers := func(offset int64, process byte) kraft.BrokerEvent {
		e := kraft.BrokerEvent{Offset: offset, Kind: kraft.Registered, BrokerEpoch: offset}
		e.IncarnationID[0] = process
		return e
	}
	first := registers(1, 1)
	stops := first
	stops.Offset = 20
	stops.InControlledShutdown = true
	inELR := []kraft.Change{{Offset: 25, Leader: -1, Members: &kraft.Members{ELR: []int32{1}}}}
	removed := append(inELR[:1:1], kraft.Change{Offset: 29, Leader: -1, Members: &kraft.Members{}})
	for _, c := range []struct {
		name    string
		version int16
		events  []kraft.BrokerEvent
		changes []kraft.Change
		want    Ending
	}{
		{"no restart", 25, []kraft.BrokerEvent{first}, nil, Running},
		{"the same process registers again", 25, []kraft.BrokerEvent{first, registers(30, 1)}, nil, Running},
		{"a restart without a shutdown", 25, []kraft.BrokerEvent{first, registers(30, 2)}, nil, Crashed},
		{"metadata that record no shutdown", 6, []kraft.BrokerEvent{first, registers(30, 2)}, nil, Unknown},
		{"a shutdown", 25, []kraft.BrokerEvent{first, stops, registers(30, 2)}, nil, BeganShutdown},
		{"a shutdown and then a crash", 25, []kraft.BrokerEvent{first, stops, registers(30, 2), registers(40, 3)}, nil, Crashed},
		{"the ELR keeps it", 25, []kraft.BrokerEvent{first, registers(30, 2)}, inELR, Flushed},
		{"the ELR drops it after a shutdown", 25, []kraft.BrokerEvent{first, stops, registers(30, 2)}, removed, Crashed},
		{"the metadata lack the earlier process", 25, []kraft.BrokerEvent{registers(30, 2)}, nil, Unknown},
	} {
		log := &kraft.Log{
			Brokers:  map[int32]*kraft.Broker{1: {ID: 1, Events: c.events}},
			Features: map[string][]kraft.FeatureChange{"metadata.version": {{Level: c.version}}, "eligible.leader.replicas.version": {{Level: 1}}},
		}
		state := clusterstate.FromKRaft(log, "")
		replicas := Replicas{Timeline: Read(state, log), State: state, Changes: c.changes}
		if got := replicas.Worst(1, 10, 100); got != c.want {
			t.Errorf("%s: the worst ending is %d, want %d", c.name, got, c.want)
		}
	}
}
