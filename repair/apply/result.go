package apply

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
	"kafsck/logdir"
	"kafsck/repair/plan"
)

// result opens the result of one root as a separate logdir.Case.
func (x *run) result(r *root) (*logdir.Case, error) {
	if name := filepath.Base(r.host); x.inPlace && r.Partition {
		if _, err := logdir.ParseDirName(name); err != nil { // such a folder is a partition only if it is the PATH
			return logdir.DiscoverFS(subtree{x.overlay(r), name}, name, logdir.Options{})
		}
	}
	if x.inPlace {
		return logdir.DiscoverFS(x.overlay(r), filepath.Base(r.host), logdir.Options{})
	}
	at := filepath.Join(x.stage, filepath.FromSlash(r.Name))
	if !r.Partition {
		return logdir.Discover([]string{at}, logdir.Options{})
	}
	var dirs []string
	for _, t := range x.l.files {
		dir, _, _ := strings.Cut(t.file, "/")
		dir = filepath.Join(at, dir)
		if t.root == r && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	return logdir.Discover(dirs, logdir.Options{})
}

// resultOrInput opens a root as a broker will find it. It fails if any part cannot be listed.
func (x *run) resultOrInput(r *root) (c *logdir.Case, err error) {
	if r.written {
		c, err = x.result(r)
	} else {
		c, err = logdir.Discover([]string{r.Path}, logdir.Options{})
	}
	if err == nil && r.written && r.Partition {
		err = addLogStarts(c, r)
	}
	if err == nil {
		err = x.firstObstacle(c.Errors)
	}
	if err != nil && c != nil {
		c.Close()
	}
	return c, err
}

// addLogStarts gives the result of a partition the log starts of the log directory around its input. A broker loads it
// with those, and no action on a partition alone changes them.
func addLogStarts(result *logdir.Case, r *root) error {
	if r.New {
		return nil
	}
	input, err := openInput(r)
	if err != nil {
		return err
	}
	defer input.Close()
	for _, around := range input.LogDirs() {
		for _, d := range result.LogDirs() {
			d.RemoteStorage = around.RemoteStorage
			if f := around.LogStarts; f != nil && f.Malformed == nil {
				d.LogStarts = f
			}
		}
	}
	return nil
}

// firstObstacle returns the first failed read that prevents verification. Bad sectors are ignored, because they read as
// zeros and are judged like any other damage. So is a partition's text file without read permission, because no plan
// changes that partition, and whatever is in the place of a checkpoint.
func (x *run) firstObstacle(failed []logdir.PathError) error {
	for _, e := range failed {
		ofPartition := path.Base(e.Path) == "leader-epoch-checkpoint" || path.Base(e.Path) == "partition.metadata"
		isDenied := ofPartition && errors.Is(e, fs.ErrPermission)
		if !rofs.IsBadSectors(e) && !isDenied && !x.isInPlaceOfCheckpoint(e.Path) {
			return e
		}
	}
	return nil
}

// firstError returns the first failed read, apart from those that the plan leaves in the place of a checkpoint.
func (x *run) firstError(failed []logdir.PathError) error {
	if e, found := lists.Find(failed, func(e logdir.PathError) bool { return !x.isInPlaceOfCheckpoint(e.Path) }); found {
		return e
	}
	return nil
}

// isInPlaceOfCheckpoint reports whether the plan names a path as a directory or a dangling link, which it leaves as it is.
func (x *run) isInPlaceOfCheckpoint(name string) bool {
	return slices.ContainsFunc(x.l.plan.Left, func(l plan.Left) bool {
		return l.Code == string(finding.CheckpointNotAFile) && strings.HasSuffix("/"+name, "/"+l.File)
	})
}

// dirOf is the slash path of a partition directory below its root.
func dirOf(r *root, p *logdir.Partition) string {
	if r.Partition {
		return path.Base(cmp.Or(filepath.ToSlash(p.HostPath), p.Dir))
	}
	return path.Base(p.Root)
}

// openInput opens a root as it is before the repair.
func openInput(r *root) (*logdir.Case, error) {
	return logdir.Discover([]string{r.host}, logdir.Options{})
}

// node is a group of roots, opened as the log directories of one broker.
type node struct {
	logdir.Broker
	roots map[*logdir.LogDir]*root
	cases []*logdir.Case
}

// openNode opens each root with open. The caller must close the node, even after an error.
func openNode(group []*root, open func(*root) (*logdir.Case, error)) (*node, error) {
	n := &node{roots: map[*logdir.LogDir]*root{}}
	for _, r := range group {
		c, err := open(r)
		if err != nil {
			return n, err
		}
		n.cases = append(n.cases, c)
		for _, b := range c.Brokers {
			if n.Name == "" {
				n.ID, n.IDKnown, n.IDSource, n.Name, n.ClusterID = b.ID, b.IDKnown, b.IDSource, b.Name, b.ClusterID
			}
			for _, d := range b.Dirs {
				n.Dirs, n.roots[d] = append(n.Dirs, d), r
			}
		}
	}
	return n, nil
}

func (n *node) close() {
	for _, c := range n.cases {
		c.Close()
	}
}
