package check

import (
	"slices"
	"strings"
)

// sentences has the wordings that clients print in place of the name of a protocol error, in lower case: those of Kafka's
// Errors.message, which sarama and franz-go share, and those of librdkafka's rd_kafka_err2str.
var sentences = map[string][]string{
	"OFFSET_OUT_OF_RANGE":           {"the range of offsets maintained by the server"},
	"CORRUPT_MESSAGE":               {"broker: invalid message"},
	"UNKNOWN_TOPIC_OR_PARTITION":    {"server does not host this topic", "broker: unknown topic"},
	"LEADER_NOT_AVAILABLE":          {"middle of a leadership election", "broker: leader not available", "preferred leader was not available"},
	"NOT_LEADER_OR_FOLLOWER":        {"the broker is not the current leader", "server is not the leader for that topic-partition", "broker: not leader for partition"},
	"NOT_ENOUGH_REPLICAS":           {"broker: not enough in-sync replicas", "insufficient number of in-sync replicas"},
	"COORDINATOR_LOAD_IN_PROGRESS":  {"coordinator is loading and hence", "broker: coordinator load in progress"},
	"COORDINATOR_NOT_AVAILABLE":     {"the coordinator is not available", "broker: coordinator not available"},
	"CLUSTER_AUTHORIZATION_FAILED":  {"cluster authorization failed"},
	"INVALID_REPLICATION_FACTOR":    {"replication factor is below 1 or larger than", "broker: invalid replication factor"},
	"OUT_OF_ORDER_SEQUENCE_NUMBER":  {"received an out of order sequence number"},
	"INVALID_PRODUCER_EPOCH":        {"an operation with an old epoch", "to produce with an old epoch"},
	"UNKNOWN_PRODUCER_ID":           {"could not locate the producer metadata", "broker: unknown producer id"},
	"FENCED_LEADER_EPOCH":           {"leader epoch in the request is older", "leader epoch is older than broker epoch"},
	"UNKNOWN_LEADER_EPOCH":          {"leader epoch in the request is newer", "leader epoch is newer than broker epoch"},
	"UNSTABLE_OFFSET_COMMIT":        {"unstable offsets that need to be cleared"},
	"DUPLICATE_BROKER_REGISTRATION": {"this broker id is already in use"},
	"INCONSISTENT_TOPIC_ID":         {"topic id did not match the topic id in the request"},
	"INCONSISTENT_CLUSTER_ID":       {"clusterid in the request does not match"},
}

// withNames adds to a text in lower case the names of the errors that it describes, so that the table needs only those.
func withNames(text string) string {
	described := strings.ReplaceAll(text, "broker: invalid message size", "") // another error, which only begins like one
	for name, wordings := range sentences {
		if slices.ContainsFunc(wordings, func(w string) bool { return strings.Contains(described, w) }) {
			text += " " + strings.ToLower(name)
		}
	}
	return text
}
