package controller

import (
	"fmt"
	"maps"
	"slices"
	"testing"
)

// leadersOfAllOrders returns who leads after every interleaving of the ends of sessions, the
// registrations and the unfencings of dead brokers. A broker registers only after its session has ended.
func leadersOfAllOrders(p Partition, clean func(int32) bool) []int32 {
	const dead, fenced, registered, serving = 0, 1, 2, 3
	leaders, seen := map[int32]bool{}, map[string]bool{}
	var visit func(p Partition, phases [3]int)
	visit = func(p Partition, phases [3]int) {
		key := fmt.Sprint(p.Leader, p.LastKnown, p.ISR, p.ELR, phases)
		if seen[key] {
			return
		}
		seen[key] = true
		if p.Leader >= 0 && phases[p.Leader] == serving {
			leaders[p.Leader] = true
			return
		}
		for b := range int32(3) {
			next := phases
			next[b]++
			switch phases[b] {
			case dead:
				visit(p.Fence(b), next)
			case fenced:
				visit(p.Register(b, clean(b)), next)
			case registered:
				visit(p.Unfence(b), next)
			}
		}
	}
	phases := [3]int{fenced, fenced, fenced}
	if p.Leader >= 0 {
		p.Active = p.ISR
		for _, b := range p.ISR {
			phases[b] = dead
		}
	}
	visit(p, phases)
	return slices.Sorted(maps.Keys(leaders))
}

// Outlook tries only some orders, and must still find every possible leader.
func TestOutlookFindsTheLeadersOfAllOrders(t *testing.T) {
	all := []int32{0, 1, 2}
	for _, rules := range []Rules{{}, {Before4: true}, {Unclean: true}, {ELR: true, MinISR: 1}, {ELR: true, MinISR: 2}, {ELR: true, MinISR: 3}, {ELR: true, MinISR: 2, Unclean: true}} {
		for _, stopped := range [][]int32{{}, {0}, {2}, {1, 0}, {0, 1, 2}, {2, 0, 1}} {
			p := Partition{Rules: rules, Replicas: all, ISR: all, LastKnown: -1, Active: all}
			for _, b := range stopped {
				p = p.Fence(b)
			}
			p.Active = nil
			for cleanOnes := range 1 << len(stopped) {
				clean := func(b int32) bool { i := slices.Index(stopped, b); return i >= 0 && cleanOnes>>i&1 == 1 }
				if got, want := p.Outlook(clean).MayLead, leadersOfAllOrders(p, clean); !slices.Equal(got, want) {
					t.Errorf("%+v after %v stopped (clean: %b): may lead %v, want %v", rules, stopped, cleanOnes, got, want)
				}
			}
		}
	}
}

func TestCrashedMemberOfTheELRIsNotElected(t *testing.T) {
	p := Partition{Rules: Rules{ELR: true, MinISR: 2}, Replicas: []int32{1, 2, 3}, ELR: []int32{2, 3}, Leader: -1, LastKnown: 3}
	o := p.Outlook(func(int32) bool { return false })
	if !slices.Equal(o.MayLead, []int32{3}) || !slices.Equal(o.Awaited, []int32{2, 3}) {
		t.Errorf("both crashed: %+v", o)
	}
	if o = p.Outlook(func(b int32) bool { return b == 2 }); !slices.Equal(o.MayLead, []int32{2}) || o.Awaited != nil {
		t.Errorf("broker 2 stopped cleanly: %+v", o)
	}
}
