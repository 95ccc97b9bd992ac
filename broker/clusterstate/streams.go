package clusterstate

import "kafsck/internal/lazy"

// A foreign-key join registers its subscription topics as repartition topics, but gives them other names.
var repartitionTopic = lazy.Regexp(`-(repartition|(?i:subscription-(registration|response))(-\d+)?-topic)$`)

// IsRepartition reports whether a topic has the name of one whose records Kafka Streams deletes twice a minute.
func IsRepartition(topic string) bool { return repartitionTopic().MatchString(topic) }
