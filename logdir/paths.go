package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"kafsck/internal/base/lists"
	"kafsck/internal/files/archive"
	"kafsck/internal/files/rofs"
	"kafsck/internal/formats/zookeeper"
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
	if err != nil && d.recovers() && len(d.dirs) > 0 {
		dn, renamed = setAsideName(base, &folder{})
	}
	if err != nil && !renamed {
		dn = DirName{Topic: base, Partition: -1}
		d.noteName(f.shown, base, err)
	}
	fd := d.logDirAround(in)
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

func (d *discovery) noteName(shown, base string, err error) {
	d.note(NoteName, []string{shown}, "the name of %q is not TOPIC-PARTITION (%v), so it is treated as topic %q, partition -1", shown, err, base)
}

// alone makes up a log directory for a partition or file that is not in one.
func (d *discovery) alone(in *input, shown string, info fs.FileInfo) *found {
	fd := &found{
		LogDir: &LogDir{FS: in.fsys, Path: shown, Root: ".", Bare: true, Partial: true},
		in:     in, info: info, name: path.Dir(in.name), alone: true,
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
	fd := &found{LogDir: ld, in: around, info: info, name: path.Dir(in.name), paths: []string{name, path.Dir(in.name)}}
	d.dirs = append(d.dirs, fd)
	for i := range f.entries {
		d.logDirFile(ld, f, &f.entries[i])
	}
	return fd
}

// fileInput loads a single file. A .log becomes a partition with just that segment, and anything else is listed as
// unknown.
func (d *discovery) fileInput(in *input) {
	dir := filepath.Dir(in.host)
	fsys, err := d.tree(dir)
	given := in.given
	if err != nil {
		d.fail(given, err)
		return
	}
	d.looked = true
	base := filepath.Base(in.host)
	shown := cmp.Or(in.prefix, base)
	parent := &folder{in: &input{given: given, host: dir, name: path.Dir(in.name), fsys: fsys}, name: "."}
	e := &entry{name: base, info: in.info}
	if d.recovers() {
		d.recoverSingle(parent, e)
	}
	if e.err != nil {
		d.fail(given, e.err)
		return
	}
	fn := parseFileName(e.ownName())
	if fn.kind == KindOther {
		if known := parseLogDirFile(e.ownName()); known.kind != KindOther {
			fn = known
		}
	}
	isLog := fn.kind == KindLog && fn.suffix == NoSuffix
	switch {
	case isLog:
	case fn.kind != KindOther:
		fn.why = "this file cannot be judged alone; give its directory"
	case fn.why == "":
		fn.why = "a single file that is not a .log"
	}
	file := d.newFile(parent, e, fn)
	file.Path = shown
	if !isLog {
		d.Unknown = append(d.Unknown, file)
		if kind, _ := zookeeper.ParseName(base); kind != zookeeper.OtherFile && parent.startsLikeZooKeeper(e) {
			d.emptyPaths = append(d.emptyPaths, PathError{given, errors.New("a single file of ZooKeeper; give its version-2 directory instead")})
			return
		}
		why := "not a directory, an archive or a segment; a broker's text log needs --server-log, and kafsck dump shows Kafka's other files"
		if fn.kind != KindOther {
			why = fn.why + ", " + filepath.Dir(given)
		}
		d.emptyPaths = append(d.emptyPaths, PathError{given, errors.New(why)})
		return
	}
	dirInfo, err := d.Opener.Stat(dir)
	if err != nil {
		d.fail(given, err)
		return
	}
	if v, ok := d.seen(dirInfo); ok && v.part != nil {
		d.addFile(v.part, file)
		return
	}
	folderName := lastParts(parent.in.name, 1)
	dn, err := ParseDirName(folderName)
	if err != nil {
		dn = DirName{Topic: folderName, Partition: -1}
		d.noteName(shown, folderName, err)
	}
	fd := d.alone(parent.in, ".", dirInfo)
	fd.paths = []string{in.name, filepath.ToSlash(in.host)}
	partitionDir := folderName
	if i := strings.LastIndexByte(shown, '/'); i >= 0 {
		partitionDir = shown[:i] // the prefix was lengthened to be unique
	}
	p := &Partition{
		Topic: dn.Topic, Partition: dn.Partition, State: dn.State, TopicCut: dn.TopicCut,
		Dir: partitionDir, HostPath: dir, Root: ".", files: []*File{file},
	}
	p.Segments = groupSegments(p.files)
	d.visited = append(d.visited, visit{dirInfo, p})
	d.addPartition(fd.LogDir, p)
}

// addFile joins a second file PATH of one partition directory with the first.
func (d *discovery) addFile(p *Partition, file *File) {
	for _, f := range p.files {
		if f.Kind == KindLog && f.Suffix == NoSuffix && f.BaseOffset == file.BaseOffset && f.Name != file.Name || f.Name == file.Name && f.Why != "" {
			d.fail(file.Path, fmt.Errorf("cannot belong to the same log as the other files in %q; give it alone, or move it to a folder of its own", p.Dir))
			return
		}
		if f.Name == file.Name {
			d.note(NoteDuplicate, []string{f.Path, file.Path}, "%q and %q are the same file; it was read once", f.Path, file.Path)
			return
		}
	}
	p.files = append(p.files, file)
	sortByName(p.files)
	p.Segments = groupSegments(p.files)
	p.LogDir.newest(file)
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
