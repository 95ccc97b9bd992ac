package quorum

import (
	"fmt"
	"slices"

	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// oldestLevelOfKafka4 is MetadataVersion.MINIMUM_VERSION, 3.3-IV3.
const oldestLevelOfKafka4 = 7

// releaseObstacle finds directories that the release to be started cannot run.
func releaseObstacle(cl *model.Cluster, b *logdir.Broker, v broker.Version) obstacle {
	if model.UsesZooKeeper(b) {
		if v.Before(4, 0) || cl.Metadata != nil { // with metadata, the cluster has migrated
			return obstacle{}
		}
		return obstacle{file: metaFile(b), advice: migrateFirst,
			why: fmt.Sprintf("it belongs to a broker with ZooKeeper, which Kafka %s does not support. If the broker is started as a KRaft node, it renames every partition to -stray", v)}
	}
	level, file := neededLevel(cl, b)
	oldest, cause := model.FirstRelease(level), fmt.Sprintf("metadata.version %d", level)
	if level == 0 {
		if !slices.ContainsFunc(b.Dirs, formattedForKRaft) {
			return obstacle{}
		}
		oldest, cause, file = broker.Version{Major: 2, Minor: 8}, "a directory that is formatted for KRaft", metaFile(b)
	}
	switch {
	// The latest model also stands in for later releases.
	case v.Before(oldest.Major, oldest.Minor) && v.Before(broker.Latest.Major, broker.Latest.Minor):
		return obstacle{file: file, certain: true, oldest: oldest, why: fmt.Sprintf("Kafka %s cannot read %s. The oldest release that can start is %s", v, cause, oldest),
			advice: fmt.Sprintf("Install Kafka %s or later. Do not format the directories or remove the metadata to get past this error: that takes the topics out of service.", oldest)}
	case level > 0 && level < oldestLevelOfKafka4 && !v.Before(4, 0):
		return obstacle{file: file, certain: true, why: fmt.Sprintf("Kafka %s no longer reads %s", v, cause),
			advice: "Start Kafka 3.9, raise metadata.version with kafka-features.sh, and upgrade after that."}
	}
	return obstacle{}
}

// WhyReleaseFails says why a release cannot load a cluster's metadata, or returns "".
func WhyReleaseFails(cl *model.Cluster, v broker.Version) string {
	o := releaseObstacle(cl, cl.Brokers[0], v)
	if !o.certain {
		return ""
	}
	return o.why
}

const migrateFirst = "Start it with ZooKeeper on Kafka 3.9 or older, and migrate the cluster to KRaft from there. Do not format the directories."

func formattedForKRaft(d *logdir.LogDir) bool {
	return d.HasMeta() && d.Meta.Version == 1
}

// metaFile is the path of a node's first meta.properties, or else of its first directory.
func metaFile(b *logdir.Broker) string {
	for _, d := range b.Dirs {
		if d.MetaFile != nil {
			return d.MetaFile.Path
		}
	}
	return b.Dirs[0].Path
}

// neededLevel returns the metadata.version that a node must know, and the path that shows it. A node with an
// older copy fetches the newer level from its quorum. The level is 0 if no input has one.
func neededLevel(cl *model.Cluster, b *logdir.Broker) (level int16, file string) {
	for _, c := range cl.MetadataCopies {
		own := slices.Contains(b.Dirs, c.Dir.LogDir)
		if x, ok := c.Log.MetadataVersion(); ok && (x > level || x == level && own) {
			level, file = x, c.Dir.Dir
		}
	}
	if level > 0 && cl.Metadata != nil { // the newest copy counts, since the level can be lowered
		if newest, ok := cl.Metadata.MetadataVersion(); ok {
			level = newest
		}
	}
	for _, d := range b.Dirs {
		if level == 0 && d.Bootstrap != nil {
			level, file = cl.Bootstraps[d].Level, d.Bootstrap.Path
		}
	}
	return level, file
}
