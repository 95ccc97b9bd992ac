package logdir

import (
	"errors"
	"fmt"
	"path"
	"slices"

	"kafsck/format/archive"
	"kafsck/format/bundle"
)

// foundBundle is a bundle among the inputs.
type foundBundle struct {
	*bundle.Bundle
	shown string
}

// isSupplement reports whether an input only adds detail to another input.
func (in *input) isSupplement() bool {
	b := archive.BundleOf(in.fsys)
	return b != nil && (b.Supplement || b.Prestart)
}

// storedError decodes the cause of a failure in a bundle.
func storedError(why string) error {
	if why == errNoLogDir.Error() {
		return errNoLogDir
	}
	return errors.New(why)
}

// reportBundles repeats what collect could not read, and names the supplements whose bundle is missing.
func (d *discovery) reportBundles() {
	for _, fd := range d.dirs {
		fd.BesideBundles = len(d.bundles) > 0 && fd.Collected == nil
	}
	for _, b := range d.bundles {
		for _, e := range b.Errors {
			d.fail(path.Join(b.shown, e.Path), fmt.Errorf("when it was collected: %w", storedError(e.Why)))
			d.bad.add(path.Join(b.shown, e.Path), e.Unreadable...)
		}
		if b.Supplement && !slices.ContainsFunc(d.dirs, func(fd *found) bool {
			return slices.ContainsFunc(b.LogDirs, func(x *bundle.LogDir) bool { return d.hasNode(fd.LogDir, x.Node) })
		}) {
			d.fail(b.shown, errors.New(b.Name+" only adds detail; give the first bundle of the same broker too"))
		}
	}
}

// hasNode reports whether a log directory is the first bundle of a node, or the disk that takes its place.
func (d *discovery) hasNode(ld *LogDir, node string) bool {
	if ld.Collected != nil {
		return ld.Collected.LogDir.Node == node
	}
	return d.PreferUnpacked && ld.Broker != nil && ld.Broker.ClusterID+"/"+ld.Broker.String() == node
}

// LockHolder reports whether another process holds the directory's .lock now, and which; pid is 0
// if the system does not say.
func (d *LogDir) LockHolder() (pid int, held bool) {
	f, err := d.FS.Open(path.Join(d.Root, ".lock"))
	if err != nil {
		return 0, false
	}
	defer f.Close()
	held, pid, _ = lockHeld(f) // the discovery has reported a failure
	return pid, held
}

// InUse reports whether a broker held the lock of the directory when it was read, here or by collect.
func (d *LogDir) InUse() bool { return d.Live || d.Collected != nil && d.Collected.LogDir.Running }

// OmittedSegments counts the oldest segments that the directory has on its broker, but that collect --since left out.
func (p *Partition) OmittedSegments() int {
	if p.Collected == nil {
		return 0
	}
	return p.Collected.OlderSegments
}
