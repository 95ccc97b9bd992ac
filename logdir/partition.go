package logdir

import (
	"iter"
	"slices"
	"strconv"

	"kafsck/format/bundle"
	"kafsck/format/checkpoint"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
)

// DirState is what the name of a partition directory says about it.
type DirState uint8

const (
	Live   DirState = iota // TOPIC-PART
	Future                 // …-future: being copied from another disk of the broker
	Delete                 // …-delete: queued for deletion
	Stray                  // …-stray: not known to the cluster when the broker started
)

func (s DirState) String() string {
	return [...]string{Live: "live", Future: "future", Delete: "delete", Stray: "stray"}[s]
}

// Partition is one partition directory: one replica, or what is left of one.
type Partition struct {
	LogDir    *LogDir
	Topic     string // raw, may hold any character
	Partition int32  // -1 if the directory's name does not show it, which Case.Notes then reports
	// TopicCut is set if the name has the maximum length, so that Topic may be only the start of the topic's name. It
	// is false if another directory with the same topic id supplied the rest.
	TopicCut   bool
	TopicID    wire.UUID
	HasTopicID bool // partition.metadata was read and holds an id
	State      DirState
	// Assumed marks a log that has the same Topic and Partition as others only because they were named together. Such
	// logs can be compared, but none may supply records to another. See Options.PairCopies.
	Assumed bool
	// Requested marks a directory that is not Live, but was named for a comparison. See Options.CompareLeftovers.
	Requested bool
	// Renamed marks a directory that a person set aside, such as t-0.bak. Its State is Stray.
	Renamed  bool
	Dir      string // shown path, such as broker-1/t-0
	Root     string // path inside LogDir.FS
	HostPath string // see LogDir.HostPath
	// Collected is set if the directory is described by a bundle.
	Collected *bundle.Listing
	// Self has the mode and owner of the directory itself. It is nil if they are unknown.
	Self *File

	Segments []*Segment // ascending base offset, then suffix

	Epochs     *checkpoint.EpochFile         // leader-epoch-checkpoint; nil absent or not readable
	EpochsFile *File                         // nil if absent; if Epochs is nil, its Err says why
	Meta       *checkpoint.PartitionMetadata // partition.metadata; nil absent or not readable
	MetaFile   *File                         // nil absent

	// The metadata partition only.
	Snapshots        []*File                 // D20-D10.checkpoint by name, which is by end offset and epoch
	DeletedSnapshots []*File                 // D20-D10.checkpoint.deleted
	QuorumState      *checkpoint.QuorumState // nil absent or not readable
	QuorumStateFile  *File                   // nil absent

	Unknown []*File // all other entries by name, including known names that are unreadable or not regular files
	// Incomplete is set if part of the log may be missing: the directory could not be listed completely, or an entry
	// named .log cannot be opened as a file. See Case.Errors.
	Incomplete bool

	// Prestart has the ends of this log that kafsck prestart kept before earlier starts, the oldest first. Each has
	// only segments and an Origin. They are no replicas, and no broker reads them.
	Prestart []*Partition
	Origin   *PrestartOrigin // nil for a real directory

	files    []*File
	deferred *deferred
	isFormer bool

	// IsMissing marks a directory that does not exist, although the checkpoints list it. See LogDir.EmptyPartition.
	IsMissing bool
	// OnlyEvidence is set if no PATH has this directory, and Options.WithEvidence has added it.
	OnlyEvidence bool
	// NamedFiles is set if the log has only files that are themselves PATHs. Their folder may have more of it.
	NamedFiles bool
	// NamedIn is a PATH for the log directory that has those files, or "" if they lie in none.
	NamedIn string
}

// Name is TOPIC-PART, or only the name of the log if that does not show a partition.
func (p *Partition) Name() string {
	if p.Partition < 0 {
		return p.Topic
	}
	return p.Topic + "-" + strconv.Itoa(int(p.Partition))
}

// IsLoose reports whether the log is outside any log directory. A file that it lacks may just not have been copied.
func (p *Partition) IsLoose() bool { return p.LogDir != nil && p.LogDir.Bare }

// LogBytes is the size of the .log files, those set aside included.
func (p *Partition) LogBytes() (bytes int64) {
	for _, s := range p.Segments {
		if s.Log != nil {
			bytes += max(s.Log.Size, 0)
		}
	}
	return bytes
}

// OddLogs returns the entries that are named like a .log, with or without a suffix, but cannot be opened as one.
// Examples are a link that was not followed, a named pipe and a directory.
func (p *Partition) OddLogs() []*File {
	return lists.Filter(p.Unknown, func(f *File) bool { return f.Kind == KindLog && f.Err != nil })
}

// AllFiles yields every entry of the directory in name order, known and unknown.
func (p *Partition) AllFiles() iter.Seq[*File] { return slices.Values(p.files) }

// Suffix is what a file name ends in while segments are replaced or deleted.
type Suffix uint8

const (
	NoSuffix Suffix = iota
	Deleted         // renamed, to be deleted after a delay
	Swap            // complete output of the cleaner or of a split, being swapped in
	Cleaned         // incomplete output of the cleaner or of a split
)

func (s Suffix) String() string {
	return [...]string{Deleted: ".deleted", Swap: ".swap", Cleaned: ".cleaned"}[s]
}

// Segment is the files of one base offset that belong together.
//
// Suffix is that of the .log, or of the other files where there is no .log. Renames go one file at
// a time (log, index, timeindex, txnindex), so a directory copied from a killed or running broker
// may show D20.log.swap and D20.index.swap beside D20.timeindex.cleaned: they are one Segment, and
// each File has its own Suffix.
//
// Log is nil where only other files are left. That is normal for a producer snapshot at the log
// end, and an orphan index otherwise.
type Segment struct {
	BaseOffset                                int64
	Suffix                                    Suffix
	Log, Index, TimeIndex, TxnIndex, Snapshot *File
}

// HasSuffix reports whether the segment is being replaced or deleted.
func (s *Segment) HasSuffix() bool { return s.Suffix != NoSuffix }

// HasCurrentLog reports whether the segment has a .log file without a suffix such as .deleted.
func (s *Segment) HasCurrentLog() bool { return s.Log != nil && s.Suffix == NoSuffix }
