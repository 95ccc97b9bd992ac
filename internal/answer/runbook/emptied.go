package runbook

import (
	"kafsck/broker"
	"kafsck/incident"
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/answer/starts"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/base/decision"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
)

// ForEmptyDisk returns the way back for a broker whose log directories have no partition. Such a disk shows nothing, so it has
// no obstacle, and every condition is the operator's to check.
func ForEmptyDisk(isFormatted bool, commandConfig string) steps.List {
	r := &runbook{State: State{Case: new(verdict.Case)}, restart: &verdict.Restart{Release: broker.Latest}, judged: new(starts.Judgement), route: starts.OneDisk}
	r.checkConditions(incident.BrokerRef{}, decision.Condition{Kind: decision.PartitionsLed}, decision.Condition{Kind: decision.VotersFollow})
	leaders := &r.list[0]
	leaders.Text = "Take these steps only for a broker's new or emptied disk, and not for a wrong path or a missing mount. " + leaders.Text
	leaders.Instead = []steps.Alternative{{Text: "In that case the empty broker can lead, and empty the other replicas. Put its id in place of ID, and run this on bundles of the other nodes:",
		Command: OnPaths(newCopies)("", "--dead", "ID")}}
	r.list[1].Text += " A dynamic quorum needs the command with --dead instead."
	if !isFormatted {
		s := r.add(steps.Format, "format the disk", nil, "With KRaft, format the disk. CLUSTER-ID is the cluster.id in another node's meta.properties. Never add --standalone or --initial-controllers.")
		s.Command = visible.Command(kafkacmd.Format("CLUSTER-ID", false)...)
		s.OnBroker = true
	}
	r.addStart(nil, "Start the broker, and %s.", inSync)
	return r.withDecisions(Secured(r.list, commandConfig))
}
