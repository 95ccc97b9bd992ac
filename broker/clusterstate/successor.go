// This file describes the topic that must be created to receive the records of a deleted topic.

package clusterstate

import (
	"strings"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/internal/lists"
)

// SuccessorSetting is a setting of a topic.
type SuccessorSetting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// Successor describes the topic that replaces a deleted one.
type Successor struct {
	Name              string
	Records           int64
	Partitions        int32
	ReplicationFactor int
	// Assignment lists the brokers of each partition. It is nil unless all partitions have the same number of brokers.
	Assignment [][]int32
	// Absent are the brokers of the assignment that are not among the inputs.
	Absent []int32
	// Settings are the old topic's own settings, with retention turned off. Retention holds the old topic's original
	// retention limits.
	Settings, Retention []SuccessorSetting
	// Known is set if cluster metadata shows the old topic. Otherwise its settings and its number of partitions are guesses.
	Known bool
}

// DeletedTopic is what is known of the deleted topic.
type DeletedTopic struct {
	// Successor is the topic in State, or nil if no cluster state has it.
	Topic *kraft.Topic
	State *State
	// Partitions and Replicas are the highest counts that the inputs show.
	Partitions int32
	Replicas   int
	// LooksCompacted is set if the topic's logs show signs of compaction. It matters only if Topic is nil.
	LooksCompacted bool
}

// maxPartitions is the highest partition number that counts as plausible.
const maxPartitions = 100_000

// PartitionCount returns how many partitions the old topic had, as far as the inputs show.
func (o *DeletedTopic) PartitionCount() int32 {
	n := min(o.Partitions, maxPartitions+1)
	if o.Topic == nil {
		return n
	}
	return o.State.PartitionCount(o.Topic.ID, n)
}

// Settings returns the old topic's own settings, as they were when it was deleted.
func (o *DeletedTopic) Settings() map[string]string {
	values := map[string]string{}
	if o.Topic == nil {
		if o.LooksCompacted {
			values[CleanupPolicy] = "compact"
		}
		return values
	}
	at := int64(Now)
	if o.Topic.RemovedAt >= 0 {
		at = o.Topic.RemovedAt - 1
	}
	for _, c := range o.State.SettingsAt(at) {
		if c.ResourceType == kraft.ResourceTopic && c.ResourceName == o.Topic.Name {
			values[c.Name] = *c.Value
		}
	}
	return values
}

// Successor describes the topic to create. It leaves Records, Assignment and Absent to a caller that has the logs.
func (o *DeletedTopic) Successor(name string) Successor {
	t := Successor{Name: name, Partitions: o.PartitionCount(), ReplicationFactor: max(o.Replicas, 1), Known: o.Topic != nil}
	values := o.Settings()
	// The records keep their timestamps, so retention would delete them again.
	for _, limit := range []string{RetentionMs, RetentionBytes} {
		if value, set := values[limit]; set && value != "-1" {
			t.Retention = append(t.Retention, SuccessorSetting{limit, value})
		}
		values[limit] = "-1"
	}
	for _, key := range lists.SortedKeys(values) {
		// The metadata do not show whether the brokers were upgraded, so the command must suit the newest release too.
		value, accepted := Fit(broker.Latest, key, values[key])
		// Throttles name the old replicas, and the old topic's remote segments are deleted with it.
		if accepted && !strings.HasSuffix(key, ".throttled.replicas") && !strings.HasPrefix(key, "remote.") && !strings.HasPrefix(key, "local.retention.") {
			t.Settings = append(t.Settings, SuccessorSetting{key, value})
		}
	}
	return t
}
