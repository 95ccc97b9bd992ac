package kafkacmd

import (
	"fmt"

	"kafsck/broker"
)

// DelayDeletes sets how long all brokers keep -delete directories. It also holds for those that are already
// queued, because LogManager.deleteLogs reads the setting each time it runs.
func DelayDeletes(v broker.Version, ms int64) []string {
	return Alter(v, "brokers", "", "--add-config", fmt.Sprint("log.segment.delete.delay.ms=", ms))
}

// NewTopic creates a topic with some settings, each written as NAME=VALUE. With replicas 0, the cluster chooses.
func NewTopic(v broker.Version, topic string, partitions, replicas int, settings ...string) []string {
	args := []string{"--create", "--topic", topic, "--partitions", fmt.Sprint(partitions)}
	if replicas > 0 {
		args = append(args, "--replication-factor", fmt.Sprint(replicas))
	}
	for _, s := range settings {
		args = append(args, "--config", s)
	}
	return tool("kafka-topics.sh", TopicsViaBroker.In(v), args...)
}
