package controller

import (
	"slices"

	"kafsck/internal/lists"
)

// maxReplicas bounds the orders that are tried. Beyond it any replica is taken to be able to lead.
const maxReplicas = 16

// Outlook is how a partition without a live leader gets one when its brokers start.
type Outlook struct {
	// MayLead are the brokers that lead after some order of starts.
	MayLead []int32
	// Awaited are the brokers that must all have started before a leader is certain. It is empty
	// if the start of any one of MayLead is enough.
	Awaited []int32
}

// Outlook tries the orders in which the replicas that are not Active can start. clean reports
// whether a broker will register after a clean shutdown.
//
// If p has a leader, the whole ISR is taken to have died unnoticed. The controller then hands the
// partition from one dead broker to the next as their sessions end, in an order that no file records.
func (p Partition) Outlook(clean func(broker int32) bool) (o Outlook) {
	down := lists.Without(p.Replicas, func(b int32) bool { return slices.Contains(p.Active, b) })
	if len(p.Replicas) > maxReplicas || len(p.ISR) > maxReplicas {
		return Outlook{slices.Sorted(slices.Values(p.Replicas)), down}
	}
	fenced := p.afterSessionsEnd()
	for _, state := range fenced {
		o.MayLead = append(o.MayLead, state.Leader)
		for _, first := range down {
			s := state.Start(first, clean(first))
			for _, b := range without(down, first) {
				s = s.Start(b, clean(b))
			}
			o.MayLead = append(o.MayLead, s.Leader)
		}
	}
	o.MayLead = without(lists.Distinct(o.MayLead), -1)
	for _, state := range fenced {
		if slices.ContainsFunc(o.MayLead, func(b int32) bool { return state.Start(b, clean(b)).Leader != b }) {
			o.Awaited = slices.DeleteFunc(down, func(b int32) bool {
				return !slices.Contains(p.ISR, b) && !slices.Contains(p.ELR, b) && b != p.LastKnown
			})
			slices.Sort(o.Awaited)
			break
		}
	}
	return o
}

// afterSessionsEnd returns the state after the controller has fenced a dead ISR, once for each
// member that can be the last.
func (p Partition) afterSessionsEnd() (states []Partition) {
	if p.Leader < 0 {
		return []Partition{p}
	}
	p.Active = slices.Concat(p.Active, p.ISR)
	for _, last := range p.ISR {
		s := p
		for _, b := range without(p.ISR, last) {
			s = s.Fence(b)
		}
		states = append(states, s.Fence(last))
	}
	return states
}
