package rebuild

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"kafsck/epoch"
	"kafsck/format/serverprops"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
)

// metadataTopicID is Uuid.METADATA_TOPIC_ID.
const metadataTopicID = "AAAAAAAAAAAAAAAAAAAAAQ"

// identifyDirs notes the cluster id, and the directory.id that each log directory will have.
func (b *planner) identifyDirs() error {
	if b.clusterID = b.ID; b.clusterID == "" { // brokers before 2.4 do not store it
		b.clusterID = assemble.NewID().String()
	}
	for _, d := range b.LogDirs() {
		if !d.HasMeta() || !d.Meta.HasNodeID {
			return assemble.Refusef("%s has no meta.properties that names its node. Repair that first with kafsck repair plan", d.Path)
		}
		id, err := wire.ParseUUID(d.Meta.DirectoryID)
		if fromZooKeeper := d.Meta.Version == 0; err != nil && (fromZooKeeper || b.Dynamic()) {
			id = assemble.NewID()
		}
		b.directoryIDs[d], b.FromZooKeeper = id, b.FromZooKeeper || d.Meta.Version == 0
	}
	return nil
}

// planNodes adds the actions for the controllers, and for the log directories that have old metadata or the
// meta.properties of ZooKeeper.
func (b *planner) planNodes() {
	homes := map[*logdir.LogDir]bool{}
	for c := range lists.Pointers(b.Controllers) {
		root := b.controllerRoot(c.ID)
		if c.Root = root.Spec.Name; b.Dynamic() {
			c.DirectoryID = b.directoryIDs[root.Dir]
		}
		homes[root.Dir] = true
		b.addAction(plan.Action{Root: root.Index, Edits: slices.Concat(b.metaEdit(root, c.ID), b.metadataEdits(root.Dir)),
			Does: fmt.Sprintf("%s for controller %d, with the new metadata", logdir.MetadataDir, c.ID),
			Why:  "no intact and current copy of the cluster metadata is among the inputs"})
	}
	for _, node := range b.Cluster.Brokers {
		for _, d := range node.Dirs {
			root := b.ByDir[d.Path]
			b.dependOn(root)
			if homes[d] {
				continue
			}
			if edits := b.metaEdit(root, node.ID); len(edits) > 0 {
				b.addAction(plan.Action{Root: root.Index, Edits: edits, Does: "meta.properties for KRaft, with the same node id", Why: "a KRaft broker needs version 1 of that file"})
			}
			if d.Metadata != nil && len(reinstate.Remove(d.Metadata)) > 0 {
				b.addAction(plan.Action{Root: root.Index, Edits: reinstate.Remove(d.Metadata),
					Does: "the old " + logdir.MetadataDir + " is removed", Why: "the broker must fetch the new metadata from the controllers"})
			}
		}
	}
}

// dependOn adds the files that determine replicas, leaders and epochs to the plan's inputs. The plan is then refused if
// a broker has run since, even one whose directory needs no change.
func (b *planner) dependOn(root *assemble.Target) {
	root.Inputs[root.Dir.MetaFile.Name] = true
	for _, p := range root.Live {
		for _, f := range []*logdir.File{p.MetaFile, p.EpochsFile} {
			if f != nil {
				root.Inputs[assemble.FilePath(p, f.Name)] = true
			}
		}
	}
}

// controllerRoot returns the root for a controller's metadata log. A node that is not among the inputs gets a new one.
func (b *planner) controllerRoot(id int32) *assemble.Target {
	if node := b.Broker(id); node != nil {
		return b.ByDir[b.metadataHome(node).Path]
	}
	root := b.NewControllerRoot(id, b.Cluster.Brokers[0].Dirs[0])
	b.directoryIDs[root.Dir] = assemble.NewID()
	return root
}

// metadataHome returns the log directory in which a node looks for its metadata log. It prefers a directory that still
// has such a log, then the one that server.properties names, then one without partitions, and finally the node's first.
func (b *planner) metadataHome(node *logdir.Broker) *logdir.LogDir {
	_, configured := serverprops.Settings(b.OwnProperties[node].Values).Dirs()
	for _, match := range []func(*logdir.LogDir) bool{
		func(d *logdir.LogDir) bool { return d.Metadata != nil },
		func(d *logdir.LogDir) bool { return configured != "" && path.Base(d.Path) == path.Base(configured) },
		func(d *logdir.LogDir) bool { return d.HighWatermarks == nil && len(d.Partitions) == 0 }, // a separate metadata.log.dir
	} {
		if i := slices.IndexFunc(node.Dirs, match); i >= 0 {
			return node.Dirs[i]
		}
	}
	return node.Dirs[0]
}

// metaEdit returns the edit for a root's meta.properties, unless the file is already correct.
func (b *planner) metaEdit(root *assemble.Target, node int32) []plan.Edit {
	id := b.directoryIDs[root.Dir]
	if m := root.Dir.Meta; m != nil && m.Version == 1 && (id.IsZero() || m.DirectoryID == id.String()) {
		return nil
	}
	return []plan.Edit{assemble.WriteKRaftMeta(node, b.clusterID, id)}
}

// metadataEdits returns the edits that replace the metadata log of a log directory.
func (b *planner) metadataEdits(d *logdir.LogDir) []plan.Edit {
	r := b.Rebuilt
	file := func(name string) string { return path.Join(logdir.MetadataDir, name) }
	var voters []int32
	for _, c := range r.Controllers {
		voters = append(voters, c.ID)
	}
	log := file(r.LogName())
	edits := []plan.Edit{
		{Op: plan.WriteMetadata, File: file(r.SnapshotName())},
		{Op: plan.WriteMetadata, File: log},
		{Op: plan.Rebuild, File: strings.TrimSuffix(log, ".log") + ".index", Logs: []string{log}, Interval: assemble.IndexInterval},
		{Op: plan.Rebuild, File: strings.TrimSuffix(log, ".log") + ".timeindex", Logs: []string{log}, Interval: assemble.IndexInterval},
		assemble.WriteEpochs(logdir.MetadataDir, epoch.Cache{{Epoch: r.Epoch, StartOffset: r.Offset}}),
		assemble.WriteTopicID(logdir.MetadataDir, metadataTopicID),
		assemble.Write(file("quorum-state"), assemble.QuorumState(r.Epoch, voters, r.Dynamic())),
	}
	if d.Metadata != nil {
		for f := range d.Metadata.AllFiles() {
			if !f.Mode.IsDir() && !slices.ContainsFunc(edits, func(e plan.Edit) bool { return e.File == file(f.Name) }) {
				edits = append(edits, assemble.Remove(file(f.Name)))
			}
		}
	}
	return edits
}
