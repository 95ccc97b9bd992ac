package apply

import (
	"bytes"
	"fmt"
	"path"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// verifyRebuilt reads the new metadata of each controller back, and compares it with the directories of all
// brokers as they will start. A plan may have been edited, and a broker renames to -stray whatever the
// metadata do not assign to it.
func (x *run) verifyRebuilt() error {
	rebuilt := x.l.plan.Rebuilt
	if rebuilt == nil {
		return nil
	}
	var dirs []*logdir.LogDir
	var metadata []*kraft.Log
	names := map[*logdir.LogDir]string{}
	for _, r := range x.l.roots {
		if r.Earlier || r.File {
			continue
		}
		c, err := x.resultOrInput(r)
		if err != nil {
			return err
		}
		defer c.Close()
		for _, b := range c.Brokers {
			for _, d := range b.Dirs {
				dirs, names[d] = append(dirs, d), r.Name
			}
		}
		if slices.ContainsFunc(rebuilt.Controllers, func(c plan.Controller) bool { return c.Root == r.Name }) {
			log, err := x.readRebuilt(r, c)
			if err != nil {
				return err
			}
			metadata = append(metadata, log)
		}
	}
	if x.l.plan.Patch != nil && len(metadata) == 0 { // the controllers are other nodes
		snapshot := rebuilt.Snapshot()
		log, err := kraft.Read(kraft.Input{Snapshots: []kraft.File{{Name: rebuilt.SnapshotName(), R: bytes.NewReader(snapshot), Size: int64(len(snapshot))}}})
		if err != nil {
			return err
		}
		metadata = append(metadata, log)
	}
	if x.l.plan.Patch == nil && len(metadata) != len(rebuilt.Controllers) {
		return nonsense("it names %d controllers, but writes the metadata of %d", len(rebuilt.Controllers), len(metadata))
	}
	for _, log := range metadata {
		for _, d := range dirs {
			for _, p := range d.Partitions {
				where := path.Join(names[d], path.Base(p.Root))
				if why := misfit(log, p); why != "" && !slices.Contains(rebuilt.LeftOut, where) {
					return x.fail(where, "%s", why)
				}
			}
		}
	}
	return nil
}

// readRebuilt replays the metadata log in the result of a controller's root.
func (x *run) readRebuilt(r *root, c *logdir.Case) (*kraft.Log, error) {
	inc, want := incident.Open(c, incident.Options{}), x.l.plan.Rebuilt
	if len(inc.Errors) > 0 {
		return nil, inc.Errors[0]
	}
	where := path.Join(r.Name, logdir.MetadataDir)
	if len(inc.Clusters) != 1 || inc.Clusters[0].Metadata == nil {
		return nil, x.fail(where, "there is no metadata log")
	}
	log := inc.Clusters[0].Metadata
	if len(log.Damaged) > 0 {
		return nil, x.fail(where, "%s cannot be read: %s", log.Damaged[0].File, log.Damaged[0].Why)
	}
	if log.SnapshotEnd != want.Offset || len(log.Topics) != len(want.Topics) {
		return nil, x.fail(where, "it has %d topics from offset %d, but the plan expects %d from offset %d", len(log.Topics), log.SnapshotEnd, len(want.Topics), want.Offset)
	}
	return log, nil
}

// misfit says why a broker could not serve a directory under some metadata, or returns "".
func misfit(log *kraft.Log, p *logdir.Partition) string {
	if p.State != logdir.Live || p.LogBytes() == 0 {
		return ""
	}
	part := log.Partitions[kraft.PartitionID{Topic: p.TopicID, Partition: p.Partition}]
	if part == nil || log.Topics[p.TopicID] == nil || log.Topics[p.TopicID].Name != p.Topic {
		return "the new metadata do not have this partition under its topic id, so the broker would rename it to -stray"
	}
	state := part.Changes[len(part.Changes)-1]
	if !slices.Contains(state.Replicas, p.LogDir.Broker.ID) {
		return "the new metadata do not assign this partition to its broker, which would rename it to -stray"
	}
	if f := p.Epochs; f != nil && len(f.Entries) > 0 && f.Entries[len(f.Entries)-1].Epoch >= state.LeaderEpoch {
		return fmt.Sprintf("the new leader epoch, %d, is not above those of this log", state.LeaderEpoch)
	}
	return ""
}
