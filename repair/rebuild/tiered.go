package rebuild

import (
	"slices"
	"strings"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/repair/assemble"
)

// examineTier notes whether a partition has records in remote storage, and what would keep Kafka from finding them.
func (b *planner) examineTier(d *diskPartition) error {
	d.remote = len(d.Remote.Held) > 0 || slices.ContainsFunc(d.copies, func(c *model.Copy) bool {
		_, hasRemotePart := assemble.RemoteStart(d.Partition, c)
		return hasRemotePart
	})
	if !d.remote {
		return nil
	}
	if d.TopicID == "" {
		return assemble.Refusef("%s counts as tiered, but has no topic id, by which Kafka finds its remote segments. Restore its partition.metadata first: "+
			"every partition of the topic has the same file, and kafsck dump shows the id in __remote_log_metadata", d.copies[0].Dir)
	}
	// A leader that finds no remote segment raises the log start to its first local one (RemoteLogManager.findLogStartOffset).
	// A cluster without any directory of that topic may keep the list elsewhere, with a plugin.
	if !d.Remote.Listed && len(b.inc.RemoteSegments(b.Ctx).Partitions) > 0 {
		return assemble.Refusef("%s counts as tiered, but __remote_log_metadata on these disks lists none of its remote segments, so Kafka would give up their records. "+
			"Add the log directories with the other partitions of that topic. If they are lost, or the log has no remote segments, give --remote-segments %s=FILE, with [] in FILE",
			d.copies[0].Dir, d.Name)
	}
	return nil
}

// allowsTier reports whether Kafka uses remote storage for a topic with these settings. If it does not, a start raises
// the log start to the first local segment, and the remote segments are deleted once the setting is corrected.
func allowsTier(values map[string]string) bool {
	isEnabled := strings.EqualFold(strings.TrimSpace(values[clusterstate.RemoteStorageEnable]), "true")
	return isEnabled && !strings.Contains(values[clusterstate.CleanupPolicy], "compact")
}
