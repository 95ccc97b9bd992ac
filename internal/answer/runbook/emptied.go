package runbook

import (
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/steps"
	"kafsck/internal/base/visible"
)

// ForEmptyDisk returns the way back for a broker whose log directories have no partition. Such a disk shows nothing, so every
// condition is the operator's to check.
func ForEmptyDisk(isFormatted bool, commandConfig string) steps.List {
	r := &runbook{isEmptyDisk: true}
	s := r.add(steps.Inspect, "check that the other brokers serve", nil, "If this is a broker's new or emptied disk, and not a wrong path or a missing mount, "+
		"check that the others serve: this must answer, and list nothing.")
	s.Command = unavailablePartitions
	s.Instead = []steps.Alternative{{Text: "Otherwise the empty broker can lead, and empty the other replicas. Put its id in place of ID, and run this on bundles of the other nodes:",
		Command: OnPaths(newCopies)("", "--dead", "ID")}}
	r.add(steps.Inspect, "check the quorum", nil, "If the node is also a controller, it has forgotten its votes. Go on only if this shows a Leader, and every other voter with a Lag near 0. "+
		"A dynamic quorum needs the command with --dead instead.").Command = "kafka-metadata-quorum.sh" + kafkacmd.Connection + " describe --replication"
	if !isFormatted {
		s = r.add(steps.Format, "format the disk", nil, "With KRaft, format the disk. CLUSTER-ID is the cluster.id in another node's meta.properties. Never add --standalone or --initial-controllers.")
		s.Command = visible.Command(kafkacmd.Format("CLUSTER-ID", false)...)
		s.OnBroker = true
	}
	r.addStart(nil, "Start the broker, and %s.", inSync)
	return Secured(r.list, commandConfig)
}
