package kafkacmd

import "strings"

// DescribeQuorum returns a line for the shell that shows how far each voter has fetched.
func DescribeQuorum() string {
	return "kafka-metadata-quorum.sh" + Connection + " describe --replication"
}

// ListBrokers returns a line for the shell that asks each broker directly, so it needs no controller.
func ListBrokers() string { return "kafka-broker-api-versions.sh" + Connection + " | grep id:" }

// ClusterID returns a line for the shell that shows the cluster's id.
func ClusterID() string { return "kafka-cluster.sh cluster-id" + Connection }

// DescribeLogDirs shows the size of each replica of some topics, or of all if there are none.
func DescribeLogDirs(topics []string) []string {
	command := tool("kafka-log-dirs.sh", true, "--describe")
	if len(topics) > 0 {
		return append(command, "--topic-list", strings.Join(topics, ","))
	}
	return command
}
