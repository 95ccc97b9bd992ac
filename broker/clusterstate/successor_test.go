package clusterstate

import (
	"reflect"
	"testing"

	"kafsck/format/kraft"
)

func TestSuccessor(t *testing.T) {
	const deletedAt = 10
	set := func(offset int64, topic, name, value string) kraft.ConfigChange {
		return kraft.ConfigChange{Offset: offset, ResourceType: kraft.ResourceTopic, ResourceName: topic, Name: name, Value: &value}
	}
	deleted := func(changes ...kraft.ConfigChange) DeletedTopic {
		state := new(State)
		state.Configs = changes
		return DeletedTopic{Topic: &kraft.Topic{Name: "t", RemovedAt: deletedAt}, State: state, Partitions: 2, Replicas: 3}
	}
	kept := func(settings ...SuccessorSetting) []SuccessorSetting {
		return append(settings, SuccessorSetting{"retention.bytes", "-1"}, SuccessorSetting{"retention.ms", "-1"})
	}
	for name, c := range map[string]struct {
		old                 DeletedTopic
		settings, retention []SuccessorSetting
	}{
		"its own settings stay": {old: deleted(set(1, "t", "compression.type", "zstd"), set(2, "other", "max.message.bytes", "9")), settings: kept(SuccessorSetting{"compression.type", "zstd"})},
		"retention is off":      {old: deleted(set(1, "t", "retention.ms", "1000")), settings: kept(), retention: []SuccessorSetting{{"retention.ms", "1000"}}},
		"a later topic's go":    {old: deleted(set(deletedAt+1, "t", "compression.type", "zstd")), settings: kept()},
		"throttles and tiering go": {old: deleted(set(1, "t", "leader.replication.throttled.replicas", "*"), set(2, "t", "remote.storage.enable", "true")),
			settings: kept()},
		"what Kafka 4 refuses goes":     {old: deleted(set(1, "t", "message.format.version", "2.8")), settings: kept()},
		"without metadata, logs decide": {old: DeletedTopic{Partitions: 2, Replicas: 3, LooksCompacted: true}, settings: kept(SuccessorSetting{"cleanup.policy", "compact"})},
	} {
		want := Successor{Name: "t", Partitions: 2, ReplicationFactor: 3, Settings: c.settings, Retention: c.retention, Known: c.old.Topic != nil}
		if got := c.old.Successor("t"); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}
