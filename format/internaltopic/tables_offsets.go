package internaltopic

import "kafsck/format/schema"

// The types of keys in __consumer_offsets (org.apache.kafka.coordinator.group.generated.
// CoordinatorRecordType). 0 is that of 0.8.2, with the body of 1; 4.3.1 no longer knows 9
// and 18.
const (
	typeLegacyOffsetCommit          = 0
	typeOffsetCommit                = 1
	typeGroupMetadata               = 2
	typeConsumerGroupMetadata       = 3
	typeConsumerGroupPartitions     = 4
	typeConsumerGroupMember         = 5
	typeConsumerGroupTargetMetadata = 6
	typeConsumerGroupTargetMember   = 7
	typeConsumerGroupCurrent        = 8
	typeShareGroupPartitions        = 9
	typeShareGroupMember            = 10
	typeShareGroupMetadata          = 11
	typeShareGroupTargetMetadata    = 12
	typeShareGroupTargetMember      = 13
	typeShareGroupCurrent           = 14
	typeShareGroupStatePartitions   = 15
	typeConsumerGroupRegex          = 16
	typeStreamsGroupMetadata        = 17
	typeStreamsGroupPartitions      = 18
	typeStreamsGroupMember          = 19
	typeStreamsGroupTargetMetadata  = 20
	typeStreamsGroupTargetMember    = 21
	typeStreamsGroupCurrent         = 22
	typeStreamsGroupTopology        = 23
)

const (
	boolean = schema.Bool
	int8s   = schema.Int8
	int16s  = schema.Int16
	uint16s = schema.Uint16
	int32s  = schema.Int32
	int64s  = schema.Int64
	uuids   = schema.UUID
	text    = schema.String
	blob    = schema.Bytes
	nested  = schema.Nested
)

type fields = []schema.Field

// Fields that many records have.
var (
	topicIDField          = schema.Field{Name: "topicId", Type: uuids}
	partitionsField       = schema.Field{Name: "partitions", Type: int32s, Array: true}
	epochField            = schema.Field{Name: "epoch", Type: int32s}
	partitionField        = schema.Field{Name: "partition", Type: int32s}
	groupIDField          = schema.Field{Name: "groupId", Type: text}
	clientIDField         = schema.Field{Name: "clientId", Type: text}
	clientHostField       = schema.Field{Name: "clientHost", Type: text}
	leaderEpochField      = schema.Field{Name: "leaderEpoch", Type: int32s}
	startOffsetField      = schema.Field{Name: "startOffset", Type: int64s}
	rackIDField           = schema.Field{Name: "rackId", Type: text, Nullable: true}
	assignmentEpochsField = schema.Field{Name: "assignmentEpochs", Type: int32s, Array: true, Nullable: true, Tagged: true, Tag: 0}
)

// recordType is one type of record: what its key and its value hold.
type recordType struct {
	name  string // the value's class without "Value"
	key   schema.Message
	value schema.Message
	// older are layouts of the value that releases wrote under the same version before the
	// type was final; they are tried where the newest does not fit to the last byte.
	older []schema.Message
}

func key(name string, f fields) schema.Message {
	return schema.Message{Name: name, FlexibleSince: schema.Never, Fields: f}
}

// unversioned returns a record type whose value has only version 0. Kafka names the key and the value after the type.
// older are the layouts that earlier releases wrote under the same version.
func unversioned(name string, keyFields, valueFields fields, older ...fields) *recordType {
	t := &recordType{name: name, key: key(name+"Key", keyFields), value: schema.Message{Name: name + "Value", Fields: valueFields}}
	for _, f := range older {
		t.older = append(t.older, schema.Message{Name: t.value.Name, Fields: f})
	}
	return t
}

// arrayOf returns a field that is an array of structures.
func arrayOf(name string, f fields) schema.Field {
	return schema.Field{Name: name, Type: nested, Array: true, Fields: f}
}

var (
	offsetKey       = fields{{Name: "group", Type: text}, {Name: "topic", Type: text}, partitionField}
	classicGroupKey = fields{{Name: "group", Type: text}}
	groupKey        = fields{groupIDField}
	memberKey       = fields{groupIDField, {Name: "memberId", Type: text}}
)

// offsetCommitValue: 0 and 1 up to 2.0 (1 with an expiry of its own), 2 of 2.1-IV0, 3 since
// 2.1-IV1, 4 by 4.3.1 with the topic's id, which is missing from transactional commits.
var offsetCommitValue = schema.Message{Name: "OffsetCommitValue", Max: 4, FlexibleSince: 4, Fields: fields{
	{Name: "offset", Type: int64s},
	{Name: "leaderEpoch", Type: int32s, Since: 3, Default: -1},
	{Name: "metadata", Type: text},
	{Name: "commitTimestamp", Type: int64s},
	{Name: "expireTimestamp", Type: int64s, Since: 1, Before: 2, Default: -1},
	{Name: "topicId", Type: uuids, Since: 4, Tagged: true, Tag: 0},
}}

// groupMetadataValue: 0 up to 0.10.0, 1 since 0.10.1, 2 since 2.1, 3 since 2.3.
var groupMetadataValue = schema.Message{Name: "GroupMetadataValue", Max: 4, FlexibleSince: 4, Fields: fields{
	{Name: "protocolType", Type: text},
	{Name: "generation", Type: int32s},
	{Name: "protocol", Type: text, Nullable: true},
	{Name: "leader", Type: text, Nullable: true},
	{Name: "currentStateTimestamp", Type: int64s, Since: 2, Default: -1},
	arrayOf("members", fields{
		{Name: "memberId", Type: text},
		{Name: "groupInstanceId", Type: text, Since: 3, Nullable: true, Null: true},
		clientIDField,
		clientHostField,
		{Name: "rebalanceTimeout", Type: int32s, Since: 1, Default: -1},
		{Name: "sessionTimeout", Type: int32s},
		{Name: "subscription", Type: blob},
		{Name: "assignment", Type: blob},
	}),
}}

// groupTypes are the records of __consumer_offsets.
var groupTypes = map[int16]*recordType{
	typeLegacyOffsetCommit: {name: "LegacyOffsetCommit", key: key("LegacyOffsetCommitKey", offsetKey), value: offsetCommitValue},
	typeOffsetCommit:       {name: "OffsetCommit", key: key("OffsetCommitKey", offsetKey), value: offsetCommitValue},
	typeGroupMetadata:      {name: "GroupMetadata", key: key("GroupMetadataKey", classicGroupKey), value: groupMetadataValue},
	typeConsumerGroupMetadata: unversioned("ConsumerGroupMetadata", groupKey, fields{
		epochField,
		{Name: "metadataHash", Type: int64s, Tagged: true, Tag: 0},
	}),
	typeConsumerGroupPartitions: unversioned("ConsumerGroupPartitionMetadata", groupKey, partitionMetadata),
	typeConsumerGroupMember: unversioned("ConsumerGroupMemberMetadata", memberKey, fields{
		{Name: "instanceId", Type: text, Nullable: true},
		rackIDField,
		clientIDField,
		clientHostField,
		{Name: "subscribedTopicNames", Type: text, Array: true},
		{Name: "subscribedTopicRegex", Type: text, Nullable: true},
		{Name: "rebalanceTimeoutMs", Type: int32s},
		{Name: "serverAssignor", Type: text, Nullable: true},
		// Null is not the default, and so is written.
		{Name: "classicMemberMetadata", Type: nested, Nullable: true, Tagged: true, Tag: 0, Fields: fields{
			{Name: "sessionTimeoutMs", Type: int32s},
			arrayOf("supportedProtocols", fields{
				{Name: "name", Type: text},
				{Name: "metadata", Type: blob},
			}),
		}},
	}),
	typeConsumerGroupTargetMetadata: unversioned("ConsumerGroupTargetAssignmentMetadata", groupKey, targetMetadata),
	typeConsumerGroupTargetMember: unversioned("ConsumerGroupTargetAssignmentMember", memberKey, fields{
		arrayOf("topicPartitions", topicPartitions),
	}),
	typeConsumerGroupCurrent: unversioned("ConsumerGroupCurrentMemberAssignment", memberKey, fields{
		{Name: "memberEpoch", Type: int32s},
		{Name: "previousMemberEpoch", Type: int32s},
		{Name: "state", Type: int8s},
		arrayOf("assignedPartitions", assignedPartitions),
		arrayOf("partitionsPendingRevocation", assignedPartitions),
	}),
	typeConsumerGroupRegex: unversioned("ConsumerGroupRegularExpression", fields{groupIDField, {Name: "regularExpression", Type: text}}, fields{
		{Name: "topics", Type: text, Array: true},
		{Name: "version", Type: int64s},
		{Name: "timestamp", Type: int64s},
	}),

	typeShareGroupPartitions: unversioned("ShareGroupPartitionMetadata", groupKey, partitionMetadata),
	typeShareGroupMember: unversioned("ShareGroupMemberMetadata", memberKey, fields{
		rackIDField,
		clientIDField,
		clientHostField,
		{Name: "subscribedTopicNames", Type: text, Array: true},
	}),
	typeShareGroupMetadata: unversioned("ShareGroupMetadata", groupKey, fields{
		epochField,
		{Name: "metadataHash", Type: int64s},
	}, fields{epochField}),
	typeShareGroupTargetMetadata: unversioned("ShareGroupTargetAssignmentMetadata", groupKey, targetMetadata),
	typeShareGroupTargetMember: unversioned("ShareGroupTargetAssignmentMember", memberKey, fields{
		arrayOf("topicPartitions", topicPartitions),
	}),
	typeShareGroupCurrent: unversioned("ShareGroupCurrentMemberAssignment", memberKey, fields{
		{Name: "memberEpoch", Type: int32s},
		{Name: "previousMemberEpoch", Type: int32s},
		{Name: "state", Type: int8s},
		arrayOf("assignedPartitions", topicPartitions),
	}),
	typeShareGroupStatePartitions: unversioned("ShareGroupStatePartitionMetadata", groupKey, fields{
		arrayOf("initializingTopics", namedPartitions),
		arrayOf("initializedTopics", namedPartitions),
		arrayOf("deletingTopics", namedTopics),
	}, fields{
		arrayOf("initializedTopics", namedPartitions),
		arrayOf("deletingTopics", namedTopics),
	}),
}

var (
	topicPartitions = fields{topicIDField, partitionsField}
	// assignedPartitions: the tag is newer than the rest.
	assignedPartitions = fields{
		topicIDField,
		partitionsField,
		assignmentEpochsField,
	}
	namedPartitions = fields{topicIDField, {Name: "topicName", Type: text}, partitionsField}
	namedTopics     = fields{topicIDField, {Name: "topicName", Type: text}}
)

var partitionMetadata = fields{
	arrayOf("topics", fields{
		topicIDField,
		{Name: "topicName", Type: text},
		{Name: "numPartitions", Type: int32s},
		arrayOf("partitionMetadata", fields{
			partitionField,
			{Name: "racks", Type: text, Array: true},
		}),
	}),
}

var targetMetadata = fields{
	{Name: "assignmentEpoch", Type: int32s},
	{Name: "assignmentTimestamp", Type: int64s, Tagged: true, Tag: 0},
}
