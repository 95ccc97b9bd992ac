// Package kafkacmd builds the command lines of Kafka's own tools that kafsck prints. All
// differences between Kafka releases are expressed as Feature values.
package kafkacmd

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/broker"
)

// Feature is a capability of Kafka, identified by the first release that has it.
type Feature broker.Version

// In reports whether release v has the feature.
func (f Feature) In(v broker.Version) bool { return !v.Before(f.Major, f.Minor) }

// The features that commands and procedures depend on.
var (
	DynamicUnclean       = Feature{Major: 2, Minor: 1} // enabling unclean elections on a topic triggers one
	TopicsViaBroker      = Feature{Major: 2, Minor: 2} // kafka-topics.sh --bootstrap-server (KIP-377)
	ElectionTool         = Feature{Major: 2, Minor: 4} // kafka-leader-election.sh (KIP-460)
	CreateIfAbsent       = Feature{Major: 2, Minor: 6} // kafka-topics.sh --if-not-exists with --bootstrap-server (KIP-604)
	ReassignViaBroker    = Feature{Major: 2, Minor: 7} // since 2.6, which ZooKeeper's nodes do not tell from 2.5; --zookeeper works until 2.8
	ConfigsViaBroker     = Feature{Major: 3, Minor: 0} // earlier releases use --zookeeper, which also works for a stopped broker
	DefaultThrottle      = Feature{Major: 3, Minor: 9} // a cluster-wide replication rate takes effect (KAFKA-10190)
	KRaftUnclean         = Feature{Major: 3, Minor: 9} // a KRaft controller obeys unclean.leader.election.enable
	ControllerAdvertises = Feature{Major: 3, Minor: 9} // a controller accepts advertised.listeners
)

// Placeholders that the user replaces.
const (
	Broker     = "HOST:9092"
	Controller = "HOST:9093"
	ZooKeeper  = "HOST:2181"
)

func tool(name string, viaBroker bool, args ...string) []string {
	if viaBroker {
		return append([]string{name, "--bootstrap-server", Broker}, args...)
	}
	return append([]string{name, "--zookeeper", ZooKeeper}, args...)
}

// Describe shows leaders and in-sync replicas.
func Describe(v broker.Version, args ...string) []string {
	return append(tool("kafka-topics.sh", TopicsViaBroker.In(v), "--describe"), args...)
}

// TopicPattern returns the value of --topic that matches only some topics. Except with --create, kafka-topics.sh takes a regular
// expression, and so does kafka-get-offsets.sh.
func TopicPattern(topics ...string) string {
	return strings.ReplaceAll(strings.Join(topics, "|"), ".", "[.]")
}

// Alter changes the configuration of an entity; the empty name is the cluster's default.
func Alter(v broker.Version, entityType, name string, change ...string) []string {
	entity := []string{"--entity-name", name}
	if name == "" {
		entity = []string{"--entity-default"}
	}
	return slices.Concat(tool("kafka-configs.sh", ConfigsViaBroker.In(v), "--alter", "--entity-type", entityType), entity, change)
}

// Elect runs a preferred or unclean election. It needs ElectionTool.
func Elect(kind string, args ...string) []string {
	return append(tool("kafka-leader-election.sh", true, "--election-type", kind), args...)
}

// Reassign carries out the reassignment in a file, also while others run if the release can do that.
func Reassign(v broker.Version, file string) []string {
	command := tool("kafka-reassign-partitions.sh", ReassignViaBroker.In(v), "--reassignment-json-file", file, "--execute")
	if ReassignViaBroker.In(v) {
		command = append(command, "--additional")
	}
	return command
}

// Abort ends the open transaction of a producer that starts at an offset. Brokers without TransactionsTool cannot look
// the producer up, so the tool of a later release has to name it. A producer without a marker has no coordinator epoch
// yet, and 0 is never higher than a leader's.
func Abort(v broker.Version, topic string, partition int32, first, producerID int64, epoch int16, coordinatorEpoch int32) []string {
	command := Transactions("abort", topic, partition)
	if TransactionsTool.In(v) {
		return append(command, "--start-offset", fmt.Sprint(first))
	}
	return append(command, "--producer-id", fmt.Sprint(producerID), "--producer-epoch", fmt.Sprint(epoch), "--coordinator-epoch", fmt.Sprint(max(coordinatorEpoch, 0)))
}

// Transactions runs a subcommand of kafka-transactions.sh on a partition.
func Transactions(subcommand, topic string, partition int32) []string {
	return tool("kafka-transactions.sh", true, subcommand, "--topic", topic, "--partition", fmt.Sprint(partition))
}

// Format returns the command that writes a missing meta.properties and leaves the node's other
// disks alone. A controller of a dynamic quorum must join the existing voters, because --standalone
// would create a second quorum. An id from ZooKeeper can begin with a hyphen, and would count as an option if it were
// a word of its own.
func Format(clusterID string, dynamicVoter bool) []string {
	args := []string{"kafka-storage.sh", "format", "--cluster-id=" + clusterID, "--config", "server.properties", "--ignore-formatted"}
	if dynamicVoter {
		args = append(args, "--no-initial-controllers")
	}
	return args
}

// AddController makes the controller on which it runs a voter. The tool reads the node's id, directory and listener from
// the file that it also takes the client's settings from.
func AddController() []string {
	return []string{"kafka-metadata-quorum.sh", "--bootstrap-server", Broker, "--command-config", "server.properties", "add-controller"}
}

// RemoveController takes a voter with one directory.id out of a dynamic quorum.
func RemoveController(id int32, directory string) []string {
	return []string{"kafka-metadata-quorum.sh", "--bootstrap-server", Broker, "remove-controller", fmt.Sprint("--controller-id=", id), "--controller-directory-id=" + directory}
}

// ControllerOnly says how to change server.properties so that a combined node starts without its broker.
func ControllerOnly(v broker.Version) string {
	how := "set process.roles=controller and leave only the controller listener in listeners"
	if !ControllerAdvertises.In(v) {
		how += "; also remove advertised.listeners"
	}
	return how
}
