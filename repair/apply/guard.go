package apply

import (
	"os"
	"path"
	"slices"
	"strings"

	"kafsck/format/checkpoint"
	"kafsck/incident/finding"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// sameIdentity refuses a plan that changes the node or cluster id of a log directory, or the topic id of a partition,
// which decides whether the cluster keeps or deletes it. A file that is missing, or that Kafka cannot read, may be
// written. It also refuses to remove or replace an offset checkpoint that Kafka can read, because those are edited line
// by line.
func (x *run) sameIdentity(r *root) error {
	if !r.written || r.New {
		return nil
	}
	for name, in := range r.inputs {
		dir, file := path.Split(name)
		t := x.l.target(r, name)
		isUnchanged := t != nil && t.edit == nil
		if isUnchanged || in.Size > maxText {
			continue
		}
		if dir != "" && !x.l.keepsFolder(r, parent(name)) {
			continue // the file goes with its entire folder
		}
		isWritten := t != nil && t.edit.Op == plan.Write && t.edit.Text != nil
		switch {
		case dir != "" && file == "partition.metadata" && strings.Count(name, "/") == 1:
			old, err := x.small(r, in)
			if err != nil {
				return err
			}
			was := checkpoint.ParsePartitionMetadata(old)
			keepsID := isWritten && checkpoint.ParsePartitionMetadata([]byte(*t.edit.Text)).TopicID == was.TopicID
			if was.Malformed != nil || keepsID {
				continue
			}
			isConfirmed := t != nil && t.action.Confirm
			if isConfirmed && t.action.Kind == plan.RebuildMetadata {
				continue // verifyRebuilt compares the id with the new metadata
			}
			if isConfirmed && t.action.Kind == plan.WritePartitionMeta && slices.Contains(t.action.Findings, string(finding.TopicIDMismatch)) {
				continue // a confirmed fix of an id that differs from its siblings'; verification compares them again
			}
			if isWritten && t.action.Kind == plan.Adopt && x.adopts(was.TopicID.String(), *t.edit.Text) {
				continue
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
			if isWritten {
				now := checkpoint.ParseMetaProperties([]byte(*t.edit.Text))
				keepsCluster := was.ClusterID == "" || now.ClusterID == was.ClusterID
				if !was.HasNodeID && keepsCluster { // an empty or zeroed file parses, but no broker starts on it
					continue
				}
				sameNode := now.Malformed == nil && now.NodeID == was.NodeID && now.HasNodeID == was.HasNodeID
				forNewQuorum := t.action.Confirm && (t.action.Kind == plan.RestoreMetadata || t.action.Kind == plan.RebuildMetadata)
				sameCluster := now.ClusterID == was.ClusterID || (forNewQuorum && was.ClusterID == "")
				sameDirectory := now.Version == was.Version && now.DirectoryID == was.DirectoryID
				keepsIdentity := sameNode && sameCluster && (sameDirectory || forNewQuorum)
				if keepsIdentity {
					continue
				}
			}
			return nonsense("it changes the valid meta.properties of %s; node, cluster and directory ids must be changed by hand", r.Name)
		case name == cleanerFile && slices.ContainsFunc(x.l.todo, isRefetch):
			// With its old line, the cleaner would skip the fetched records. Without any, it only cleans the logs again.
		case dir == "" && slices.Contains(offsetFiles, file):
			old, err := x.small(r, in)
			if err != nil {
				return err
			}
			isEditedByLine := t != nil && len(t.lines) > 0
			if checkpoint.ParseOffsets(old).Malformed == nil && !isEditedByLine && !isWritten {
				return nonsense("it removes or replaces the valid %s of %s, which has entries for every partition of the directory", file, r.Name)
			}
		}
	}
	return nil
}

// keepsUnreadData refuses to move a foreign folder that holds Kafka's data. A plan from a bundle has not seen inside it.
func (l *layout) keepsUnreadData() error {
	for _, a := range l.todo {
		if !a.MovesForeignFolders() {
			continue
		}
		for _, e := range a.Edits {
			files := l.roots[a.Root].inputsBelow(e.File)
			if at := slices.IndexFunc(files, logdir.HoldsData); at >= 0 {
				return refused("action %s would move %s out of the log directory, but it holds Kafka's data, such as %s. Run kafsck on the log directory itself; nothing was written", a.ID, e.File, files[at])
			}
		}
	}
	return nil
}

// verifyWatermarks fails if a high watermark in the result is below both its old value and the log end that the plan
// promises.
func (x *run) verifyWatermarks(r *root) error {
	t := x.l.target(r, watermarkFile)
	if t == nil || t.edit == nil {
		return nil
	}
	before, after, err := x.offsetsBeforeAndAfter(t)
	if err != nil || before.Malformed != nil {
		return err
	}
	for _, g := range x.l.logs(r) {
		d, err := logdir.ParseDirName(g.dir)
		was, ok := before.Lookup(d.Topic, d.Partition)
		if err != nil || !ok || len(g.out) == 0 {
			continue
		}
		least := was
		if p := x.l.promiseOf(r, g.dir); p != nil {
			least = min(was, p.LogEndOffset)
		}
		if now, _ := after.Lookup(d.Topic, d.Partition); now < least {
			return x.fail(path.Join(r.Name, g.dir), "the plan lowers its high watermark from %d to %d, although the repaired log should reach offset %d", was, now, least)
		}
	}
	return nil
}

// offsetsBeforeAndAfter returns the input's and the result's version of an edited offset checkpoint.
func (x *run) offsetsBeforeAndAfter(t *target) (before, after *checkpoint.OffsetFile, err error) {
	var old []byte
	if in := t.root.inputs[t.file]; in != nil {
		if old, err = x.small(t.root, in); err != nil {
			return nil, nil, err
		}
	}
	now, err := os.ReadFile(x.staged(t))
	return checkpoint.ParseOffsets(old), checkpoint.ParseOffsets(now), err
}

// offsetFiles are the checkpoints that have one line per partition.
var offsetFiles = []string{watermarkFile, recoveryFile, logStartFile, cleanerFile}

const watermarkFile, cleanerFile = "replication-offset-checkpoint", "cleaner-offset-checkpoint"

const recoveryFile = "recovery-point-offset-checkpoint"

// small reads a text file among the inputs.
func (x *run) small(r *root, in *plan.PlanInput) ([]byte, error) {
	return rofs.ReadFile(r.fsys, r.inside(in.File), maxText)
}

// adopts reports whether the plan says that the topic with an old id becomes the one in a new partition.metadata.
func (x *run) adopts(oldID, text string) bool {
	newID := checkpoint.ParsePartitionMetadata([]byte(text)).TopicID.String()
	adopted := x.l.plan.Adopted
	return adopted != nil && slices.ContainsFunc(adopted.Topics, func(t plan.AdoptedTopic) bool { return t.OldID == oldID && t.NewID == newID })
}
