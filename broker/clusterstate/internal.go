package clusterstate

import "maps"

// InternalTopicSettings returns the settings with which Kafka creates one of its own topics, or nil for any other topic.
func InternalTopicSettings(topic string) map[string]string {
	return maps.Clone(internalTopicSettings[topic])
}
