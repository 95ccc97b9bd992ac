package internaltopic

import "maps"

// The records of streams groups (KIP-1071) in __consumer_offsets.

func init() { maps.Copy(groupTypes, streamsTypes) }

var (
	tasks = fields{{Name: "subtopologyId", Type: text}, partitionsField}
	// assignedTasks: the tag is newer than the rest.
	assignedTasks = fields{
		{Name: "subtopologyId", Type: text},
		partitionsField,
		assignmentEpochsField,
	}
	keyValue  = fields{{Name: "key", Type: text}, {Name: "value", Type: text}}
	topicInfo = fields{
		{Name: "name", Type: text},
		{Name: "partitions", Type: int32s},
		{Name: "replicationFactor", Type: int16s},
		arrayOf("topicConfigs", keyValue),
	}
)

var streamsTypes = map[int16]*recordType{
	typeStreamsGroupMetadata: unversioned("StreamsGroupMetadata", groupKey, fields{
		epochField,
		{Name: "metadataHash", Type: int64s},
		{Name: "validatedTopologyEpoch", Type: int32s, Tagged: true, Tag: 0, Default: -1},
		{Name: "lastAssignmentConfigs", Type: nested, Array: true, Nullable: true, Tagged: true, Tag: 1, Fields: keyValue},
		{Name: "storedDescriptionTopologyEpoch", Type: int32s, Tagged: true, Tag: 2, Default: -1},
		{Name: "failedDescriptionTopologyEpoch", Type: int32s, Tagged: true, Tag: 3, Default: -1},
	}),
	typeStreamsGroupPartitions: unversioned("StreamsGroupPartitionMetadata", groupKey, partitionMetadata),
	typeStreamsGroupMember: unversioned("StreamsGroupMemberMetadata", memberKey, fields{
		{Name: "instanceId", Type: text, Nullable: true},
		rackIDField,
		clientIDField,
		clientHostField,
		{Name: "rebalanceTimeoutMs", Type: int32s},
		{Name: "topologyEpoch", Type: int32s},
		{Name: "processId", Type: text},
		{Name: "userEndpoint", Type: nested, Nullable: true, Fields: fields{
			{Name: "host", Type: text},
			{Name: "port", Type: uint16s},
		}},
		arrayOf("clientTags", keyValue),
	}),
	typeStreamsGroupTargetMetadata: unversioned("StreamsGroupTargetAssignmentMetadata", groupKey, targetMetadata),
	typeStreamsGroupTargetMember: unversioned("StreamsGroupTargetAssignmentMember", memberKey, fields{
		arrayOf("activeTasks", tasks),
		arrayOf("standbyTasks", tasks),
		arrayOf("warmupTasks", tasks),
	}),
	typeStreamsGroupCurrent: unversioned("StreamsGroupCurrentMemberAssignment", memberKey, fields{
		{Name: "memberEpoch", Type: int32s},
		{Name: "previousMemberEpoch", Type: int32s},
		{Name: "state", Type: int8s},
		arrayOf("activeTasks", assignedTasks),
		arrayOf("standbyTasks", assignedTasks),
		arrayOf("warmupTasks", assignedTasks),
		arrayOf("activeTasksPendingRevocation", assignedTasks),
		arrayOf("standbyTasksPendingRevocation", assignedTasks),
		arrayOf("warmupTasksPendingRevocation", assignedTasks),
	}),
	typeStreamsGroupTopology: unversioned("StreamsGroupTopology", groupKey, fields{
		epochField,
		arrayOf("subtopologies", fields{
			{Name: "subtopologyId", Type: text},
			{Name: "sourceTopics", Type: text, Array: true},
			{Name: "sourceTopicRegex", Type: text, Array: true},
			arrayOf("stateChangelogTopics", topicInfo),
			{Name: "repartitionSinkTopics", Type: text, Array: true},
			arrayOf("repartitionSourceTopics", topicInfo),
			arrayOf("copartitionGroups", fields{
				{Name: "sourceTopics", Type: int16s, Array: true},
				{Name: "sourceTopicRegex", Type: int16s, Array: true},
				{Name: "repartitionSourceTopics", Type: int16s, Array: true},
			}),
		}),
	}),
}
