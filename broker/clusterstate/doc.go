// Package clusterstate holds what a cluster's controller knew: its topics, the leaders and
// in-sync replicas of their partitions, its brokers and its settings, each with all known changes.
//
// A [State] does not depend on where the cluster stored it. [FromKRaft] builds one from a metadata log, and another
// kind of store needs only a similar function. Changes are ordered by their Offset field, a number that the store
// assigns. [Source] formats that number for display.
//
// [TopicConfig] is the only place that decides which value of a setting applies to a topic.
package clusterstate
