package model

// Disagreement says how ZooKeeper's state conflicts with a partition directory.
type Disagreement uint8

// The disagreements. The zero value means that there is none.
const (
	// TopicForgotten means that ZooKeeper has no topic of that name.
	TopicForgotten Disagreement = iota + 1
	// OtherTopicID means that ZooKeeper's topic of that name has another id.
	OtherTopicID
	// TopicDeleting means that the topic is marked for deletion.
	TopicDeleting
	// ZooKeeperOlder means that ZooKeeper does not yet know the partition, or one of the leader epochs in its log.
	ZooKeeperOlder
	// BrokerIDChanged means that ZooKeeper assigns the partition to the id that the broker used to have.
	BrokerIDChanged
)

// Deletes reports whether the broker deletes the directory after its start.
func (d Disagreement) Deletes() bool { return d == TopicDeleting }

// Outdated reports whether the broker would be given an earlier state of the partition than it has on disk.
func (d Disagreement) Outdated() bool { return d == ZooKeeperOlder }

// Unserved reports whether the broker keeps the directory but does not serve it as a replica.
func (d Disagreement) Unserved() bool {
	return d == TopicForgotten || d == OtherTopicID || d == BrokerIDChanged
}
