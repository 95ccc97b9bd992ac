package verdict

import (
	"reflect"
	"testing"

	"kafsck/incident"
	"kafsck/kraft"
)

func TestOutageOf(t *testing.T) {
	down := []kraft.Change{{Leader: -1, TimeMs: 5}, {Leader: 1, TimeMs: 10}, {Leader: -1, TimeMs: 20}, {Leader: -1, TimeMs: 30}}
	mayLead := incident.Ruling{MayLead: []int32{1}}
	for name, c := range map[string]struct {
		partition incident.Partition
		want      Outage
	}{
		"no metadata":      {incident.Partition{}, Outage{}},
		"has a leader":     {incident.Partition{Changes: down[:2]}, Outage{}},
		"no leader":        {incident.Partition{Changes: down, Ruling: mayLead}, Outage{1, 20, []int32{1}}},
		"stale metadata":   {incident.Partition{Changes: down, Stale: true}, Outage{}},
		"leader by flag":   {incident.Partition{Changes: down, Ruling: incident.Ruling{Leader: &incident.BrokerRef{ID: 2}}}, Outage{}},
		"deleted topic":    {incident.Partition{Changes: down, Ruling: incident.Ruling{Removed: true}}, Outage{}},
		"since a snapshot": {incident.Partition{Changes: []kraft.Change{{Leader: -1, TimeMs: 9, FromSnapshot: true}}}, Outage{Partitions: 1}},
		"after a crash": {incident.Partition{Changes: down, Ruling: mayLead, Crashes: []incident.Crash{{Pending: true, Awaited: []int32{1, 3}}}},
			Outage{1, 20, []int32{1, 3}}},
	} {
		if got := OutageOf(&c.partition); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
