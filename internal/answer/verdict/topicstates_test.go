package verdict_test

import (
	"reflect"
	"testing"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/kraft"
)

func TestOutageOf(t *testing.T) {
	down := []kraft.Change{{Leader: -1, TimeMs: 5}, {Leader: 1, TimeMs: 10}, {Leader: -1, TimeMs: 20}, {Leader: -1, TimeMs: 30}}
	mayLead := incident.Ruling{MayLead: []int32{1}}
	for name, c := range map[string]struct {
		partition incident.Partition
		want      verdict.Outage
	}{
		"no metadata":      {incident.Partition{}, verdict.Outage{}},
		"has a leader":     {incident.Partition{Changes: down[:2]}, verdict.Outage{}},
		"no leader":        {incident.Partition{Changes: down, Ruling: mayLead}, verdict.Outage{Partitions: 1, SinceMs: 20, EndedBy: []int32{1}}},
		"stale metadata":   {incident.Partition{Changes: down, Stale: true}, verdict.Outage{}},
		"leader by flag":   {incident.Partition{Changes: down, Ruling: incident.Ruling{Leader: &incident.BrokerRef{ID: 2}}}, verdict.Outage{}},
		"deleted topic":    {incident.Partition{Changes: down, Ruling: incident.Ruling{Removed: true}}, verdict.Outage{}},
		"since a snapshot": {incident.Partition{Changes: []kraft.Change{{Leader: -1, TimeMs: 9, FromSnapshot: true}}}, verdict.Outage{Partitions: 1}},
		"after a crash": {incident.Partition{Changes: down, Ruling: mayLead, Crashes: []incident.Crash{{Pending: true, Awaited: []int32{1, 3}}}},
			verdict.Outage{Partitions: 1, SinceMs: 20, EndedBy: []int32{1, 3}}},
	} {
		if got := verdict.OutageOf(&c.partition); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
