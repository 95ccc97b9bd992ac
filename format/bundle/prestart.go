package bundle

import (
	"slices"
	"strings"

	"kafsck/format/mounts"
)

// PrestartPrefix begins the name of each file of kafsck prestart.
const PrestartPrefix = "prestart-"

// IsPrestartName reports whether kafsck prestart gives this name to a finished file.
func IsPrestartName(name string) bool {
	return strings.HasPrefix(name, PrestartPrefix) && strings.HasSuffix(name, Extension)
}

// IsPrestartFile also matches an unfinished file, a list of losses, and mounts.File. None is listed with Kafka's files, because its
// time says nothing about the broker, and a repair must not depend on it.
func IsPrestartFile(name string) bool {
	_, isLostList := FileOfLostList(name)
	return isLostList || name == mounts.File || IsPrestartName(strings.TrimSuffix(name, ".partial"))
}

// Ends is the content of a file of kafsck prestart.
type Ends struct {
	Node string `json:"node"` // cluster id and node id
	// MetadataOffset is where the node's metadata log ended, or -1. MetadataMs is the time of its last record, or 0.
	MetadataOffset int64 `json:"metadataOffset"`
	MetadataMs     int64 `json:"metadataMs,omitempty"`
	// Room is what the free space and a given --max-size allowed the run.
	Room int64     `json:"room,omitempty"`
	Logs []*LogEnd `json:"logs"`
	// Damaged is set by a reader that found no intact index. Logs then has what the rest of the file shows.
	Damaged bool `json:"damaged,omitempty"`
}

// LogEnd is the end of one log, as it was before a start.
type LogEnd struct {
	File      string `json:"file"` // the name of the file that has the batches
	Partition string `json:"partition"`
	TopicID   string `json:"topicId,omitempty"`
	// Last identifies the last intact batch. LastBytes is its size, or 0 in version 4. For a log without one, it has the
	// first offset and the epoch -1. It is zero if the log was not read.
	Last      LastBatch `json:"last"`
	LastBytes int64     `json:"lastBytes,omitempty"`
	// LatestEpoch is from leader-epoch-checkpoint. It is nil if that file was not usable.
	LatestEpoch *int32 `json:"latestEpoch,omitempty"`
	// LatestFrom is the start offset of that epoch. Files of earlier releases lack it.
	LatestFrom *int64 `json:"latestFrom,omitempty"`
	// Start is nil unless that file began after the base of the first segment, as it does after a deletion of records.
	Start *LogStart `json:"start,omitempty"`
	// HighWatermark is from the checkpoint file that was written at CheckpointUs.
	HighWatermark *int64 `json:"highWatermark,omitempty"`
	CheckpointUs  int64  `json:"checkpointUs,omitempty"`
	// Segments are in ascending order. The first may lack its beginning.
	Segments []EndSegment `json:"segments,omitempty"`
	// LeftOut says why less was kept than the start could truncate. It is "" if nothing was left out.
	LeftOut string `json:"leftOut,omitempty"`
	// Limit is set if that cause was a limit on the size. Risk is the class of the newest records left out, from 1 to 4.
	Limit SizeLimit `json:"limit,omitempty"`
	Risk  int       `json:"risk,omitempty"`
	Stop  Stop      `json:"stop,omitempty"`
	// LastMinute is set if no more than that was wanted, because the broker stopped cleanly with all replicas in sync.
	LastMinute bool `json:"lastMinute,omitempty"`
	// SetAside is set for segments that an earlier truncation had renamed to .deleted. They were not the end of the log then.
	SetAside bool `json:"setAside,omitempty"`
	// NoEpochsBelow is the first local offset of a tiered log that lacked the epochs of its remote part. Such an entry has
	// nothing else.
	NoEpochsBelow *int64 `json:"noEpochsBelow,omitempty"`
	// Repaired is set by a reader for an end that comes from the backup of a repair. It has no batches.
	Repaired bool `json:"repaired,omitempty"`
	// Unproved is set if HighWatermark comes from a recovery point or a producer snapshot. Those show that the offsets
	// existed, but not that they were committed.
	Unproved bool `json:"unproved,omitempty"`

	// Fork is the lowest offset from which on a later run has seen the kept batches truncated.
	Fork  *int64 `json:"fork,omitempty"`
	Grade *Grade `json:"grade,omitempty"`
	// Shrunk is set once a later run has dropped the batches that are no longer needed, which may be all of them.
	Shrunk bool `json:"shrunk,omitempty"`

	// Lost is set by a reader if an earlier run has found that the start truncated records of this end.
	Lost *LostRange `json:"lost,omitempty"`
	// Now is set in a Listing.PrestartFiles, unless the node had no such log.
	Now *LogNow `json:"now,omitempty"`
}

// LogStart is the first entry of a log's leader-epoch-checkpoint, and its Line in log-start-offset-checkpoint or 0.
type LogStart struct {
	Epoch  int32 `json:"epoch"`
	Offset int64 `json:"offset"`
	Line   int64 `json:"line,omitempty"`
}

// SizeLimit is a limit on the size of a file of kafsck prestart.
type SizeLimit string

// The limits on the size.
const (
	RoomLimit    SizeLimit = "room"    // the free space, or a given --max-size
	DefaultLimit SizeLimit = "default" // the default of --max-size
	MinuteLimit  SizeLimit = "minute"  // that on the last minutes of the logs after a clean stop
)

// IsFromStart reports whether kafsck prestart saw the log end like this before a start.
func (l *LogEnd) IsFromStart() bool { return !l.SetAside && !l.Repaired && l.NoEpochsBelow == nil }

// IsUnkept reports whether none of the batches that the start could truncate were kept.
func (l *LogEnd) IsUnkept() bool {
	return len(l.Segments) == 0 && l.LeftOut != "" && !l.EndsBelowWatermark()
}

// Bytes returns the size of the kept batches.
func (l *LogEnd) Bytes() (bytes int64) {
	for _, s := range l.Segments {
		bytes += s.Size
	}
	return bytes
}

// SegmentsFrom returns the segments from a batch on, which is given by its segment, position and base offset.
func (l *LogEnd) SegmentsFrom(segment int, position, base int64) []EndSegment {
	segments := slices.Clone(l.Segments[segment:])
	first := EndSegment{Base: base, Size: segments[0].Size - position, ModifiedUs: segments[0].ModifiedUs}
	for _, x := range segments[0].Extents {
		if position < x.Size {
			first.Extents = append(first.Extents, Extent{At: x.At + position, Size: x.Size - position})
		}
		position = max(position-x.Size, 0)
	}
	segments[0] = first
	return segments
}

// Described returns a copy without the places of the bytes, for a bundle of kafsck collect.
func (l *LogEnd) Described() *LogEnd {
	described := *l
	described.Segments = slices.Clone(l.Segments)
	for i := range described.Segments {
		described.Segments[i].Pieces = nil
		described.Segments[i].Extents = nil
	}
	return &described
}

// LastBatch is the last intact batch of a log.
type LastBatch struct {
	End   int64  `json:"end"` // the offset after it
	Epoch int32  `json:"epoch"`
	CRC   uint32 `json:"crc"`
}

// EndSegment is a segment from some batch on.
type EndSegment struct {
	Base       int64 `json:"base"`
	Size       int64 `json:"size"`
	ModifiedUs int64 `json:"modifiedUs"`
	// Extents have its bytes, in order. A bundle of kafsck collect has none.
	Extents []Extent `json:"extents,omitempty"`
	// Pieces are the members that have them in version 4. A reader adds their Extents.
	Pieces []Ref `json:"pieces,omitempty"`
}

// Extent is a range of bytes in a file of kafsck prestart.
type Extent struct {
	At   int64 `json:"at"`
	Size int64 `json:"size"`
}

// LogNow is what a node's log shows about an end that was kept of it.
type LogNow struct {
	// SameLast is set if it has the last kept batch, and Grown if it has records beyond that offset.
	SameLast bool `json:"sameLast,omitempty"`
	Grown    bool `json:"grown,omitempty"`
	// NewerEpoch is set if it has a leader epoch that it did not have then.
	NewerEpoch bool `json:"newerEpoch,omitempty"`
	// SameEpoch is set if the epoch of the last kept batch still reaches to the end of that batch.
	SameEpoch bool `json:"sameEpoch,omitempty"`
	// EpochUnconfirmed is set if only leader-epoch-checkpoint says so, and the next batch has another epoch.
	EpochUnconfirmed bool `json:"epochUnconfirmed,omitempty"`
	// Fork is an offset from which on the kept batches were truncated, or nil if the log does not show that.
	Fork *int64 `json:"fork,omitempty"`
	// Expired is set if retention or compaction has removed records that the comparison needs.
	Expired bool `json:"expired,omitempty"`
	// EpochAtWatermark is set if the kept end is below its high watermark, and the log now reaches that offset in a leader
	// epoch that it had then. OldAtWatermark is set if the batch there is also older than the checkpoint.
	EpochAtWatermark bool `json:"epochAtWatermark,omitempty"`
	OldAtWatermark   bool `json:"oldAtWatermark,omitempty"`
	// NewAtWatermark is set if it has a later epoch there.
	NewAtWatermark bool `json:"newAtWatermark,omitempty"`
	// HasRemoteEpochs is set if its epochs now begin below LogEnd.NoEpochsBelow.
	HasRemoteEpochs bool `json:"hasRemoteEpochs,omitempty"`
	// Error says why the comparison failed.
	Error string `json:"error,omitempty"`
}

// PrestartFile describes a file of kafsck prestart in a bundle of kafsck collect.
type PrestartFile struct {
	Name string `json:"name"`
	Ends
}

// LostRange is the offsets of a kept end that a start has truncated, and that may have been committed.
type LostRange struct {
	From      int64 `json:"from"`
	To        int64 `json:"to"`
	Committed bool  `json:"committed,omitempty"`
	// Doubted is set if an election seems to show that they were not, but a leader may have lacked records since.
	Doubted bool `json:"doubted,omitempty"`
}

const lostSuffix = ".lost"

// LostListName names the file that has the LostRange of each partition of a file of kafsck prestart. Without that list,
// a loss would be forgotten once retention has removed the records that took its offsets.
func LostListName(file string) string { return "." + file + lostSuffix }

// FileOfLostList is the reverse of LostListName.
func FileOfLostList(name string) (file string, ok bool) {
	file = strings.TrimSuffix(strings.TrimPrefix(name, "."), lostSuffix)
	return file, IsPrestartName(file) && name == LostListName(file)
}
