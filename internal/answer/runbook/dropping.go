package runbook

import (
	"slices"

	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/repair"
)

// This file keeps the steps from a repair that gives up records which a missing input may have.

// mayHaveDropped returns the missing brokers whose replicas may have records that a repair would drop.
func (r *facts) mayHaveDropped() (brokers []incident.BrokerRef) {
	partitions := r.restart.Unmended
	if r.Planned != nil {
		partitions = nil
		for _, a := range r.Planned.Plan.Actions {
			if slices.ContainsFunc(a.Loses, func(l repair.PlanLoss) bool { return len(l.HeldBy) == 0 }) {
				partitions = append(partitions, a.Partition)
			}
		}
	}
	for _, name := range partitions {
		brokers = verdict.Union(brokers, verdict.BrokerRefs(r.restart.AbsentReplicas[name]...)...)
	}
	return brokers
}

// repairMayDrop reports whether the repair may drop records, or the evidence that a log has lost some.
func (r *facts) repairMayDrop() bool {
	if r.Planned == nil {
		return r.restart.Plan.Damaged || len(r.restart.Forked) > 0
	}
	return slices.ContainsFunc(r.Planned.Plan.Actions, func(a repair.Action) bool { return len(a.Loses) > 0 || a.Committed != nil })
}
