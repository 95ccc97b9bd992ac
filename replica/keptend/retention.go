package keptend

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/logdir"
)

// WouldHaveExpired reports whether it is proved that the topic would no longer have the records of a kept end from an
// offset on, had nothing truncated them. They are at least ageMs old.
func (h History) WouldHaveExpired(k *logdir.PrestartLog, from, ageMs int64) bool {
	if k.Dir != nil && k.Dir.State == logdir.Live && ownLogOf(k.Dir).hasDeletedNewer(from, k.Last.End) {
		return true
	}
	topic := h.topics[k.TopicID]
	if topic == nil { // a snapshot leaves out the deleted topics
		return h.log != nil && k.TopicID != "" && k.Dir == nil
	}
	if topic.RemovedAt >= 0 {
		return true
	}
	config := clusterstate.NewTopicConfig(h.state, h.Properties, topic.Name).OnBroker(h.node)
	retention := config.Get(clusterstate.RetentionMs)
	// Without server.properties, any static setting may replace the default.
	isKnown := retention.Origin != clusterstate.KafkaDefault || len(h.Properties) > 0
	hasPassed := 0 <= retention.Int() && retention.Int() <= ageMs
	return isKnown && hasPassed && config.Get(clusterstate.CleanupPolicy).Has("delete")
}

// hasDeletedNewer reports whether the log has deleted the records that took the offsets [from, to), which are newer than
// the truncated ones.
func (l *ownLog) hasDeletedNewer(from, to int64) bool {
	hasRecords := slices.ContainsFunc(l.Segments, func(s *logdir.Segment) bool { return s.Log.Size > 0 })
	isEmpty := !hasRecords && l.deletedBelow == l.start
	return l.deletedBelow >= to || (l.deletedBelow > from && isEmpty)
}
