package quorum

import (
	"cmp"
	"slices"

	"kafsck/broker"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// addCautions marks the partitions whose outcome depends on a race inside Kafka. Both races were
// observed on 4.3.1.
func (st *Starter) addCautions(s *model.BrokerStart) {
	m, node := st.cl.Metadata, s.Started.Broker
	if m == nil || !s.Broker.Known || s.ZooKeeper || s.Version.Before(3, 7) {
		return
	}
	fetched := st.fetchedSnapshot(node)
	for _, d := range s.Dirs {
		for _, sp := range d.Partitions {
			known := m.Partitions[partitionID(sp.Partition)]
			if known == nil || sp.Outcome != broker.OK || sp.Partition.State != logdir.Live {
				continue
			}
			assigned := slices.IndexFunc(known.Changes, func(c kraft.Change) bool { return slices.Contains(c.Replicas, node.ID) })
			switch {
			case fetched > 0 && assigned >= 0 && known.Changes[assigned].Offset >= fetched:
				sp.Unsure = cmp.Or(sp.Unsure, "a broker without its own metadata log starts from the controller's snapshot, and may rename partitions created after that snapshot to -stray")
			case hasNewDirectoryID(st.cl, node.ID, d.LogDir):
				sp.Unsure = cmp.Or(sp.Unsure, "the directory.id differs from the one in the broker's registration, so the controller may not elect this replica when the broker starts")
			}
		}
	}
}

// fetchedSnapshot returns the end of the snapshot that a node fetches because its own metadata log
// is empty; 0 if it fetches none.
func (st *Starter) fetchedSnapshot(node *logdir.Broker) (end int64) {
	own, ok := metadataAfterStart(st.inc, st.cl, node)
	voters := model.VoterIDs(st.cl)
	for _, c := range st.cl.MetadataCopies {
		n := len(c.Log.Snapshots)
		if !ok || n == 0 || c.Broker.ID == node.ID || !slices.Contains(voters, c.Broker.ID) || own.end > 0 {
			continue
		}
		if newest := c.Log.Snapshots[n-1].EndOffset; end == 0 || newest < end {
			end = newest // any voter may lead
		}
	}
	return end
}

func hasNewDirectoryID(cl *model.Cluster, id int32, d *logdir.LogDir) bool {
	b := cl.Metadata.Brokers[id]
	return b != nil && len(lists.Last(b.Events).LogDirs) > 0 && wholeMeta(d) && !cl.IsRegistered(id, d)
}
