package rebuild

import (
	"errors"
	"path"

	"kafsck/broker"
	"kafsck/internal/lists"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
	"kafsck/replica"
)

// prepareDirs adds the actions that make the directories of a topic match the new metadata. A -stray directory gets its
// original name back, and a directory without a topic id is given one.
func (b *planner) prepareDirs(t *diskTopic, d *diskPartition) {
	for _, c := range d.copies {
		dir, root := c.Log.Partition, b.ByDir[c.Dir]
		if c.State == replica.Live && dir.HasTopicID {
			continue
		}
		var a plan.Action
		var promise plan.Promise
		if c.State == replica.Stray || c.Log.HasFlaws() && reinstate.Intact(b.Reader, c.Log) { // a log that has flaws but is Intact has a torn end
			log := reinstate.Read(b.Planner, root, root, d.Partition, c)
			log.TopicID, log.Compacted = t.id.String(), t.compacted
			if c.State == replica.Stray {
				log.KeepClosedSegments(root.Index, c.Log)
			}
			if !b.Check(log.KeepRemotePart(b.Planner, root, d.Partition, c)) {
				return
			}
			a, promise = log.Action(plan.RebuildMetadata, root)
			b.replaced[root.Live[d.Name]] = true
		} else {
			a = plan.Action{Root: root.Index, Partition: d.Name, Dir: d.Name, Edits: []plan.Edit{assemble.WriteTopicID(d.Name, t.id.String())}}
			loaded, err := broker.LoadReplica(b.Ctx, dir, b.release, c.Log.Unread)
			if l := c.Log; errors.Is(err, broker.ErrRoutineStart) {
				loaded, err = &broker.Loaded{LogStartOffset: l.LogStartOffset, LogEndOffset: l.LogEndOffset, Epochs: l.Loaded}, nil
			}
			if !b.Check(err) {
				return
			}
			promise = plan.Promise{Root: root.Index, Dir: d.Name, Partition: d.Name, LogStartOffset: loaded.LogStartOffset, LogEndOffset: loaded.LogEndOffset, Epochs: assemble.EpochPairs(loaded.Epochs)}
		}
		c.Log.Release()
		a.Does, a.Why = "partition.metadata with the topic id "+t.id.String(), "a KRaft broker renames a directory without a topic id to -stray"
		if c.State == replica.Stray {
			a.AddEdits(reinstate.Remove(dir)...)
			a.Does, a.Why = assemble.DirName(dir)+" gets its name back", "a broker set it aside because its metadata did not know the topic"
			b.Restored++
		}
		b.addAction(a)
		b.Plan.Promises = append(b.Plan.Promises, promise)
	}
}

// leaveOut handles the directories of a topic that is not rebuilt. Empty live directories are removed, since they would
// become -stray. Directories with records are listed and left unchanged.
func (b *planner) leaveOut(t *diskTopic) {
	for _, number := range lists.SortedKeys(t.partitions) {
		for _, c := range t.partitions[number].copies {
			dir, root := c.Log.Partition, b.ByDir[c.Dir]
			if c.Log.Bytes > 0 || t.remote {
				b.LeftOut = append(b.LeftOut, path.Join(root.Spec.Name, assemble.DirName(dir)))
			} else if edits := reinstate.Remove(dir); c.State == replica.Live && !b.replaced[dir] && len(edits) > 0 {
				b.addAction(plan.Action{Root: root.Index, Partition: dir.Name(), Dir: dir.Name(), Edits: edits,
					Does: "the empty directory is removed", Why: "it belongs to a topic that the new metadata do not have"})
			}
		}
	}
}
