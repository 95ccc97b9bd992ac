package logdir

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"time"

	"kafsck/format/bundle"
	"kafsck/format/checkpoint"
	"kafsck/format/mounts"
	"kafsck/internal/rofs"
)

// Case is all inputs of one run.
type Case struct {
	Brokers []*Broker   // ascending id; those without a known id last, by name
	Errors  []PathError // what could not be read, in the order of discovery
	Inputs  []string    // the PATHs as given
	Notes   []Note      // what a reader of the result should know, in the order of discovery
	Unknown []*File     // entries outside any log directory; a folder includes everything below it
	// ZooKeeper lists the directories with ZooKeeper's data, in the order of discovery.
	ZooKeeper []*ZooKeeperDir

	trees []rofs.FS
	bad   *badSectors
}

// AllPartitions yields every partition directory: by broker, log directory, then name. The metadata
// partition is not among them ([LogDir.Metadata]).
func (c *Case) AllPartitions() iter.Seq[*Partition] {
	return func(yield func(*Partition) bool) {
		for _, d := range c.LogDirs() {
			for _, p := range d.Partitions {
				if !yield(p) {
					return
				}
			}
		}
	}
}

// LogDirs returns the log directories of all brokers.
func (c *Case) LogDirs() (dirs []*LogDir) {
	for _, b := range c.Brokers {
		dirs = append(dirs, b.Dirs...)
	}
	return dirs
}

// Close releases the directories that the case holds open. Files opened before stay usable.
func (c *Case) Close() error {
	var errs []error
	for _, t := range c.trees {
		errs = append(errs, rofs.Close(t))
	}
	c.trees = nil
	return errors.Join(errs...)
}

// PathError reports that something could not be read. It never describes damaged content.
type PathError struct {
	Path string // shown path, or the PATH as given when that itself failed
	Err  error  // operation and cause; errors.Is works with fs.ErrNotExist, fs.ErrPermission, syscall.EIO, rofs.ErrTooLarge, …
}

func (e PathError) Error() string { return e.Path + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e PathError) Unwrap() error { return e.Err }

// NoteKind classifies a note.
type NoteKind uint8

const (
	// NoteSymlink is a symbolic link to a directory that is already listed under its own name. A link that was not
	// followed, because it leaves the tree or has no target, is in Case.Errors instead.
	NoteSymlink NoteKind = iota + 1
	// NoteLive is a log directory whose .lock a running process holds.
	NoteLive
	// NoteClusters says that the inputs come from more than one cluster.
	NoteClusters
	// NoteDuplicate is an input given twice, or two directories that claim to be the same.
	NoteDuplicate
	// NoteBroker reports that a broker's id differs from the one given in Options.BrokerIDs.
	NoteBroker
	// NoteName is a partition directory whose name does not show its topic and partition, or a file that was renamed by
	// something other than a broker.
	NoteName
	// NoteLimit reports that some folders were not searched, because they were too many or nested too deeply.
	NoteLimit
	// NoteServerLog is what a reader should know of a broker's text log (--server-log).
	NoteServerLog
	// NoteGroupCommit is a group's commit that is not used as evidence of what the group had read.
	NoteGroupCommit
	// NoteMetadata is what a reader should know of the copies of the metadata log.
	NoteMetadata
	// NoteChanged is a .log file that changed while it was read.
	NoteChanged
	// NoteRepaired is a log that a repair ended below its high watermark.
	NoteRepaired
	// NoteBundles says how far the bundles among the inputs reach.
	NoteBundles
	// NoteNewerKafka names a release, metadata.version or metadata record that is newer than kafsck.
	NoteNewerKafka
	// NoteZooKeeper says why a data directory of ZooKeeper was not used.
	NoteZooKeeper
	// NoteDeletedTopic names the topics that were deleted recently, and whose files are gone.
	NoteDeletedTopic
	// NotePrestart says what a file of kafsck prestart lacks, or what was not read of it.
	NotePrestart
	// NoteAssumed names logs that are taken as copies of one partition, although their names do not say so.
	NoteAssumed
	// NoteAcks says how much the acknowledgements prove.
	NoteAcks
	// NoteNoLeader says why clients get nothing although other brokers run.
	NoteNoLeader
	// NoteSettings names settings of server.properties that could not be used.
	NoteSettings
	// NoteCluster says why the running cluster could not be asked.
	NoteCluster
)

var noteNames = map[NoteKind]string{
	NoteSymlink:      "symlink",
	NoteLive:         "live",
	NoteClusters:     "clusters",
	NoteDuplicate:    "duplicate",
	NoteBroker:       "broker",
	NoteName:         "name",
	NoteLimit:        "limit",
	NoteGroupCommit:  "group-commit",
	NoteServerLog:    "server-log",
	NoteMetadata:     "metadata",
	NoteRepaired:     "repaired",
	NoteBundles:      "bundles",
	NoteNewerKafka:   "newer-kafka",
	NoteZooKeeper:    "zookeeper",
	NoteDeletedTopic: "deleted-topic",
	NoteChanged:      "changed",
	NotePrestart:     "prestart",
	NoteAssumed:      "assumed",
	NoteNoLeader:     "no-leader",
	NoteAcks:         "acks",
	NoteSettings:     "settings",
	NoteCluster:      "cluster",
}

func (k NoteKind) String() string {
	return cmp.Or(noteNames[k], fmt.Sprintf("NoteKind(%d)", uint8(k)))
}

// Note is something that is neither damage nor a failed read.
type Note struct {
	Kind  NoteKind
	Paths []string // shown paths it is about
	Text  string   // for people; names in it are quoted as Go strings
	// Why is the end of Text that gives the reason, if a summary needs only that.
	Why string `cbor:",omitempty"`
}

// Broker is one node: a broker, a controller, or both.
type Broker struct {
	ID       int32
	IDKnown  bool
	IDSource string // "meta.properties", "--broker", "folder name", "the disk beside it"; "" when not known
	// Name is the name of the log directory or, if that is only a disk's name such as d0 or data1, of the folder above
	// it. It distinguishes two copies of one broker, which have the same id.
	Name      string
	ClusterID string // "" if not known
	Dirs      []*LogDir
	// IsEarlier marks directories that the broker no longer uses, or an older copy. incident.Open decides that.
	IsEarlier bool
	// Later is the copy of the same node that has replaced an earlier one.
	Later *Broker `cbor:"-"`
}

// IsLocked reports whether a process holds the lock of one of the broker's log directories.
func (b *Broker) IsLocked() bool {
	return slices.ContainsFunc(b.Dirs, func(d *LogDir) bool { return d.Live })
}

// String is the id, else the name.
func (b *Broker) String() string {
	if b.IDKnown {
		return strconv.Itoa(int(b.ID))
	}
	return b.Name
}

// HasPartitions reports whether the node has a partition directory. A dedicated controller has none.
func (b *Broker) HasPartitions() bool {
	return slices.ContainsFunc(b.Dirs, func(d *LogDir) bool { return len(d.Partitions) > 0 })
}

// HasMetadataLog reports whether one of the node's directories has __cluster_metadata-0.
func (b *Broker) HasMetadataLog() bool {
	return slices.ContainsFunc(b.Dirs, func(d *LogDir) bool { return d.Metadata != nil })
}

// LogDir is one entry of a broker's log.dirs.
type LogDir struct {
	Broker *Broker
	FS     rofs.FS
	Path   string // shown path; "." is the PATH itself
	Root   string // path inside FS
	// HostPath is the absolute path on this machine, "" if the tree is not on disk. It leads
	// through the archive if the directory is Archived.
	HostPath string
	// Input is the PATH, as it was given, in which the directory was found.
	Input string `cbor:"-"`
	// Collected is set if the directory is described by a bundle.
	Collected *bundle.Listing
	// IsListed is set by a caller that has found the directory in its broker's log.dirs.
	IsListed bool
	// BesideBundles marks a real directory in a Case that also has bundles.
	BesideBundles bool
	// Self has the mode and owner of the directory itself, and Space describes its file system. Either is nil if unknown.
	Self  *File
	Space *Space

	// These fields are nil for a file that exists but could not be read, or is not a regular file. Such a file is in
	// Unknown with its Err, and in Case.Errors.
	Meta            *checkpoint.MetaProperties // nil absent or not readable
	MetaFile        *File                      // nil absent
	HighWatermarks  *CheckpointFile            // replication-offset-checkpoint
	RecoveryPoints  *CheckpointFile            // recovery-point-offset-checkpoint
	LogStarts       *CheckpointFile            // log-start-offset-checkpoint
	CleanerOffsets  *CheckpointFile            // cleaner-offset-checkpoint
	CleanShutdown   bool                       // .kafka_cleanshutdown exists, whatever is in it
	CleanShutdownAs *checkpoint.CleanShutdown
	Bootstrap       *File // bootstrap.checkpoint, framed like a metadata snapshot

	// Live says that another process holds the lock on .lock: a broker runs on this directory.
	// False proves nothing: the directory may be a copy or the lock held on another machine.
	Live bool
	// Process is nil unless Live is set.
	Process *Process
	// Mounts has the periods in which the directory is known to have stayed mounted under one kernel.
	Mounts mounts.History

	Partitions []*Partition // by topic, partition, state, name
	Metadata   *Partition   // __cluster_metadata-0, nil absent; not in Partitions
	// PrestartFiles are those in this directory. A broker's first directory also has those that lie elsewhere.
	PrestartFiles []*PrestartFile
	// FormerReplicas stand for the partitions of which only those files have records on this broker, as after a
	// reassignment. Each has Prestart, but no files of its own. They are not in Partitions.
	FormerReplicas []*Partition
	// Unknown holds everything else: files that no broker looks at, and directories whose names do
	// not parse (a broker refuses to start with those), by name.
	Unknown []*File
	// NewestModTime is the newest modification time of the regular files listed here and in its
	// partitions; zero without any.
	NewestModTime time.Time

	// RemoteStorage is set if the directory has a folder that only a broker with tiered storage creates.
	RemoteStorage bool

	Bare       bool // found by its partitions alone: it has no meta.properties and no checkpoint file
	Partial    bool // only some partitions were given; Unknown is not listed
	Incomplete bool // not everything in it could be listed: see Case.Errors

	files          []*File
	findActiveLogs func() // for the deferred partitions, once
}

// HasMeta reports whether the directory has a meta.properties that Kafka can parse.
func (d *LogDir) HasMeta() bool { return d.Meta != nil && d.Meta.Malformed == nil }

// DirectoryID returns the directory.id of meta.properties, or "".
func (d *LogDir) DirectoryID() string {
	if !d.HasMeta() {
		return ""
	}
	return d.Meta.DirectoryID
}

// AllFiles yields the entries of the directory itself in name order, known and unknown, without the
// partitions. Directories among them have Mode.IsDir.
func (d *LogDir) AllFiles() iter.Seq[*File] { return slices.Values(d.files) }

// CheckpointFile is an offset checkpoint and where it came from.
type CheckpointFile struct {
	*checkpoint.OffsetFile // never nil
	File                   *File
}

// Line returns the entry for a partition directory. The receiver may be nil. There is no entry if Kafka rejects the
// file. Nor is there one for a -future directory beside its live directory, because the entry belongs to the live one.
// For directories in other states, the caller decides whether the entry applies.
// Only the code that checks or repairs the file itself may call it. All other code takes an Offset.
func (f *CheckpointFile) Line(p *Partition) (int64, bool) {
	if f == nil || f.OffsetFile == nil || f.Malformed != nil || p.isBesideLive() {
		return 0, false
	}
	return f.Lookup(p.Topic, p.Partition)
}
