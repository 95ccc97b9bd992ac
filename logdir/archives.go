package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"

	"kafsck/format/archive"
	"kafsck/internal/rofs"
)

type (
	// Opener opens the archives and compressed files of a discovery; see Options.Opener. The zero
	// value is ready for use. Close it after the Case.
	Opener = archive.Opener
	// FS is a read-only tree of files, as DiscoverFS takes it.
	FS = rofs.FS
	// OpenFile is an open file of an FS.
	OpenFile = rofs.File
)

// Archived reports whether the log directory lies in an archive.
func (d *LogDir) Archived() bool { return archive.Of(d.FS) != nil }

// enter lists the top directory of the archive e.
func (d *discovery) enter(f *folder, e *entry) (*folder, error) {
	name, shown := f.nameOf(e.name), f.shownOf(e.name)
	in := &input{given: f.in.given, host: f.in.hostPath(name), name: f.in.fullName(name), prefix: shown}
	var err error
	if in.fsys, err = d.Opener.Enter(f.in.fsys, name, cmp.Or(in.host, in.name)); err != nil {
		return nil, err
	}
	if in.info, err = in.fsys.Lstat("."); err != nil {
		return nil, err
	}
	d.notePrestartFile(in, shown)
	return d.list(in, ".", shown, in.info, false), nil
}

// searchArchive looks for log directories in an archive that is in an ordinary folder. The archive counts as handled if
// one was found or an error was recorded.
func (d *discovery) searchArchive(f *folder, e *entry, depth int) (handled bool, unknown []*File) {
	top, err := d.enter(f, e)
	if err != nil {
		d.fail(f.shownOf(e.name), err)
		return true, nil
	}
	d.reportMembers(top.in, top.shown)
	d.report(top)
	switch top.kind() {
	case logDirFolder:
		d.logDir(top, nil)
	case partitionFolder:
		d.leaveOut(f, e.name, errors.New("holds the files of one partition; give it as a PATH of its own"))
	default:
		return d.container(top, depth+1)
	}
	return true, nil
}

// reportMembers names the members of an archive that are not in its tree.
func (d *discovery) reportMembers(in *input, shown string) {
	a := archive.Of(in.fsys)
	if a == nil || a.Path != in.host {
		return
	}
	if a.Bundle != nil {
		d.bundles = append(d.bundles, foundBundle{a.Bundle, in.shown(".")})
	}
	if len(a.Skipped) > 0 {
		d.fail(shown, fmt.Errorf("skipped, because the name or link points outside the archive or clashes with another member: %s; create the archive again from the parent folder of the data", quoted(a.Skipped)))
	}
	if slices.ContainsFunc(a.Replaced, func(name string) bool { return path.Base(name) == "meta.properties" }) {
		d.fail(shown, errors.New("several log directories were packed under one name and overwrite each other; pack each in a folder of its own"))
	} else if len(a.Replaced) > 0 {
		d.note(NoteDuplicate, []string{shown}, "%q has several versions of %s; the last one is used", shown, quoted(a.Replaced))
	}
}

// preferUnpacked drops archived log directories that are also there unpacked.
func (d *discovery) preferUnpacked() {
	all := slices.Clone(d.dirs)
	d.dirs = slices.DeleteFunc(d.dirs, func(packed *found) bool {
		i := slices.IndexFunc(all, func(fd *found) bool {
			return packed.Archived() && !fd.Archived() && sameDisk(member{packed, d.identify(packed)}, member{fd, d.identify(fd)})
		})
		if i >= 0 {
			d.note(NoteDuplicate, []string{packed.Path, all[i].Path}, "%q is skipped, and its unpacked copy %q is used instead", packed.Path, all[i].Path)
		}
		return i >= 0
	})
}

func sameDisk(a, b member) bool {
	is := &a.is
	if is.known != b.is.known || is.id != b.is.id || !sameCluster(a.is, b.is) || is.dirID != b.is.dirID {
		return false
	}
	return (is.known || is.name == b.is.name) && (is.dirID != "" || len(a.fd.Partitions) == 0 || shared(a, b) != "")
}
