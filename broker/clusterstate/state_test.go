package clusterstate

import (
	"testing"

	"kafsck/format/kraft"
)

func TestWhenAGapHidesTheStateOfABroker(t *testing.T) {
	gap := []kraft.Gap{{From: 10, To: 20}}
	for _, row := range []struct {
		rule      string
		lastEvent int64
		log       kraft.Log
		want      bool
	}{
		{"Complete metadata hide nothing", 5, kraft.Log{}, false},
		{"A gap after the last event may hide another", 5, kraft.Log{Gaps: gap}, true},
		{"An event after the gap is current", 20, kraft.Log{Gaps: gap}, false},
		{"A snapshot at the end of the gap confirms the event", 5, kraft.Log{Gaps: gap, Snapshots: []kraft.Snapshot{{EndOffset: 20, Used: true}}}, false},
		{"A snapshot before the gap does not", 5, kraft.Log{Gaps: gap, Snapshots: []kraft.Snapshot{{EndOffset: 10, Used: true}}}, true},
		{"Nor does one that could not be used", 5, kraft.Log{Gaps: gap, Snapshots: []kraft.Snapshot{{EndOffset: 20}}}, true},
	} {
		row.log.Brokers = map[int32]*kraft.Broker{1: {Events: []kraft.BrokerEvent{{Offset: row.lastEvent}}}}
		if got := FromKRaft(&row.log, "").HasGapAfter(1); got != row.want {
			t.Errorf("%s: %v, want %v", row.rule, got, row.want)
		}
	}
}
