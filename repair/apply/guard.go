package apply

import (
	"path"
	"slices"
	"strings"

	"kafsck/checkpoint"
	"kafsck/finding"
	"kafsck/internal/files/rofs"
	"kafsck/logdir"
	"kafsck/repair"
)

// sameIdentity refuses a plan that changes what a directory belongs to: the topic id of a partition
// that has one, by which a cluster keeps or deletes it, the node and the cluster of a log directory. A file
// that is missing, or that Kafka cannot read, may be written. It also refuses to take a whole offset
// checkpoint away, or to put another in its place, where Kafka can read it: lines are edited one by one.
func (x *run) sameIdentity(r *root) error {
	if !r.written || r.New {
		return nil
	}
	after, folders := map[string]*target{}, map[string]bool{}
	for _, t := range x.l.files {
		if t.root == r {
			after[t.file] = t
			for dir := parent(t.file); dir != "."; dir = parent(dir) {
				folders[dir+"/"] = true
			}
		}
	}
	for name, in := range r.inputs {
		dir, file := path.Split(name)
		t := after[name]
		if t != nil && t.edit == nil {
			continue
		}
		if dir != "" && !folders[dir] {
			continue // all of it goes
		}
		if in.Size > maxIdentity {
			continue
		}
		switch {
		case dir != "" && file == "partition.metadata" && strings.Count(name, "/") == 1:
			old, err := x.small(r, in)
			if err != nil {
				return err
			}
			was := checkpoint.ParsePartitionMetadata(old)
			if was.Malformed != nil || t != nil && t.edit.Op == repair.Write && t.edit.Text != nil && checkpoint.ParsePartitionMetadata([]byte(*t.edit.Text)).TopicID == was.TopicID {
				continue
			}
			if t != nil && t.action.Kind == repair.RebuildMetadata && t.action.Confirm {
				continue // verifyRebuilt compares the id with the new metadata
			}
			if t != nil && t.action.Confirm && slices.Contains(t.action.Findings, string(finding.TopicIDMismatch)) && t.action.Kind == repair.WritePartitionMeta {
				continue // asked for, of a directory that its siblings contradict; the check of the result holds it against them
			}
			return nonsense("it changes the topic id of %s (now %s), which could make the cluster delete the directory", path.Join(r.Name, dir), was.TopicID)
		case dir == "" && file == "meta.properties":
			old, err := x.small(r, in)
			if err != nil {
				return err
			}
			was := checkpoint.ParseMetaProperties(old)
			if was.Malformed != nil {
				continue
			}
			if t != nil && t.edit.Op == repair.Write && t.edit.Text != nil {
				now := checkpoint.ParseMetaProperties([]byte(*t.edit.Text))
				sameNode := now.Malformed == nil && now.NodeID == was.NodeID && now.HasNodeID == was.HasNodeID
				forNewQuorum := t.action.Confirm && (t.action.Kind == repair.RestoreMetadata || t.action.Kind == repair.RebuildMetadata)
				sameCluster := now.ClusterID == was.ClusterID || forNewQuorum && was.ClusterID == ""
				if sameNode && sameCluster && (forNewQuorum || now.Version == was.Version && now.DirectoryID == was.DirectoryID) {
					continue
				}
			}
			return nonsense("it changes the valid meta.properties of %s; node, cluster and directory ids must be changed by hand", r.Name)
		case dir == "" && slices.Contains(offsetFiles, file):
			old, err := x.small(r, in)
			if err != nil {
				return err
			}
			if checkpoint.ParseOffsets(old).Malformed == nil && (t == nil || len(t.lines) == 0 && (t.edit.Op != repair.Write || t.edit.Text == nil)) {
				return nonsense("it removes or replaces the valid %s of %s, which has entries for every partition of the directory", file, r.Name)
			}
		}
	}
	return nil
}

// verifyWatermarks fails where a high watermark of the result is lower than that of the input and than
// the end that the plan promises.
func (x *run) verifyWatermarks(r *root) error {
	i := slices.IndexFunc(x.l.files, func(t *target) bool { return t.root == r && t.file == watermarkFile })
	in := r.inputs[watermarkFile]
	if in == nil || i < 0 || x.l.files[i].edit == nil {
		return nil
	}
	b, err := x.small(r, in)
	if err != nil {
		return err
	}
	old, t := checkpoint.ParseOffsets(b), x.l.files[i]
	if old.Malformed != nil || len(t.lines) == 0 && t.edit.Text == nil {
		return nil
	}
	for _, g := range x.l.logs(r) {
		d, err := logdir.ParseDirName(g.dir)
		was, ok := old.Lookup(d.Topic, d.Partition)
		if err != nil || !ok || len(g.out) == 0 {
			continue
		}
		now := int64(0)
		if len(t.lines) == 0 {
			now, _ = checkpoint.ParseOffsets([]byte(*t.edit.Text)).Lookup(d.Topic, d.Partition)
		} else {
			i := slices.IndexFunc(t.lines, func(l repair.OffsetLine) bool { return l.Topic == d.Topic && l.Partition == d.Partition })
			switch {
			case i < 0:
				continue
			case t.lines[i].Offset != nil:
				now = *t.lines[i].Offset
			}
		}
		least := was
		if i := slices.IndexFunc(x.l.plan.Promises, func(p repair.Promise) bool { return p.Root == r.index && p.Dir == g.dir }); i >= 0 {
			least = min(was, x.l.plan.Promises[i].LogEndOffset)
		}
		if now < least {
			return x.fail(path.Join(r.Name, g.dir), "the plan lowers its high watermark from %d to %d, although the repaired log should reach offset %d", was, now, least)
		}
	}
	return nil
}

// offsetFiles are the checkpoints with a line a partition.
var offsetFiles = []string{watermarkFile, "recovery-point-offset-checkpoint", logStartFile, cleanerFile}

const watermarkFile, cleanerFile = "replication-offset-checkpoint", "cleaner-offset-checkpoint"

// maxIdentity bounds the files that are looked at, in bytes.
const maxIdentity = 16 << 20

// small reads a text file among the inputs.
func (x *run) small(r *root, in *repair.PlanInput) ([]byte, error) {
	return rofs.ReadFile(r.fsys, r.inside(in.File), maxIdentity)
}
