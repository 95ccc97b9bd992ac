package runbook

import (
	"slices"

	"kafsck/finding"
	"kafsck/internal/answer/verdict"
)

// removeCauses adds the corrections by hand that a plan or a start has to wait for.
func (r *runbook) removeCauses() (ends bool) {
	x := r.restart
	// A plan cannot list a log directory while it holds a folder that cannot be read.
	if len(x.Blocking) > 0 && x.Blocking[0].Code == finding.ForeignDirectory {
		r.byHand(&x.Blocking[0])
		return r.runAgain()
	}
	repaired := slices.Concat(r.repaired(), r.repairedBefore())
	if r.Planned.hasWork() { // repaired leaves out the brokers of an extension
		repaired = append(repaired, changedBy(r.Planned.Plan)...)
	}
	for i := range x.Failed {
		f := &x.Failed[i]
		broker := verdict.BrokerNamed(f.At.Broker)
		byPlan := !f.Unrepairable && len(broker) > 0 && slices.Contains(repaired, broker[0])
		if !byPlan && len(x.Blocking) == 0 { // a finding about the files is more exact than the log
			r.byHand(f)
		}
		r.toStart = verdict.Union(r.toStart, slices.DeleteFunc(broker, r.isProvedRunning)...)
	}
	// The only node of a cluster has nobody to fetch from, and its start reuses the offsets of removed files.
	if at := slices.IndexFunc(x.Unrepaired, func(f finding.Finding) bool { return f.Code == finding.MetadataLogDamaged }); at >= 0 && len(r.toStart) > 0 && r.Metadata.SnapshotOnly {
		r.byHand(&x.Unrepaired[at])
	}
	return false
}
