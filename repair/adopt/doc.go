// Package adopt plans how to turn the directories of a deleted or -stray topic into the replicas of a new, empty topic
// of the same name.
//
// Every replica of a partition gets the same log, because Kafka may elect any of them. All batches get leader epoch
// 0, which every state of the new topic accepts. A follower stops at a batch with a higher epoch than its
// partition's, and a consumer that has seen such a batch rejects the partition's metadata as outdated.
//
// A cluster with new metadata hands out producer ids from 0 again. A partition would then fence a new producer, or
// mistake its batch for a duplicate. So if the topic may be older than the metadata, its producer ids are raised.
// Removing the producer snapshots would not be enough, because a new replica rebuilds them from the batches.
package adopt
