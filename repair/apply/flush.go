package apply

import (
	"path/filepath"
	"runtime"

	"kafsck/logdir"
)

// flushPassedSegments makes the segments durable that a root's new recovery points pass. After a kill they may be only in
// the page cache, and no start would check them again.
func (x *run) flushPassedSegments(r *root) error {
	t := x.l.target(r, recoveryFile)
	if t == nil || t.edit == nil || r.inputs[cleanMarker] != nil {
		return nil
	}
	before, after, err := x.offsetsBeforeAndAfter(t)
	if err != nil {
		return err
	}
	var passed []string
	for _, g := range x.l.logs(r) {
		d, err := logdir.ParseDirName(g.dir)
		if err != nil {
			continue
		}
		was, _ := before.Lookup(d.Topic, d.Partition)
		if before.Malformed != nil {
			was = 0
		}
		if now, _ := after.Lookup(d.Topic, d.Partition); now > was {
			passed = append(passed, g.dir)
		}
	}
	if len(passed) == 0 {
		return nil
	}
	if runtime.GOOS == "linux" { // one call flushes the entire file system
		return x.sys.SyncAll(r.host)
	}
	for _, dir := range passed {
		if err := syncTree(x.sys, filepath.Join(r.host, dir)); err != nil {
			return err
		}
	}
	return nil
}
