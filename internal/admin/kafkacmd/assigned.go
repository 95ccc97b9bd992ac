package kafkacmd

import (
	"fmt"
	"strings"

	"kafsck/broker"
)

// NewAssignedTopic creates a topic with the given replicas for each partition, and with settings that are each
// written as NAME=VALUE.
func NewAssignedTopic(v broker.Version, topic string, assignment [][]int32, settings ...string) []string {
	var partitions []string
	for _, replicas := range assignment {
		partitions = append(partitions, strings.ReplaceAll(strings.Trim(fmt.Sprint(replicas), "[]"), " ", ":"))
	}
	args := []string{"--create", "--topic", topic, "--replica-assignment", strings.Join(partitions, ",")}
	for _, s := range settings {
		args = append(args, "--config", s)
	}
	return tool("kafka-topics.sh", TopicsViaBroker.In(v), args...)
}

// EligibleLeaders is the feature that a controller keeps eligible leader replicas by default (KIP-966).
var EligibleLeaders = Feature{Major: 4, Minor: 1}

// UpgradeFeature raises the level of a feature of a KRaft cluster.
func UpgradeFeature(name string, level int) []string {
	return tool("kafka-features.sh", true, "upgrade", "--feature", fmt.Sprint(name, "=", level))
}
