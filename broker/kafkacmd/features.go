package kafkacmd

import (
	"kafsck/broker"
	"kafsck/internal/visible"
)

// EligibleLeaders is the feature that a controller keeps eligible leader replicas by default (KIP-966).
var EligibleLeaders = Feature{Major: 4, Minor: 1}

// EnableEligibleLeaders returns a line for the shell that turns the feature on. It first sets the cluster's
// min.insync.replicas, because the controller would set it to the value in its own configuration
// (ConfigurationControlManager.maybeGenerateElrSafetyRecords). With the placeholder left in, the line changes nothing.
func EnableEligibleLeaders() string {
	return visible.Command(Alter(broker.Latest, "brokers", "", "--add-config", "min.insync.replicas=MIN-ISR")...) + " && " +
		visible.Command(tool("kafka-features.sh", true, "upgrade", "--feature", "eligible.leader.replicas.version=1")...)
}
