package agreement

import (
	"slices"

	"kafsck/broker/zkstate"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/logdir"
)

// migrationLeft reports whether /migration has outlived a migration that was rolled back.
func migrationLeft(cl *model.Cluster) bool {
	return cl.StateFromZooKeeper() && cl.ZooKeeper.Migration.Copied()
}

// OverwritesZooKeeper reports whether a node is a KRaft controller that would take its own metadata for a finished
// copy of ZooKeeper's. It would then write them to ZooKeeper (KRaftMigrationDriver).
func OverwritesZooKeeper(cl *model.Cluster, b *logdir.Broker) bool {
	return migrationLeft(cl) && slices.ContainsFunc(b.Dirs, func(d *logdir.LogDir) bool {
		return d.HasMeta() && d.Meta.Version == 1 && len(d.Partitions) == 0
	})
}

func leftoverMigration(cl *model.Cluster) (f finding.Finding, found bool) {
	if !migrationLeft(cl) {
		return f, false
	}
	zk := cl.ZooKeeper
	f = newFinding(finding.ZooKeeperMigrationLeft, "")
	f.Summary = "ZooKeeper still has " + zk.Chroot + "/migration from an earlier attempt, so a KRaft controller would skip the copy and overwrite ZooKeeper with its own metadata"
	f.AddAbout(zk.State.Source.FileOf(zk.Migration.Zxid), ", %s: sets kraft_metadata_offset to %d", zkstate.Numbering.Position(zk.Migration.Zxid), zk.Migration.Offset)
	if !slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return OverwritesZooKeeper(cl, b) }) {
		f.Severity = finding.Warning
	}
	return f, true
}
