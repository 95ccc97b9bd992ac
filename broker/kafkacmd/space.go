package kafkacmd

import (
	"encoding/json"
	"strings"

	"kafsck/broker"
	"kafsck/internal/visible"
)

// These are the Kafka features that the commands for freeing disk space depend on.
var (
	TransactionsTool = Feature{Major: 3, Minor: 0} // kafka-transactions.sh (KIP-664)
	TieredOffsets    = Feature{Major: 3, Minor: 9} // kafka-get-offsets.sh --time latest-tiered (KIP-1005)
	// ReadsPipes holds since 2.5, but ZooKeeper's nodes do not distinguish 2.6 from earlier releases.
	ReadsPipes = Feature{Major: 2, Minor: 7}
)

// SetTopic gives a topic some settings, each written as NAME=VALUE.
func SetTopic(v broker.Version, topic string, settings ...string) []string {
	list := make([]string, len(settings))
	for i, s := range settings {
		if list[i] = s; strings.Contains(s, ",") { // brackets keep a list from being taken for several settings
			list[i] = strings.Replace(s, "=", "=[", 1) + "]"
		}
	}
	return Alter(v, "topics", topic, "--add-config", strings.Join(list, ","))
}

// LogStart asks for the records of a partition below Offset to be deleted.
type LogStart struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    int64  `json:"offset"`
}

// DeleteRecords returns a line for the shell that runs kafka-delete-records.sh. It avoids a JSON file where it
// can, because the disk may be full.
func DeleteRecords(v broker.Version, starts []LogStart) string {
	list, _ := json.Marshal(starts) // strings and numbers always encode
	file, connect := "/dev/stdin", " | "
	if !ReadsPipes.In(v) {
		file, connect = "delete-records.json", " > delete-records.json && "
	}
	return "echo " + visible.Word(`{"version":1,"partitions":`+string(list)+"}") + connect + visible.Command(tool("kafka-delete-records.sh", true, "--offset-json-file", file)...)
}

// LatestTiered shows the last offset in remote storage of each partition. It needs TieredOffsets.
func LatestTiered(topic string) []string {
	return tool("kafka-get-offsets.sh", true, "--topic", TopicPattern(topic), "--time", "latest-tiered")
}
