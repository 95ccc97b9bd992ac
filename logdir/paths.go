package logdir

import (
	"cmp"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

// partitionInput loads a partition directory that is itself a PATH, with the files of the surrounding log directory if
// there is one.
func (d *discovery) partitionInput(in *input) {
	f := in.top
	base := lastParts(in.name, 1)
	f.shown = cmp.Or(in.prefix, base)
	if v, ok := d.seen(in.info); ok && v.part != nil {
		d.note(NoteDuplicate, []string{v.part.Dir, f.shown}, "%q and %q are the same directory; it was read once", v.part.Dir, f.shown)
		return
	}
	d.report(f)
	dn, err := ParseDirName(base)
	host := in.host
	if err != nil && host != "" {
		dn, err = ParseDirName(filepath.Base(host)) // the PATH is a link
	}
	if err != nil && d.isArchive(in) {
		dn, err = ParseDirName(archive.Stem(base))
	}
	renamed := false
	if err != nil && d.recovers() && d.hasLogDirs {
		dn, renamed = setAsideName(base, &folder{})
	}
	isNameless := err != nil && !renamed
	if isNameless {
		dn = namelessLog(f.shown)
	}
	// A broker does not load a folder of such a name, so the checkpoints beside it are not about it. A repair still needs
	// the lock of that log directory.
	var fd *found
	if !isNameless || !d.recovers() {
		fd = d.logDirAround(in)
	}
	if fd == nil {
		if in.fsys == nil { // closed since it was listed
			if in.fsys, err = d.tree(host); err != nil {
				d.fail(in.given, err)
				return
			}
		}
		fd = d.alone(in, in.shown("."), f.info)
	} else {
		// The tree of the log directory serves for its partitions too.
		f.in, f.name = fd.in, path.Join(fd.Root, filepath.Base(host))
	}
	fd.paths = append(fd.paths, in.name, filepath.ToSlash(host))
	p := d.partition(f, dn)
	p.Renamed = renamed
	d.addPartition(fd.LogDir, p)
}

// isArchive reports whether a PATH is a whole archive.
func (d *discovery) isArchive(in *input) bool {
	if _, _, ok := archive.Split(in.host); !ok {
		return false
	}
	fsys, err := d.tree(in.host)
	return err == nil && archive.Of(fsys) != nil && archive.Of(fsys).Path == in.host
}

// namelessLog names a log whose name is not TOPIC-PARTITION by its shown path, which differs from that of any other.
func namelessLog(shown string) DirName {
	return DirName{Topic: strings.ReplaceAll(strings.TrimPrefix(shown, "/"), "/", "_"), Partition: -1} // the name becomes part of file names
}

// alone makes up a log directory for a partition or file that is not in one.
func (d *discovery) alone(in *input, shown string, info fs.FileInfo) *found {
	fd := &found{
		LogDir: &LogDir{FS: in.fsys, Path: shown, Root: ".", Bare: true, Partial: true},
		in:     in, info: info, name: path.Dir(in.name), alone: true, typed: in.label,
	}
	d.dirs = append(d.dirs, fd)
	return fd
}

// logDirAround returns the log directory that contains a partition PATH, or nil if the folder above is not one. It
// reads only the log directory's own files.
func (d *discovery) logDirAround(in *input) *found {
	if in.host == "" || filepath.Dir(in.host) == in.host || d.isArchive(in) {
		return nil
	}
	host := filepath.Dir(in.host)
	info, err := d.Opener.Stat(host)
	if err != nil {
		d.fail(host, err)
		return nil
	}
	for _, fd := range d.dirs {
		if !fd.alone && archive.SameFile(fd.info, info) {
			return fd
		}
	}
	fsys, err := d.Opener.Dir(host)
	if err != nil {
		d.fail(host, err)
		return nil
	}
	name := filepath.ToSlash(host)
	around := &input{given: in.given, host: host, name: name, prefix: lastParts(name, 1), info: info, fsys: fsys}
	if i := strings.LastIndexByte(in.prefix, '/'); i >= 0 {
		around.prefix = in.prefix[:i] // the prefix was lengthened to be unique
	}
	f := &folder{in: around, name: ".", shown: around.prefix, info: info}
	for _, known := range lists.SortedKeys(logDirFiles) {
		e := entry{name: known}
		e.info, e.err = fsys.Lstat(known)
		if errors.Is(e.err, fs.ErrNotExist) {
			continue
		}
		if e.err == nil && e.info.Mode()&fs.ModeSymlink != 0 {
			e.link, e.mode = true, fs.ModeSymlink
			e.info, e.err = rofs.Stat(fsys, known)
		}
		f.add(e)
	}
	if f.kind() != logDirFolder {
		rofs.Close(fsys)
		return nil
	}
	d.Case.trees = append(d.Case.trees, fsys)
	d.report(f)
	ld := &LogDir{FS: fsys, Path: f.shown, Root: ".", HostPath: host, Partial: true, Incomplete: f.incomplete, Collected: archive.ListingOf(fsys, ".")}
	ld.RemoteStorage = slices.ContainsFunc(ld.names(), showsRemoteStorage)
	fd := &found{LogDir: ld, in: around, info: info, name: path.Dir(in.name), paths: []string{name, path.Dir(in.name)}}
	d.dirs = append(d.dirs, fd)
	for i := range f.entries {
		d.logDirFile(ld, f, &f.entries[i])
	}
	return fd
}

// tree opens a directory on disk once.
func (d *discovery) tree(host string) (rofs.FS, error) {
	if fsys := d.trees[host]; fsys != nil {
		return fsys, nil
	}
	fsys, err := d.Opener.Dir(host)
	if err != nil {
		return nil, err
	}
	if d.trees == nil {
		d.trees = map[string]rofs.FS{}
	}
	d.trees[host] = fsys
	d.Case.trees = append(d.Case.trees, fsys)
	return fsys, nil
}
