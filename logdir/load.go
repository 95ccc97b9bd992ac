package logdir

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/format/archive"
	"kafsck/format/checkpoint"
	"kafsck/internal/rofs"
	"kafsck/internal/words"
)

// Greatest sizes of the text files. A broker with 100,000 partitions of long names writes offset
// checkpoints of 26 MB; an epoch file has a line per leader election and is cut with the log.
const (
	maxOffsetsFile = 32 << 20
	maxEpochsFile  = 16 << 20
	maxSmallFile   = 1 << 20
)

// maxKeptText is the size up to which a text file stays in memory, so that collect need not open it again.
const maxKeptText = 512

// newFile describes an entry. Its name in the folder is fn's.
func (d *discovery) newFile(f *folder, e *entry, fn fileName) *File {
	shown := f.shownOf(e.name)
	file := &File{
		Name: endOf(shown, e.name), Path: shown, Size: -1, Mode: e.mode, Link: e.link,
		Kind: fn.kind, Suffix: fn.suffix, BaseOffset: fn.base, Epoch: fn.epoch, Why: fn.why,
		fsys: f.in.fsys, name: endOf(shown, f.nameOf(e.name)), bad: d.bad,
	}
	if e.info != nil {
		file.Size, file.ModTime, file.Mode, file.Owner = e.info.Size(), e.info.ModTime(), e.info.Mode(), recordedOwner(e.info)
	}
	if e.expanded != nil {
		file.fsys, file.name = e.expanded, e.name
	}
	switch {
	case e.err != nil && e.link && refusedLink(e.err):
		file.Err = f.linkError(e)
	case e.err != nil:
		file.Err = plainError(e.err)
	}
	return file
}

// endOf returns s as a substring of whole, if whole ends with it. Sharing the memory matters, because with hundreds of
// thousands of files their names take most of it.
func endOf(whole, s string) string {
	if !strings.HasSuffix(whole, s) {
		return s
	}
	return whole[len(whole)-len(s):]
}

// refuseOdd reports an entry that has the name of a file that we read, but is not a regular file. It is neither absent
// nor malformed. report has already covered entries that could not be examined.
func (d *discovery) refuseOdd(file *File) {
	if file.Err != nil || file.Mode.IsRegular() {
		return
	}
	file.Err = fmt.Errorf("%w (%s)", rofs.ErrNotRegular, typeName(file.Mode))
	if file.Mode.IsDir() && isCheckpointName(file.Name) {
		file.Err = inPlaceOfCheckpoint{file.Err}
	}
	d.fail(file.Path, file.Err)
}

// unusable explains why an entry cannot be the file that its name suggests. It returns "" if it can.
func (e *entry) unusable() string {
	switch {
	case e.link && e.err != nil:
		return notFollowed(e.err).Error()
	case e.err != nil:
		return fmt.Sprintf("could not be examined: %v", plainError(e.err))
	case e.info.Mode().IsRegular():
		return ""
	}
	return "not a regular file (" + typeName(e.info.Mode()) + ")"
}

func typeName(m fs.FileMode) string {
	switch {
	case m.IsDir():
		return "directory"
	case m&fs.ModeSymlink != 0:
		return "symbolic link"
	case m&fs.ModeNamedPipe != 0:
		return "named pipe"
	case m&fs.ModeSocket != 0:
		return "socket"
	case m&fs.ModeDevice != 0:
		return "device"
	}
	return "special file"
}

// read returns the content of a small text file. A failure is recorded in the File and in Case.Errors.
func (d *discovery) read(f *File, limit int64) ([]byte, bool) {
	b, err := f.ReadAsListed(limit)
	if err != nil {
		d.fail(f.Path, err)
		f.Err = plainError(err)
		return nil, false
	}
	d.Errors = append(d.Errors, BadSectors(slices.Values([]*File{f}))...)
	return b, true
}

// logDir loads a log directory. listed has its subfolders that were listed already.
func (d *discovery) logDir(f *folder, listed map[string]*folder) *LogDir {
	ld := &LogDir{
		FS: f.in.fsys, Path: f.shown, Root: f.name, HostPath: f.in.hostPath(f.name),
		Bare: f.kind() != logDirFolder, Incomplete: f.incomplete, Collected: archive.ListingOf(f.in.fsys, f.name), Self: directoryFile(f),
	}
	ld.Space = ld.findSpace()
	ld.Mounts = d.readMounts(ld, f)
	ld.RemoteStorage = slices.ContainsFunc(f.entries, func(e entry) bool { return showsRemoteStorage(e.name) })
	fd := &found{LogDir: ld, in: f.in, info: f.info, name: f.in.fullName(f.name), whole: f.name == "." || ld.Archived()}
	fd.paths = []string{fd.name, filepath.ToSlash(ld.HostPath)}
	if d.knownLogDir(fd) {
		return ld // left out of the case
	}
	d.dirs = append(d.dirs, fd)
	f = d.withOpenSegments(ld, f)
	d.saw(f, nil)
	d.openPrestartFiles(f)
	d.progress(len(f.entries), 0)
	f = d.deferUnwanted(ld, f)
	d.progress(0, len(ld.Partitions))
	nextPrefetched, stop := prefetch(f, listed)
	defer stop()
	for i := range f.entries {
		d.progress(0, 1)
		e, prefetched := &f.entries[i], nextPrefetched()
		switch {
		case !e.isDir() || parseLogDirFile(e.name).why == "":
			d.logDirFile(ld, f, e)
			if kind := parseFileName(e.ownName()).kind; kind == KindLog && e.info != nil && e.info.Size() > 0 {
				d.leaveOut(f, e.name, errors.New("a segment outside any partition directory; give it as a PATH of its own"))
			}
			d.checkUnused(f, e)
		case e.name == indexCacheDir:
			d.foreignDir(ld, f, e, "cached indexes of remote segments; holds no partition").Kind = KindRemoteIndexCache
		case e.link:
			d.later(f, e, func(child *folder) {
				if !d.zooKeeperInLogDir(child) {
					d.partitionEntry(ld, child)
				}
			})
		default:
			child := listed[e.name]
			if _, err := ParseDirName(e.name); err != nil {
				taken := d.setAside(ld, f, e)
				if !taken {
					d.checkUnused(f, e)
				}
				if taken || child == nil {
					d.zooKeeperBelow(f, e, zooKeeperDepth)
					d.foreignDir(ld, f, e, notPartition(err))
					continue
				}
			}
			if child == nil {
				if prefetched == nil {
					prefetched = f.readChild(e.name, e.info)
				}
				child = d.recovered(prefetched)
				d.report(child)
			} else if child.kind() != partitionFolder && len(child.entries) > 0 {
				// Nothing says that this is a log directory, so a name like "logs-1" is not enough.
				d.foreignDir(ld, f, e, "contains no partition files")
				continue
			}
			if !d.zooKeeperInLogDir(child) {
				d.partitionEntry(ld, child)
			}
		}
	}
	return ld
}

// knownLogDir notes a log directory that two PATHs lead to.
func (d *discovery) knownLogDir(fd *found) bool {
	for _, other := range d.dirs {
		if !other.alone && archive.SameFile(other.info, fd.info) {
			d.note(NoteDuplicate, []string{other.Path, fd.Path}, "%q and %q are the same directory; it was read once", other.Path, fd.Path)
			return true
		}
	}
	return false
}

func notPartition(err error) string {
	return fmt.Sprintf("not the name of a partition directory: %v", err)
}

// foreignDir lists a directory in a log directory that is no partition.
func (d *discovery) foreignDir(ld *LogDir, f *folder, e *entry, why string) *File {
	file := d.newFile(f, e, otherFile(why))
	ld.files, ld.Unknown = append(ld.files, file), append(ld.Unknown, file)
	return file
}

// logDirFile loads an entry of a log directory that is not a directory, or that has the name of a known file.
func (d *discovery) logDirFile(ld *LogDir, f *folder, e *entry) {
	fn := parseLogDirFile(e.ownName())
	if why := e.unusable(); why != "" {
		fn.why = why
	}
	file := d.newFile(f, e, fn)
	ld.files = append(ld.files, file)
	ld.newest(file)
	if file.Why == "" {
		d.readLogDirFile(ld, file)
		if file.Err != nil {
			file.Why = fmt.Sprintf("could not be read: %v", file.Err)
		}
	}
	if fn.kind != KindOther && fn.kind != KindTemporary && file.Why != "" {
		d.refuseOdd(file)
		if file.Kind == KindMetaProperties {
			ld.MetaFile = file
		}
	}
	if file.Kind == KindCleanShutdown {
		ld.CleanShutdown = true // existence alone counts (CleanShutdownFileHandler.exists)
	}
	if file.Why != "" {
		ld.Unknown = append(ld.Unknown, file)
	}
}

func (d *discovery) readLogDirFile(ld *LogDir, file *File) {
	offsets := func(to **CheckpointFile) {
		if b, ok := d.read(file, maxOffsetsFile); ok {
			*to = &CheckpointFile{OffsetFile: checkpoint.ParseOffsets(b), File: file}
		}
	}
	switch file.Kind {
	case KindMetaProperties:
		ld.MetaFile = file
		if b, ok := d.read(file, maxSmallFile); ok {
			ld.Meta = checkpoint.ParseMetaProperties(b)
		}
	case KindHighWatermarks:
		offsets(&ld.HighWatermarks)
	case KindRecoveryPoints:
		offsets(&ld.RecoveryPoints)
	case KindLogStarts:
		offsets(&ld.LogStarts)
	case KindCleanerOffsets:
		offsets(&ld.CleanerOffsets)
	case KindCleanShutdown:
		if b, ok := d.read(file, maxSmallFile); ok {
			ld.CleanShutdownAs = checkpoint.ParseCleanShutdown(b)
		}
	case KindBootstrap:
		ld.Bootstrap = file
	case KindLock:
		d.probeLock(ld, file)
	}
}

func (d *discovery) probeLock(ld *LogDir, file *File) {
	f, err := file.Open()
	if err != nil {
		d.fail(file.Path, err)
		file.Err = plainError(err)
		return
	}
	defer f.Close()
	held, pid, err := lockHeld(f)
	if err != nil {
		d.fail(file.Path, fmt.Errorf("checking the lock: %w", err))
		return
	}
	if held {
		ld.Live = true
		by := "another process"
		if pid > 0 {
			by = fmt.Sprintf("process %d", pid)
		}
		d.note(NoteLive, []string{ld.Path}, "%q is in use: %s holds its lock, so files may change", words.If(ld.Path == ".", ld.HostPath, ld.Path), by)
	}
}

func (d *LogDir) newest(f *File) {
	if f.Mode.IsRegular() && f.ModTime.After(d.NewestModTime) {
		d.NewestModTime = f.ModTime
	}
}

// partitionEntry loads a directory inside a log directory.
func (d *discovery) partitionEntry(ld *LogDir, child *folder) {
	base := path.Base(child.name)
	dn, err := ParseDirName(base)
	why := ""
	switch {
	case err != nil:
		why = notPartition(err)
		if ld.Bare && child.kind() == partitionFolder {
			why = d.nameless(child, err)
		}
	case dn.Topic == MetadataTopic && base != MetadataDir:
		// LogManager.loadLogs ignores every directory of this topic.
		why = "a broker ignores directories of this topic, except for " + MetadataDir
	}
	if why != "" {
		parent := &folder{in: child.in, name: ld.Root, shown: ld.Path}
		d.foreignDir(ld, parent, child.asEntry(), why)
		return
	}
	d.addPartition(ld, d.partition(child, dn))
}

func (d *discovery) addPartition(ld *LogDir, p *Partition) {
	p.LogDir = ld
	if p.isMetadata() {
		ld.Metadata = p
	} else {
		ld.Partitions = append(ld.Partitions, p)
	}
	for _, f := range p.files {
		ld.newest(f)
	}
}

func (p *Partition) isMetadata() bool {
	return p.Topic == MetadataTopic && p.Partition == 0 && p.State == Live
}

// partition loads a partition directory. It opens only its two or three text files.
func (d *discovery) partition(f *folder, dn DirName) *Partition {
	p := &Partition{
		Topic: dn.Topic, Partition: dn.Partition, State: dn.State, TopicCut: dn.TopicCut,
		Dir: f.shown, HostPath: f.in.hostPath(f.name), Incomplete: f.err != nil, Root: f.name, Collected: archive.ListingOf(f.in.fsys, f.name), Self: directoryFile(f),
	}
	d.saw(f, p)
	for i := range f.entries {
		p.files = append(p.files, d.partitionFile(p, f, &f.entries[i]))
	}
	d.arrange(p, f)
	p.Incomplete = p.Incomplete || len(p.OddLogs()) > 0
	return p
}

func (d *discovery) partitionFile(p *Partition, f *folder, e *entry) *File {
	fn := parseFileName(e.ownName())
	switch {
	case e.isDir():
		fn.why = "a directory; a broker ignores it"
	case fn.why == "" && (fn.kind == KindMetadataSnapshot || fn.kind == KindQuorumState) && !p.isMetadata():
		fn.why = "a broker uses this file only in " + MetadataDir
	}
	if why := e.unusable(); why != "" && !e.isDir() {
		fn.why = why
	}
	file := d.newFile(f, e, fn)
	d.describeOrigin(f, e, file)
	if fn.kind.MarksPartition() {
		d.refuseOdd(file)
	} else if fn.kind != KindBadSegmentName || d.recovers() { // repair and salvage handle such a name themselves
		d.checkUnused(f, e)
	}
	return file
}

// arrange puts the files of a partition in their places and reads the small ones.
func (d *discovery) arrange(p *Partition, dir *folder) {
	read := func(f *File, limit int64) ([]byte, bool) {
		e := dir.entry(f.Name)
		if e == nil || e.text == nil {
			return d.read(f, limit)
		}
		if len(e.text) <= maxKeptText {
			f.text = new(string(e.text))
		}
		return e.text, true
	}
	for _, f := range p.files {
		if f.Why != "" {
			p.Unknown = append(p.Unknown, f)
			if f.Err == nil {
				continue
			}
			switch f.Kind { // the file exists, although it cannot be read
			case KindEpochs:
				p.EpochsFile = f
			case KindPartitionMetadata:
				p.MetaFile = f
			case KindQuorumState:
				p.QuorumStateFile = f
			}
			continue
		}
		switch f.Kind {
		case KindMetadataSnapshot:
			if f.Suffix == Deleted {
				p.DeletedSnapshots = append(p.DeletedSnapshots, f)
			} else {
				p.Snapshots = append(p.Snapshots, f)
			}
		case KindEpochs:
			p.EpochsFile = f
			if b, ok := read(f, maxEpochsFile); ok {
				p.Epochs = checkpoint.ParseEpochs(b)
			}
		case KindPartitionMetadata:
			p.MetaFile = f
			if b, ok := read(f, maxSmallFile); ok {
				p.Meta = checkpoint.ParsePartitionMetadata(b)
				p.TopicID, p.HasTopicID = p.Meta.TopicID, !p.Meta.TopicID.IsZero()
			}
		case KindQuorumState:
			p.QuorumStateFile = f
			if b, ok := read(f, maxSmallFile); ok {
				p.QuorumState = checkpoint.ParseQuorumState(b)
			}
		}
	}
	p.Segments = groupSegments(p.files)
}
