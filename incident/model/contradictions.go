package model

import (
	"fmt"

	"kafsck/broker"
)

// Contradicts lists the reasons why the directories cannot belong to release v, without full stops.
//
//	what is there                     releases
//	meta.properties of version 0      before 4.0   (ZooKeeper)
//	a metadata log, or version 1      from 2.8 on  (KIP-500)
//	a metadata.version                from the one on that begins with it, or with one below
//	partition.metadata                from 2.8 on  (KIP-516)
func (cl *Cluster) Contradicts(v broker.Version) (out []string) {
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	kraft, ids := false, 0
	var old []BrokerRef
	for _, b := range cl.Brokers {
		if UsesZooKeeper(b) {
			old = append(old, cl.BrokerRefs[b])
		}
		for _, d := range b.Dirs {
			kraft = kraft || d.Metadata != nil || d.HasMeta() && d.Meta.Version == 1
			for _, p := range d.Partitions {
				if p.HasTopicID {
					ids++
				}
			}
		}
	}
	if len(old) > 0 && !v.Before(4, 0) {
		say("meta.properties has version 0, which means ZooKeeper mode, and Kafka 4 does not support ZooKeeper")
	}
	beforeKRaft := kraft && v.Before(2, 8)
	if beforeKRaft {
		say("the inputs use KRaft (a metadata log, or meta.properties version 1), which needs Kafka 2.8 or later")
	}
	// The newest release that kafsck models also stands for all later releases, so no metadata.version is too new
	// for that release.
	olderThanLatest := v.Before(broker.Latest.Major, broker.Latest.Minor)
	if level, first, ok := cl.metadataRelease(); ok && olderThanLatest && !beforeKRaft && v.Before(first.Major, first.Minor) {
		say("the cluster's metadata.version is %d, which needs Kafka %s or later", level, first)
	}
	if ids > 0 && v.Before(2, 8) {
		say("partition.metadata files have topic ids, which only Kafka 2.8 and later write")
	}
	return out
}
