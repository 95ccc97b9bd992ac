package logdir

import (
	"path"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/format/zookeeper"
	"kafsck/internal/lazy"
)

// zooKeeperFolder is the name of the folder that ZooKeeper makes in its dataDir and its dataLogDir.
const zooKeeperFolder = "version-2"

// ZooKeeperDir is a directory with snapshots or transaction logs of ZooKeeper.
type ZooKeeperDir struct {
	Path     string  // shown path
	HostPath string  // as in LogDir
	Files    []*File // the snapshots, transaction logs and epoch files, by name
	// Bundle is set if the directory is part of one.
	Bundle *bundle.Bundle
}

// ZooKeeperMembers groups the ZooKeeper directories of the case by server.
func (c *Case) ZooKeeperMembers() []zookeeper.Member {
	var dirs []zookeeper.Dir
	for _, d := range c.ZooKeeper {
		dir := zookeeper.Dir{Path: d.Path}
		for _, f := range d.Files {
			dir.Files = append(dir.Files, zookeeper.File{Name: f.Name, Path: f.Path, Size: max(f.Size, 0), Open: f.Open})
		}
		dirs = append(dirs, dir)
	}
	return zookeeper.Members(dirs)
}

// holdsZooKeeper reports whether a folder is ZooKeeper's. Its name is also that of partition 2 of a topic "version",
// and a broker that shares its directory with ZooKeeper even adds an empty segment to it.
func (f *folder) holdsZooKeeper() bool {
	return path.Base(f.in.fullName(f.name)) == zooKeeperFolder && len(f.zooKeeperFiles()) > 0
}

func (f *folder) zooKeeperFiles() (own []*entry) {
	for i := range f.entries {
		e := &f.entries[i]
		if kind, _ := zookeeper.ParseName(e.name); (kind != zookeeper.OtherFile || zookeeper.IsEpochFile(e.name)) && e.mayBeFile() {
			own = append(own, e)
		}
	}
	return own
}

// zooKeeperDir loads ZooKeeper's files in a folder, and returns their names. An empty version-2 counts too, because
// ZooKeeper starts on it without any data.
func (d *discovery) zooKeeperDir(f *folder) (claimed map[string]bool) {
	claimed = map[string]bool{}
	own, name := f.zooKeeperFiles(), path.Base(f.in.fullName(f.name))
	emptied := name == zooKeeperFolder && len(f.entries) == 0 && f.err == nil
	// A rotated text log is called log.1 too, so in a folder of another name the content decides.
	if !emptied && !f.holdsZooKeeper() && !slices.ContainsFunc(own, f.startsLikeZooKeeper) {
		return claimed
	}
	if f.name != "." && name != zooKeeperFolder && strings.HasPrefix(name, zooKeeperFolder) {
		d.note(NoteZooKeeper, []string{f.shown}, "%q was skipped, because ZooKeeper reads only %s; to use it, give it as a PATH of its own", f.shown, zooKeeperFolder)
		return claimed
	}
	dir := &ZooKeeperDir{Path: f.shown, HostPath: f.in.hostPath(f.name), Bundle: archive.BundleOf(f.in.fsys)}
	if dir.Path == "." {
		dir.Path = name
	}
	claimed["."] = true
	for _, e := range own {
		dir.Files, claimed[e.name] = append(dir.Files, d.newFile(f, e, otherFile(""))), true
	}
	d.ZooKeeper = append(d.ZooKeeper, dir)
	return claimed
}

// zooKeeperDepth is how many levels of folders in a log directory are searched for version-2.
const zooKeeperDepth = 3

// zooKeeperInLogDir loads ZooKeeper's data at or below a folder that is named like a partition. It reports whether the
// folder itself is ZooKeeper's.
func (d *discovery) zooKeeperInLogDir(f *folder) bool {
	if !f.holdsZooKeeper() {
		for i := range f.entries {
			d.zooKeeperBelow(f, &f.entries[i], zooKeeperDepth-1)
		}
		return false
	}
	d.zooKeeperDir(f)
	d.note(NoteZooKeeper, []string{f.shown}, "%q is ZooKeeper's, but the broker takes it for a partition and may rename or delete it; give ZooKeeper a dataDir outside log.dirs", f.shown)
	return true
}

// zooKeeperParent matches the names of the folders that are searched beside a named partition.
var zooKeeperParent = lazy.Regexp(`(?i)zookeeper|^zk|^(data|datalog|version-2)$`)

// zooKeeperBelow looks for version-2 in an entry that holds nothing of Kafka.
func (d *discovery) zooKeeperBelow(parent *folder, e *entry, depth int) {
	if depth == 0 || !e.isDir() || e.link || isSetAside(e.name) {
		return
	}
	if parent.in.isAround && !zooKeeperParent().MatchString(e.name) {
		return
	}
	f := parent.readChild(e.name, e.info)
	d.report(f)
	if f.holdsZooKeeper() {
		d.zooKeeperDir(f)
	}
	for i := range f.entries {
		d.zooKeeperBelow(f, &f.entries[i], depth-1)
	}
}

func (f *folder) startsLikeZooKeeper(e *entry) bool {
	file, err := f.open(e.name)
	if err != nil {
		return false
	}
	defer file.Close()
	return zookeeper.HasHeader(file)
}
