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
func (cl *Cluster) Contradicts(v broker.Version) []string {
	var out []string
	say := func(format string, args ...any) { out = append(out, fmt.Sprintf(format, args...)) }
	kraft, ids := false, 0
	var old []BrokerRef
	for _, b := range cl.Brokers {
		if UsesZooKeeper(b) {
			old = append(old, cl.BrokerRefs[b])
		}
		for _, d := range b.Dirs {
			kraft = kraft || d.Metadata != nil || d.Meta != nil && d.Meta.Malformed == nil && d.Meta.Version == 1
			for _, p := range d.Partitions {
				if p.HasTopicID {
					ids++
				}
			}
		}
	}
	if len(old) > 0 && !v.Before(4, 0) {
		say("a meta.properties of version 0 is that of a broker with ZooKeeper, which Kafka 4 no longer has")
	}
	beforeKRaft := kraft && v.Before(2, 8)
	if beforeKRaft {
		say("there is a metadata log, or a meta.properties of version 1: that is KRaft, which no release before 2.8 has")
	}
	// The newest release that we model stands for all later ones, so no metadata.version contradicts it.
	olderThanLatest := v.Before(broker.Latest.Major, broker.Latest.Minor)
	if level, first, ok := cl.metadataRelease(); ok && olderThanLatest && !beforeKRaft && v.Before(first.Major, first.Minor) {
		say("the cluster's metadata.version is %d, which no release before %s knows", level, first)
	}
	if ids > 0 && v.Before(2, 8) {
		say("there are topic ids in partition.metadata, which no release before 2.8 writes")
	}
	return out
}
