package controller

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

func TestElections(t *testing.T) {
	ids := func(list ...int32) []int32 { return list }
	// The assignment is 3, 1, 2. Broker 3 leads, and all are in sync.
	healthy := func(r Rules) Partition {
		return Partition{Rules: r, Replicas: ids(3, 1, 2), ISR: ids(1, 2, 3), Leader: 3, LastKnown: -1, Active: ids(1, 2, 3)}
	}
	plain, unclean, elr := healthy(Rules{}), healthy(Rules{Unclean: true}), healthy(Rules{ELR: true, MinISR: 2})
	allDown := func(p Partition) Partition { return p.Fence(1).Fence(2).Fence(3) }
	reassigned := Partition{Rules: elr.Rules, Replicas: ids(1), ELR: ids(1, 3), Leader: -1, LastKnown: 1, Active: ids(3)}
	const clean, crashed = true, false
	type state struct {
		Leader   int32
		ISR, ELR []int32
	}
	for _, row := range []struct {
		rule string
		got  Partition
		want state
	}{
		{"A fenced follower leaves the ISR, and the leader stays", plain.Fence(1), state{3, ids(2, 3), nil}},
		{"The first in-sync replica of the assignment replaces a fenced leader", plain.Fence(3), state{1, ids(1, 2), nil}},
		{"Without ELR the last member stays in the ISR", allDown(plain), state{-1, ids(3), nil}},
		{"A replica outside the ISR is not elected", allDown(plain).Start(1, clean), state{-1, ids(3), nil}},
		{"Without ELR the last member is elected even after a crash", allDown(plain).Start(3, crashed), state{3, ids(3), nil}},
		{"An unclean election takes any replica that is up", allDown(unclean).Start(1, clean), state{1, ids(1), nil}},
		{"A replica that leaves an ISR which stays large enough does not enter the ELR", elr.Fence(1), state{3, ids(2, 3), nil}},
		{"Replicas enter the ELR when the ISR falls below min.insync.replicas", allDown(elr), state{-1, nil, ids(3, 2)}},
		{"A member of the ELR is elected after a clean shutdown", allDown(elr).Start(2, clean), state{2, ids(2), ids(3)}},
		{"A member of the ELR leaves it when it registers after a crash", allDown(elr).Start(2, crashed), state{-1, nil, ids(3)}},
		{"The last known leader waits while the ELR has a member", allDown(elr).Start(3, crashed), state{-1, nil, ids(2)}},
		{"The last known leader is elected once the ELR is empty", allDown(elr).Start(3, crashed).Register(2, crashed), state{3, ids(3), nil}},
		{"A former replica in the ELR keeps the last known leader waiting", reassigned.Start(1, crashed), state{-1, nil, ids(3)}},
		{"Kafka 4 removes a broker from the ISR when it registers again", plain.Register(3, crashed), state{1, ids(1, 2), nil}},
		{"Kafka 3 leaves it its place", healthy(Rules{Before4: true}).Register(3, crashed), state{3, ids(1, 2, 3), nil}},
	} {
		if diff := cmp.Diff(row.want, state{row.got.Leader, row.got.ISR, row.got.ELR}, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.rule, diff)
		}
	}
}
