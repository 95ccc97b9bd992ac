package model

import (
	"testing"

	"kafsck/format/kraft"
	"kafsck/internal/wire"
)

func TestLastDiskLoss(t *testing.T) {
	old := []wire.UUID{{1}, {2}}
	// history makes a change of each ISR, ten offsets apart. Its first member leads.
	history := func(isrs ...[]int32) (list []kraft.Change) {
		for i, isr := range isrs {
			members := &kraft.Members{Replicas: []int32{1, 2}, ISR: isr, Directories: old}
			list = append(list, kraft.Change{Offset: int64(10 * i), Leader: append(isr, -1)[0], LeaderEpoch: int32(i), Members: members})
		}
		return list
	}
	both, first, second := []int32{1, 2}, []int32{1}, []int32{2}
	type outcome struct {
		isLost, couldFetch bool
		last, next         int32
	}
	for name, c := range map[string]struct {
		changes    []kraft.Change
		replacedAt [2]int64
		dead       []int32
		want       outcome
	}{
		"both replaced at once":          {history(both, second, nil, first, both), [2]int64{25, 26}, nil, outcome{true, false, 1, 3}},
		"replaced one after the other":   {history(both, second, both, first, both), [2]int64{15, 35}, nil, outcome{}},
		"the first had not caught up":    {history(both, second, nil, first), [2]int64{15, 25}, nil, outcome{true, true, 1, 3}},
		"one replaced, and one dead":     {history(both, second, nil, first), [2]int64{25, 0}, second, outcome{true, false, 1, 3}},
		"both dead":                      {history(both), [2]int64{}, both, outcome{true, false, 0, -1}},
		"a replica out of sync survives": {history(both, second, nil), [2]int64{}, second, outcome{}},
		"it never had a leader":          {history(nil), [2]int64{}, both, outcome{}},
	} {
		var got outcome
		if d := lastDiskLoss(c.changes, map[wire.UUID]int64{old[0]: c.replacedAt[0], old[1]: c.replacedAt[1]}, c.dead); d != nil {
			got = outcome{true, d.CouldFetch, d.Last.LeaderEpoch, d.NextEpoch}
		}
		if got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
