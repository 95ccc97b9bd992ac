package folder

import (
	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/repair/plan"
)

// InServiceSinceMs returns the time from which a group's commits can refer to the logs that a plan has repaired. That is
// the first start of a repaired broker after the plan's evidence, because the commits are dated by the brokers' clocks too.
//
// The end of that evidence would be too early: a power cut can take the last half minute of the metadata, and leave later
// commits. If the metadata do not date the start, only the operator's clock is left.
func InServiceSinceMs(p *plan.Plan, inc *incident.Incident) int64 {
	if p.Continuation == nil || p.Continuation.EvidenceMs <= 0 {
		return p.Made.UnixMilli()
	}
	start := firstStartAfter(p, inc)
	if start == nil || start.FromSnapshot {
		return max(p.Made.UnixMilli(), p.Continuation.EvidenceMs)
	}
	return start.TimeMs
}

// firstStartAfter returns the first registration of a broker that a plan changes after the plan's evidence, or nil.
func firstStartAfter(p *plan.Plan, inc *incident.Incident) (first *kraft.BrokerEvent) {
	repaired := map[int32]bool{}
	for i := range p.Actions {
		if id := p.Roots[p.Actions[i].Root].Broker; id != nil {
			repaired[*id] = true
		}
	}
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		for id, b := range cl.State.Brokers {
			for _, e := range b.Events {
				isLaterStart := repaired[id] && e.Kind == kraft.Registered && e.TimeMs > p.Continuation.EvidenceMs
				if isLaterStart && (first == nil || e.TimeMs < first.TimeMs) {
					first = &e
				}
			}
		}
	}
	return first
}
