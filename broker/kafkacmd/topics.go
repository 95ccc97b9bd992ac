package kafkacmd

import (
	"fmt"
	"strings"

	"kafsck/broker"
)

// DelayDeletes sets how long all brokers keep -delete directories. It also holds for those that are already
// queued, because LogManager.deleteLogs reads the setting each time it runs. No release accepts it through
// ZooKeeper while a broker runs.
func DelayDeletes(_ broker.Version, ms int64) []string {
	return Alter(broker.Latest, "brokers", "", "--add-config", fmt.Sprint("log.segment.delete.delay.ms=", ms))
}

// NewTopic creates a topic with some settings, each written as NAME=VALUE. With replicas 0, the cluster chooses.
func NewTopic(v broker.Version, topic string, partitions, replicas int, settings ...string) []string {
	layout := []string{"--partitions", fmt.Sprint(partitions)}
	if replicas > 0 {
		layout = append(layout, "--replication-factor", fmt.Sprint(replicas))
	}
	return createTopic(v, topic, layout, settings)
}

// NewAssignedTopic is NewTopic with the given replicas for each partition.
func NewAssignedTopic(v broker.Version, topic string, assignment [][]int32, settings ...string) []string {
	var partitions []string
	for _, replicas := range assignment {
		partitions = append(partitions, strings.ReplaceAll(strings.Trim(fmt.Sprint(replicas), "[]"), " ", ":"))
	}
	return createTopic(v, topic, []string{"--replica-assignment", strings.Join(partitions, ",")}, settings)
}

func createTopic(v broker.Version, topic string, layout, settings []string) []string {
	args := append([]string{"--create", "--topic", topic}, layout...)
	for _, s := range settings {
		args = append(args, "--config", s)
	}
	return tool("kafka-topics.sh", TopicsViaBroker.In(v), args...)
}
