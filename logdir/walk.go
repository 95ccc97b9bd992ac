package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/format/mounts"
	"kafsck/internal/lazy"
	"kafsck/internal/lists"
	"kafsck/internal/rofs"
)

const (
	// maxDepth is how many folders may lie between a PATH and a log directory. A volume of
	// Kubernetes lies ten deep.
	maxDepth = 32
	// maxFolders bounds the search when somebody gives the root of a file system.
	maxFolders = 10_000
)

// entry is one directory entry with a symbolic link already followed.
type entry struct {
	name string
	info fs.FileInfo // of the link's target; nil with err
	mode fs.FileMode // type only, where info is nil
	link bool
	err  error

	text []byte // the content of a small text file that was read ahead, else nil

	content    *content // see inspect
	standsFor  string   // name of the missing file whose content this one holds
	replacedBy string   // of an emptied segment: name of the file that stands for it
	expanded   rofs.FS  // holds the decompressed content under name; nil if it is read where it lies
}

func (e *entry) isDir() bool { return e.info != nil && e.info.IsDir() }

// mayBeFile is true for regular files, and for entries that could not be examined. Their names are still evidence of
// what the folder is.
func (e *entry) mayBeFile() bool {
	if e.info == nil {
		return !e.mode.IsDir()
	}
	return e.info.Mode().IsRegular()
}

// folder is a listed directory.
type folder struct {
	in         *input
	name       string // path inside the input's tree
	shown      string
	info       fs.FileInfo
	entries    []entry
	prestart   []string // the finished files of kafsck prestart, which are not among the entries
	hasMounts  bool     // it has mounts.File, which is no entry either
	err        error    // listing failed; entries are what was listed before
	incomplete bool
	behindLink bool
}

func (in *input) shown(name string) string {
	if name != "." {
		return joinShown(in.prefix, name)
	}
	return cmp.Or(in.prefix, ".")
}

// fullName is the absolute name of a folder as the user would write it.
func (in *input) fullName(name string) string { return path.Join(in.name, name) }

func (in *input) hostPath(name string) string {
	if in.host == "" {
		return ""
	}
	return filepath.Join(in.host, filepath.FromSlash(name))
}

// list reads a directory with one ReadDir, one stat for each entry and one more for each link. report records the
// failures.
func (d *discovery) list(in *input, name, shown string, info fs.FileInfo, behindLink bool) *folder {
	return d.recovered(readFolder(in, name, shown, info, behindLink))
}

// recovered recognises the compressed and renamed segments in a folder, if the options ask for that.
func (d *discovery) recovered(f *folder) *folder {
	if d.recovers() {
		d.recoverFiles(f)
	}
	return f
}

// readFolder is the part of list that may run in any goroutine.
func readFolder(in *input, name, shown string, info fs.FileInfo, behindLink bool) *folder {
	f := &folder{in: in, name: name, shown: shown, info: info, behindLink: behindLink}
	entries, err := in.fsys.ReadDir(name)
	if err != nil {
		f.err, f.incomplete = err, true
	}
	f.entries = make([]entry, 0, len(entries))
	for _, de := range entries {
		if !de.IsDir() && IsRepairFile(de.Name()) {
			continue
		}
		if de.Type().IsRegular() && bundle.IsPrestartFile(de.Name()) {
			if bundle.IsPrestartName(de.Name()) {
				f.prestart = append(f.prestart, de.Name())
			}
			f.hasMounts = f.hasMounts || de.Name() == mounts.File
			continue
		}
		e := entry{name: de.Name(), mode: de.Type(), link: de.Type()&fs.ModeSymlink != 0}
		if e.link {
			e.info, e.err = rofs.Stat(in.fsys, path.Join(name, e.name))
		} else {
			e.info, e.err = de.Info()
		}
		f.add(e)
	}
	return f
}

// report records the failures of list.
func (d *discovery) report(f *folder) {
	if f.err != nil {
		d.fail(f.shown, f.err)
	}
	for e := range lists.Pointers(f.entries) {
		if e.err == nil {
			continue
		}
		err := e.err
		if e.link && refusedLink(err) {
			err = f.linkError(e)
		}
		d.fail(f.shownOf(e.name), err)
	}
}

// notFollowed is the error of a link that cannot or must not be followed. Its target is missing from the case.
func notFollowed(err error) error {
	if leavesTree(err) {
		return errors.New("symbolic link not followed, because it points outside the PATH; add its target as another PATH")
	}
	return fmt.Errorf("symbolic link not followed: %w", plainError(err))
}

// leavesTree recognises the error with which os.Root refuses to leave its tree. Unlike other failures, it has no error
// number.
func leavesTree(err error) bool {
	_, isErrno := errors.AsType[syscall.Errno](err)
	return !isErrno && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission)
}

// refusedLink distinguishes a link that cannot or must not be followed from a failed read.
func refusedLink(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ELOOP) || errors.Is(err, syscall.ENOTDIR) || leavesTree(err)
}

type folderKind uint8

const (
	plainFolder folderKind = iota
	logDirFolder
	partitionFolder
)

func (f *folder) kind() folderKind {
	kind := plainFolder
	for e := range lists.Pointers(f.entries) {
		if !e.mayBeFile() {
			continue
		}
		if parseLogDirFile(e.ownName()).kind.marksLogDir() {
			return logDirFolder
		}
		if parseFileName(e.ownName()).kind.MarksPartition() {
			kind = partitionFolder
		}
	}
	if kind == partitionFolder && f.holdsZooKeeper() {
		return plainFolder
	}
	return kind
}

// visitInput walks a PATH that is a directory. If it is a partition directory, visitInput only lists it and returns
// true.
func (d *discovery) visitInput(in *input) (isPartition bool) {
	f := d.list(in, ".", in.shown("."), in.info, false)
	if f.err != nil && len(f.entries) == 0 {
		d.fail(in.given, f.err)
		return false
	}
	d.looked = true
	kind := f.kind()
	if kind == partitionFolder {
		in.top = f
		return true
	}
	d.report(f)
	if kind == logDirFolder {
		d.logDir(f, nil)
	} else {
		links := len(d.links)
		found, unknown := d.container(f, 0)
		if !found && len(d.links) == links {
			d.emptyPaths = append(d.emptyPaths, PathError{in.given, errNoLogDir})
		}
		d.Unknown = append(d.Unknown, unknown...)
	}
	return false
}

// container searches for log directories below a folder that is not one itself. found reports whether there was one,
// and unknown lists everything else in the folder.
func (d *discovery) container(f *folder, depth int) (found bool, unknown []*File) {
	if f.in.isSupplement() {
		return true, nil
	}
	d.saw(f, nil)
	d.openPrestartFiles(f)
	claimed := d.zooKeeperDir(f) // the entries that were recognised
	found = len(claimed)+len(f.prestart) > 0
	below := map[string][]*File{} // what was unknown below them
	children := map[string]*folder{}
	why := map[string]string{}
	bare := false
	for e := range lists.Pointers(f.entries) {
		name := e.name
		if !claimed[name] && d.inspect(f, e).archive {
			if ok, files := d.searchArchive(f, e, depth); ok {
				claimed[name], below[name], found = true, files, true
			}
		}
		if !e.isDir() {
			continue
		}
		if e.link {
			claimed[name] = true
			d.later(f, e, func(child *folder) { d.linked(f, child, depth) })
			continue
		}
		if isSetAside(name) { // its files are pieces of log files, and have the same names
			why[name] = "skipped: contains files left by a repair or a file system check"
			continue
		}
		if d.folders++; d.folders > d.maxFolders {
			why[name] = fmt.Sprintf("skipped: the limit of %d folders was reached", d.maxFolders)
			if d.tooMany == "" {
				d.tooMany = f.shownOf(name)
			}
			continue
		}
		child := d.listChild(f, e)
		d.report(child)
		children[name] = child
		switch child.kind() {
		case logDirFolder:
			d.logDir(child, nil)
			claimed[name], found = true, true
		case partitionFolder:
			if _, err := ParseDirName(name); err == nil {
				bare = true
			}
		case plainFolder:
			why[name] = "no log directory in it"
			if child.err != nil {
				why[name] = fmt.Sprintf("could not be listed: %v", plainError(child.err))
			}
			if depth > maxDepth && child.hasDir() {
				why[name] = "skipped: nested too deeply"
				d.tooDeep = append(d.tooDeep, child.shown)
			} else if ok, files := d.container(child, depth+1); ok {
				claimed[name], found = true, true
				below[name] = files
			}
		}
	}
	if bare {
		// Partition directories without any file of a log directory beside them.
		rest := *f
		rest.entries = lists.Without(f.entries, func(e entry) bool { return claimed[e.name] })
		d.logDir(&rest, children)
		found = true
	} else {
		d.checkEmptyBrokers(f, claimed, children)
	}
	for e := range lists.Pointers(f.entries) {
		unknown = append(unknown, below[e.name]...)
		if claimed[e.name] || bare {
			continue
		}
		child := children[e.name]
		fn := otherFile(why[e.name])
		if child != nil && child.kind() == partitionFolder {
			_, err := ParseDirName(e.name)
			fn.why = d.nameless(child, err)
			d.checkUnused(f, e)
		} else if d.inspect(f, e).segment {
			d.checkUnused(f, e)
		}
		if fn.why == "" {
			fn.why = cmp.Or(e.unusable(), "not in a log directory")
		}
		file := d.newFile(f, e, fn)
		if child != nil && child.err != nil {
			file.Err = plainError(child.err)
		}
		unknown = append(unknown, file)
	}
	return found, unknown
}

// nameless notes a folder that has the files of a partition, but is left out because its name is not that of one.
func (d *discovery) nameless(f *folder, err error) (why string) {
	d.note(NoteName, []string{f.shown}, "%q has partition files, but was skipped because its name is not TOPIC-PARTITION (%v); to read it, give it as a PATH of its own", f.shown, err)
	return notPartition(err)
}

func (f *folder) hasDir() bool {
	for i := range f.entries {
		if f.entries[i].isDir() {
			return true
		}
	}
	return false
}

// visit is a directory that was listed, and its partition if it is one.
type visit struct {
	info fs.FileInfo
	part *Partition
}

func (d *discovery) saw(f *folder, p *Partition) { d.visited = append(d.visited, visit{f.info, p}) }

func (d *discovery) seen(info fs.FileInfo) (visit, bool) {
	return lists.Find(d.visited, func(v visit) bool { return archive.SameFile(v.info, info) })
}

// later postpones a link to a directory until all real directories have been visited. A directory is then listed under
// its own name, and a link to it is only noted.
func (d *discovery) later(f *folder, e *entry, then func(child *folder)) {
	d.links = append(d.links, func() {
		at := f.shownOf(e.name)
		if _, ok := d.seen(e.info); ok {
			d.note(NoteSymlink, []string{at}, "symbolic link %q points to a directory that is already among the inputs", at)
			return
		}
		if f.behindLink {
			d.fail(at, notFollowed(errors.New("it was itself reached through a symbolic link")))
			return
		}
		child := d.list(f.in, f.nameOf(e.name), at, e.info, true)
		d.report(child)
		then(child)
	})
}

// followLinks follows the links that later postponed. Links inside a linked folder are not followed, so that it
// terminates.
func (d *discovery) followLinks() {
	for len(d.links) > 0 {
		next := d.links[0]
		d.links = d.links[1:]
		next()
	}
}

// linked loads a directory that a link in the folder f points to.
func (d *discovery) linked(f, child *folder, depth int) {
	switch child.kind() {
	case logDirFolder:
		d.logDir(child, nil)
	case partitionFolder:
		if _, err := ParseDirName(path.Base(child.name)); err != nil {
			d.Unknown = append(d.Unknown, d.newFile(f, child.asEntry(), otherFile(d.nameless(child, err))))
			return
		}
		d.partitionEntry(d.bareLogDir(f), child)
	case plainFolder:
		found, unknown := false, []*File(nil)
		if depth <= maxDepth {
			found, unknown = d.container(child, depth+1)
		}
		if !found {
			unknown = []*File{d.newFile(f, child.asEntry(), otherFile("no log directory in it"))}
		}
		d.Unknown = append(d.Unknown, unknown...)
	}
}

// asEntry is the entry that led to a folder.
func (f *folder) asEntry() *entry {
	return &entry{name: path.Base(f.name), info: f.info, link: f.behindLink}
}

// bareLogDir returns the log directory found at a folder, or makes one.
func (d *discovery) bareLogDir(f *folder) *LogDir {
	for _, fd := range d.dirs {
		if fd.in == f.in && fd.Root == f.name {
			return fd.LogDir
		}
	}
	rest := *f
	rest.entries = nil
	return d.logDir(&rest, nil)
}

// repairFolder matches the backup of a repair in place, and the stage of one that was stopped.
var repairFolder = lazy.Regexp(`\.kafsck-[0-9a-f]{16}$`)

// isBackupAmong reports whether a path is the backup of a repair whose directory is also among the paths. That happens
// when a shell pattern such as data* matches both.
func isBackupAmong(backup string, paths []string) bool {
	backup = filepath.Clean(backup)
	repaired := repairFolder().ReplaceAllString(backup, "")
	return repaired != backup && slices.ContainsFunc(paths, func(p string) bool { return filepath.Clean(p) == repaired })
}

// UnfinishedRepair, followed by the plan's id, is the name of a folder that exists in a log directory while a repair
// changes it. Kafka refuses to start with a folder that is not a partition.
const UnfinishedRepair = "unfinished-repair.kafsck-"

// IsRepairFile reports whether a repair in place has put a name into a log directory: the folder UnfinishedRepair, or a
// file of a backup for which there was no room beside the directory. Kafka ignores such files.
func IsRepairFile(name string) bool {
	return strings.HasPrefix(name, UnfinishedRepair) || strings.HasPrefix(name, ".originals") && strings.Contains(name, ".kafsck-")
}

// listChild lists a folder inside f.
func (d *discovery) listChild(f *folder, e *entry) *folder {
	return d.recovered(f.readChild(e.name, e.info))
}

// nameOf returns the path of an entry inside the input's file system.
func (f *folder) nameOf(entry string) string { return path.Join(f.name, entry) }

// shownOf returns the shown path of an entry.
func (f *folder) shownOf(entry string) string { return joinShown(f.shown, entry) }

func (f *folder) open(entry string) (rofs.File, error) { return f.in.fsys.Open(f.nameOf(entry)) }

func (f *folder) readChild(entry string, info fs.FileInfo) *folder {
	return readFolder(f.in, f.nameOf(entry), f.shownOf(entry), info, f.behindLink)
}

func (f *folder) add(e entry) {
	if e.err != nil {
		e.info, f.incomplete = nil, true
	}
	f.entries = append(f.entries, e)
}

// otherFile is the reading of an entry that a broker does not use, for the reason why.
func otherFile(why string) fileName { return fileName{kind: KindOther, base: -1, epoch: -1, why: why} }
