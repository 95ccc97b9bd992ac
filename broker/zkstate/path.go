package zkstate

import (
	"bytes"
	"strconv"
)

// NodeKind says what a node means to Kafka.
type NodeKind uint8

// The kinds of node from which the state is built.
const (
	OtherNode        NodeKind = iota
	ClusterIDNode             // /cluster/id
	ControllerNode            // /controller
	BrokerNode                // /brokers/ids/ID
	TopicNode                 // /brokers/topics/TOPIC
	PartitionNode             // /brokers/topics/TOPIC/partitions/N/state
	TopicConfigNode           // /config/topics/TOPIC
	BrokerConfigNode          // /config/brokers/ID or /config/brokers/<default>
	DeleteTopicNode           // /admin/delete_topics/TOPIC
	MigrationNode             // /migration
)

// Path is the meaning of a node's path.
type Path struct {
	Kind   NodeKind
	Name   []byte // the topic, or the broker of a BrokerConfigNode; a part of the path that was classified
	Number int32  // the partition, or the id of a BrokerNode
}

var parents = []struct {
	prefix string
	kind   NodeKind
}{
	{"/brokers/topics/", TopicNode}, {"/brokers/ids/", BrokerNode}, {"/config/topics/", TopicConfigNode},
	{"/config/brokers/", BrokerConfigNode}, {"/admin/delete_topics/", DeleteTopicNode},
}

// Classify interprets a path for the cluster with the given chroot, which is "" or starts with a slash.
func Classify(chroot string, path []byte) Path {
	path, ok := cutPrefix(path, chroot)
	switch {
	case !ok:
		return Path{}
	case string(path) == "/cluster/id":
		return Path{Kind: ClusterIDNode}
	case string(path) == "/controller":
		return Path{Kind: ControllerNode}
	case string(path) == "/migration":
		return Path{Kind: MigrationNode}
	}
	for _, parent := range parents {
		rest, ok := cutPrefix(path, parent.prefix)
		if !ok {
			continue
		}
		name, below, isNested := bytes.Cut(rest, []byte("/"))
		switch {
		case isNested && parent.kind == TopicNode:
			below, inPartitions := cutPrefix(below, "partitions/")
			number, isState := bytes.CutSuffix(below, []byte("/state"))
			if inPartitions && isState {
				return numbered(PartitionNode, name, number)
			}
		case isNested:
		case parent.kind == BrokerNode:
			return numbered(BrokerNode, nil, name)
		default:
			return Path{Kind: parent.kind, Name: name}
		}
	}
	return Path{}
}

func numbered(kind NodeKind, name, digits []byte) Path {
	n, err := strconv.ParseUint(string(digits), 10, 31)
	if err != nil {
		return Path{}
	}
	return Path{Kind: kind, Name: name, Number: int32(n)}
}

func cutPrefix(b []byte, prefix string) ([]byte, bool) {
	if len(b) < len(prefix) || string(b[:len(prefix)]) != prefix {
		return b, false
	}
	return b[len(prefix):], true
}
