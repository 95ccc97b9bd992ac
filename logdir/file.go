package logdir

import (
	"fmt"
	"io/fs"
	"time"

	"kafsck/internal/rofs"
	"kafsck/segment"
)

// Kind is what a name says a file is.
type Kind uint8

const (
	KindOther             Kind = iota // nothing that a broker gives a meaning to
	KindLog                           // D20.log
	KindIndex                         // D20.index
	KindTimeIndex                     // D20.timeindex
	KindTxnIndex                      // D20.txnindex
	KindProducerSnapshot              // D20.snapshot
	KindMetadataSnapshot              // D20-D10.checkpoint
	KindEpochs                        // leader-epoch-checkpoint
	KindPartitionMetadata             // partition.metadata
	KindQuorumState                   // quorum-state
	KindMetaProperties                // meta.properties
	KindHighWatermarks                // replication-offset-checkpoint
	KindRecoveryPoints                // recovery-point-offset-checkpoint
	KindLogStarts                     // log-start-offset-checkpoint
	KindCleanerOffsets                // cleaner-offset-checkpoint
	KindCleanShutdown                 // .kafka_cleanshutdown
	KindLock                          // .lock
	KindBootstrap                     // bootstrap.checkpoint
	KindTemporary                     // a known name with .tmp or .part: an unfinished write
	KindBadSegmentName                // *.log, *.index, … whose prefix is no base offset
	KindRemoteIndexCache              // remote-log-index-cache/
)

var kindNames = [...]string{
	"other", "log", "index", "timeindex", "txnindex", "snapshot", "metadata-snapshot", "leader-epoch-checkpoint",
	"partition.metadata", "quorum-state", "meta.properties", "replication-offset-checkpoint",
	"recovery-point-offset-checkpoint", "log-start-offset-checkpoint", "cleaner-offset-checkpoint",
	"clean-shutdown", "lock", "bootstrap", "temporary", "bad-segment-name", "remote-index-cache",
}

func (k Kind) String() string {
	if int(k) < len(kindNames) {
		return kindNames[k]
	}
	return fmt.Sprintf("Kind(%d)", uint8(k))
}

// File is one directory entry as it was when the case was discovered. It holds nothing open.
type File struct {
	Name    string      // base name, raw
	Path    string      // shown path
	Size    int64       // in bytes, of the target for a link; -1 if unknown
	ModTime time.Time   // zero if unknown
	Mode    fs.FileMode // type and permissions, of a link's target where that was followed
	Owner   Owner       // who may use the owner's and the group's permissions
	Link    bool        // a symbolic link
	// Renamed marks a segment that was recognised by its content: a broker does not read it under this name.
	Renamed bool

	Kind       Kind
	Suffix     Suffix // of a segment's file or a metadata snapshot
	BaseOffset int64  // the number in the name of a segment's file, or the end offset of a metadata snapshot; otherwise -1
	Epoch      int32  // of a metadata snapshot's name; else -1

	Why string // in an Unknown list: why it is there
	Err error  // why its content, or its size and time, could not be read; also in Case.Errors

	fsys rofs.FS
	name string // path inside fsys
	bad  *badSectors
	text *string // the content of a short text file of a partition, as the discovery read it
}

// Owner is the user and the group of a file. It is unknown on Windows, and for trees that are not on disk.
type Owner struct {
	UID, GID uint32
	Known    bool
}

// OwnerOf extracts a file's owner from the information that the operating system returned.
func OwnerOf(info fs.FileInfo) (o Owner) {
	o.UID, o.GID, o.Known = rofs.OwnerOf(info)
	return o
}

// Open opens the file, which must be a regular one, for reading at positions. Reads go on after a bad sector,
// which reads as zeros: ask [File.Unreadable] afterwards.
func (f *File) Open() (rofs.File, error) { return f.tree().Open(f.name) }

// OpenError returns the *segment.ReadError for the failure to open the file.
func (f *File) OpenError(err error) error {
	return &segment.ReadError{Path: f.Path, Op: "open", Err: err}
}

func (f *File) tree() rofs.FS {
	fsys := f.fsys
	if f.Mode.IsRegular() && f.Size >= 0 && !f.Link {
		fsys = rofs.Listed(fsys)
	}
	return rofs.ZeroFilled(fsys, func(_ string, r ByteRange) bool {
		f.bad.add(f.Path, r)
		return true
	})
}

// ReadAll returns the content if it is at most limit bytes, else rofs.ErrTooLarge.
func (f *File) ReadAll(limit int64) ([]byte, error) { return rofs.ReadFile(f.tree(), f.name, limit) }

// ReadAsListed is ReadAll, but gives a short text file of a partition as it was when the directory was listed.
func (f *File) ReadAsListed(limit int64) ([]byte, error) {
	if f.text != nil {
		return []byte(*f.text), nil
	}
	return f.ReadAll(limit)
}

// Source returns the tree that the file lies in and its path there.
func (f *File) Source() (rofs.FS, string) { return f.fsys, f.name }

func joinShown(dir, name string) string {
	if dir == "." || dir == "" {
		return name
	}
	return dir + "/" + name
}
