package verdict_test

import (
	"reflect"
	"testing"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/verdict"
)

func TestOutageOf(t *testing.T) {
	down := []kraft.Change{{Leader: -1, TimeMs: 5}, {Leader: 1, TimeMs: 10}, {Leader: -1, TimeMs: 20}, {Leader: -1, TimeMs: 30}}
	mayLead := model.Ruling{MayLead: []int32{1}}
	for name, c := range map[string]struct {
		partition model.Partition
		want      verdict.Outage
	}{
		"no metadata":      {model.Partition{}, verdict.Outage{}},
		"has a leader":     {model.Partition{Changes: down[:2]}, verdict.Outage{}},
		"no leader":        {model.Partition{Changes: down, Ruling: mayLead}, verdict.Outage{Partitions: 1, SinceMs: 20, EndedBy: []int32{1}}},
		"stale metadata":   {model.Partition{Changes: down, Stale: true}, verdict.Outage{}},
		"leader by flag":   {model.Partition{Changes: down, Ruling: model.Ruling{Leader: &model.BrokerRef{ID: 2}}}, verdict.Outage{}},
		"deleted topic":    {model.Partition{Changes: down, Ruling: model.Ruling{Removed: true}}, verdict.Outage{}},
		"since a snapshot": {model.Partition{Changes: []kraft.Change{{Leader: -1, TimeMs: 9, FromSnapshot: true}}}, verdict.Outage{Partitions: 1}},
		"after a crash": {model.Partition{Changes: down, Ruling: mayLead, Crashes: []model.Crash{{Pending: true, Awaited: []int32{1, 3}}}},
			verdict.Outage{Partitions: 1, SinceMs: 20, EndedBy: []int32{1, 3}}},
	} {
		if got := verdict.OutageOf(&c.partition); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
