package kafkacmd

import "fmt"

// EligibleLeaders is the feature that a controller keeps eligible leader replicas by default (KIP-966).
var EligibleLeaders = Feature{Major: 4, Minor: 1}

// UpgradeFeature raises the level of a feature of a KRaft cluster.
func UpgradeFeature(name string, level int) []string {
	return tool("kafka-features.sh", true, "upgrade", "--feature", fmt.Sprint(name, "=", level))
}
