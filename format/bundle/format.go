package bundle

import (
	"strings"

	"kafsck/format/mounts"
	"kafsck/internal/rofs"
)

// Version is the newest version of the format.
const Version = 6

// lowestVersion returns the oldest version that can describe a bundle, so that earlier releases can read
// as many bundles as possible. They must refuse a quick one, since they would take it for fully verified,
// and one with ZooKeeper's data, since they would ignore those and guess the leaders. They cannot read what
// kafsck prestart has kept, nor records that are packed with zstd.
func (h Header) lowestVersion() int {
	switch {
	case h.Prestart:
		return 5
	case h.WithRecords:
		return 6
	case h.ListsEnds:
		return 4
	case h.ZooKeeper:
		return 3
	case h.Quick:
		return 2
	}
	return 1
}

// Ref is the number of a member of the bundle's zip file. Member 0 is the header, which nothing
// refers to, so a Ref of 0 means no member.
type Ref int

// Header is the first member of a bundle.
type Header struct {
	Format    string `json:"format"`
	Version   int    `json:"version"`
	Writer    string `json:"writer"`
	StartedMs int64  `json:"startedMs"`
	SinceMs   int64  `json:"sinceMs,omitempty"`
	// Request identifies the arguments of the collection, so that only a collection with the same
	// arguments resumes it.
	Request     string `json:"request"`
	WithRecords bool   `json:"withRecords,omitempty"`
	// Supplement marks a bundle that only adds detail to an earlier one.
	Supplement bool `json:"supplement,omitempty"`
	// Quick marks a bundle whose logs were read only in part; see Log.Unread.
	Quick bool `json:"quick,omitempty"`
	// ZooKeeper marks a bundle that holds directories of a ZooKeeper server.
	ZooKeeper bool `json:"zookeeper,omitempty"`
	// Prestart marks a file of kafsck prestart, which has only Index.Ends.
	Prestart bool `json:"prestart,omitempty"`
	// ListsEnds marks a bundle that describes such files; see Listing.Ends.
	ListsEnds bool `json:"listsEnds,omitempty"`
}

// Index is the last member of a bundle. It lists the log directories.
type Index struct {
	EndedMs int64     `json:"endedMs"`
	LogDirs []*LogDir `json:"logDirs"`
	Errors  []Failure `json:"errors,omitempty"`
	Ends    *Ends     `json:"ends,omitempty"`
}

// Failure is something that collect could not read or check.
type Failure struct {
	Path string `json:"path"`
	Why  string `json:"why"`
	// Unreadable lists the bad sectors of a file. The bundle describes the file with zeros there.
	Unreadable []rofs.Range `json:"unreadable,omitempty"`
}

// LogDir is one log directory, or one version-2 directory of ZooKeeper.
type LogDir struct {
	Source  string `json:"source"`  // its absolute path on the broker
	Node    string `json:"node"`    // cluster id and node id
	Running bool   `json:"running"` // a broker was using it
	// UnlockedSinceMs is when its .lock file was created, if no process held that file and it was not a copy.
	UnlockedSinceMs int64 `json:"unlockedSinceMs,omitempty"`
	// RepairedMs is when the directory was last repaired after a crash, which its logs no longer show.
	RepairedMs int64 `json:"repairedMs,omitempty"`
	// Mounts is what kafsck prestart has noted, up to the mount on which collect has found the directory.
	Mounts mounts.History `json:"mounts,omitempty"`
	// Listings refers to the listing of the log directory itself, followed by those of its
	// partition directories.
	Listings []Ref `json:"listings"`
	// Former refers to a listing for each partition that has no directory, but an end in a file of kafsck prestart. Earlier
	// releases ignore it. A supplement has these among its Listings.
	Former []Ref `json:"former,omitempty"`

	Bundle *Bundle `json:"-"`
	// FormerListings are those of Former, once the bundle has been opened as an archive.
	FormerListings []*Listing `json:"-"`
}

// Listing describes one directory.
type Listing struct {
	Path       string    `json:"path"`
	ReadFromMs int64     `json:"readFromMs"`
	ReadToMs   int64     `json:"readToMs"`
	Files      []File    `json:"files"`
	Errors     []Failure `json:"errors,omitempty"`
	// State identifies the state of the directory when it was listed. A resumed collection reuses
	// the listing if the state is unchanged.
	State string `json:"state"`
	Facts Ref    `json:"facts,omitempty"`
	// OlderSegments counts the segments that --since left out.
	OlderSegments int `json:"olderSegments,omitempty"`
	// Self has the mode and owner of the directory itself. Space is set for a log directory.
	Self  *File       `json:"self,omitempty"`
	Space *rofs.Space `json:"space,omitempty"`
	// Replayed marks a metadata log in which collect found no damage and no snapshot that contradicts it.
	Replayed bool `json:"replayed,omitempty"`
	// Digest covers all batches of a replayed metadata log, in the form in which the bundle stores
	// them.
	Digest *Digest `json:"digest,omitempty"`
	// Ends describe what the files of kafsck prestart have of this partition. Facts has a log for each that has segments.
	Ends []*LogEnd `json:"ends,omitempty"`
	// PrestartFiles are those in this log directory.
	PrestartFiles []PrestartFile `json:"prestartFiles,omitempty"`

	LogDir *LogDir `json:"-"`
}

// Digest is the stored form of a kraft.Digest.
type Digest struct {
	From      int64  `json:"from"`
	To        int64  `json:"to"`
	RaftEpoch int32  `json:"raftEpoch"`
	TimeMs    int64  `json:"timeMs"`
	Sum       uint64 `json:"sum,string"`
}

// File is an entry of a directory. Its content is in Text or in Chunks. If neither is set, the
// bundle only lists the file.
type File struct {
	Name       string     `json:"name"`
	Type       string     `json:"type,omitempty"` // "" for a regular file, "dir" or "other"
	Size       int64      `json:"size"`
	ModifiedUs int64      `json:"modifiedUs"`
	Perm       uint32     `json:"perm"`
	Owner      *[2]uint32 `json:"owner,omitempty"`
	Text       *string    `json:"text,omitempty"`
	Chunks     []Ref      `json:"chunks,omitempty"` // each holds ChunkSize bytes; Ref 0 is a chunk of zeros
}

// Facts is what collect found in one partition directory.
type Facts struct {
	Error string `json:"error,omitempty"` // why its logs could not be read
	Logs  []*Log `json:"logs"`
	Tail  *Tail  `json:"tail,omitempty"`
	// Loads predict what a broker start does to the log, ordered by Kafka release. The list is
	// empty if a start finds nothing to repair.
	Loads []Load `json:"loads,omitempty"`
	// RepairedLoads are the same predictions for after a malformed leader-epoch-checkpoint has been
	// replaced.
	RepairedLoads []Load `json:"repairedLoads,omitempty"`
	// Stored is absent from bundles that were written before kafsck usage existed.
	Stored *Stored `json:"stored,omitempty"`
	// Ranges are the offsets for which a supplement was asked to collect detail.
	Ranges []Range `json:"ranges,omitempty"`
}

// Stored holds the facts about the directory's own log that retention and compaction depend on.
type Stored struct {
	// Segments has three numbers for each segment: its size, the timestamp of its first batch, and
	// the timestamp from which its age is measured.
	Segments     [][3]int64 `json:"segments"`
	End          int64      `json:"end"`
	Preallocated int64      `json:"preallocated,omitempty"` // unused bytes of index files
	// OpenTransaction has the first offset, the producer id and the time of the last write.
	OpenTransaction *[3]int64 `json:"openTransaction,omitempty"`
}

// Tail is the last intact batch of the active segment.
type Tail struct {
	End    int64 `json:"end"`
	Epoch  int32 `json:"epoch"`
	TimeMs int64 `json:"timeMs"`
	Torn   bool  `json:"torn,omitempty"`
}

// Load is the predicted result of a broker start. It applies to the Kafka release in Release and to
// later ones.
type Load struct {
	Release       [2]int     `json:"release"`
	Outcome       string     `json:"outcome"`
	Why           string     `json:"why,omitempty"`
	File          string     `json:"file,omitempty"` // the file on which loading fails
	Start         int64      `json:"start"`
	End           int64      `json:"end"`
	HighWatermark int64      `json:"highWatermark"`
	Epochs        [][2]int64 `json:"epochs"` // epoch, start offset
	Actions       []Action   `json:"actions,omitempty"`
}

// FailingFile returns the name of the file on which loading fails. Early bundles lack the File
// field, so for them the name is taken from the start of Why: "NAME: ..." or "NAME at position N:
// ...".
func (l *Load) FailingFile() string {
	if l.File != "" {
		return l.File
	}
	name, _, found := strings.Cut(l.Why, ": ")
	name, _, _ = strings.Cut(name, " at position ")
	if !found || strings.Contains(name, " ") {
		return ""
	}
	return name
}

// Action is what a start does to one file.
type Action struct {
	Action   string `json:"action"`
	File     string `json:"file"`
	NewName  string `json:"newName,omitempty"`
	From     int64  `json:"from,omitempty"`
	To       int64  `json:"to,omitempty"`
	Bytes    int64  `json:"bytes,omitempty"`
	Replaced bool   `json:"replaced,omitempty"`
}

// Log is one series of segments: the directory's own, or files that were set aside in it.
type Log struct {
	State    string   `json:"state"`
	Segments []string `json:"segments"`
	Swapped  bool     `json:"swapped,omitempty"`
	// Alternative marks a variant of the directory's own log that leaves out the segments that
	// overlap it.
	Alternative bool `json:"alternative,omitempty"`

	End           int64    `json:"end"`
	FirstBatch    [2]int64 `json:"firstBatch"`         // base and last offset
	StepBack      uint64   `json:"stepBack,omitempty"` // the largest amount by which offsets run backwards
	Sparse        bool     `json:"sparse,omitempty"`
	Legacy        bool     `json:"legacy,omitempty"`
	Batches       int64    `json:"batches"`
	Records       int64    `json:"records"`
	Bytes         int64    `json:"bytes"`
	BytesVerified int64    `json:"bytesVerified"`
	SegmentTimes  []int64  `json:"segmentTimesMs"`

	Epochs        []EpochRange   `json:"epochs,omitempty"`
	ShortRuns     []ShortRun     `json:"shortRuns,omitempty"`
	Anomalies     []Anomaly      `json:"anomalies,omitempty"`
	AnomalyCounts map[string]int `json:"anomalyCounts,omitempty"`
	Transactions  Transactions   `json:"transactions"`

	// Producers holds the id and the last offset of each producer that wrote at or after the offset
	// ProducersFrom.
	Producers     [][2]int64 `json:"producers,omitempty"`
	ProducersFrom int64      `json:"producersFrom"`
	// NextProducerID is one above the highest producer id that was read. Earlier releases wrote none.
	NextProducerID int64 `json:"nextProducerId,omitempty"`

	// Unread lists the ranges that a quick collection skipped. For each of them, Fingerprint has a
	// Stretch without batches.
	Unread []Unread `json:"unread,omitempty"`

	Fingerprint []byte `json:"fingerprint"` // a table of Stretch
}

// Unread is a range of bytes in one segment that was not read, with the offsets [From, To) that it holds.
type Unread struct {
	Segment  int   `json:"segment"`
	Position int64 `json:"position"`
	Length   int64 `json:"length"`
	From     int64 `json:"from"`
	To       int64 `json:"to"`
	Epoch    int32 `json:"epoch"`
}

// EpochRange is the offsets [From, To) of one leader epoch.
type EpochRange struct {
	Epoch     int32 `json:"epoch"`
	From      int64 `json:"from"`
	To        int64 `json:"to"`
	StartedMs int64 `json:"startedMs"`
}

// ShortRun is one or two batches with a leader epoch that only other brokers can confirm.
type ShortRun struct {
	Base    int64 `json:"base"`
	End     int64 `json:"end"`
	Batches int64 `json:"batches"`
	Before  int32 `json:"epochBefore"`
	After   int32 `json:"epochAfter"`
}

// Anomaly is an irregularity in one log, before it is given a severity and becomes a finding.
type Anomaly struct {
	Kind     string `json:"kind"`
	Segment  int    `json:"segment"`
	File     string `json:"file,omitempty"`
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
	From     int64  `json:"from"`
	To       int64  `json:"to"`
	Epoch    int32  `json:"epoch"`
	Want     string `json:"want,omitempty"`
	Got      string `json:"got,omitempty"`
	Detail   string `json:"detail,omitempty"`
}

// Transactions sums up the transactions of a log.
type Transactions struct {
	Committed      int64 `json:"committed,omitempty"`
	Aborted        int64 `json:"aborted,omitempty"`
	AbortedByIndex int64 `json:"abortedByIndex,omitempty"`
	Doubtful       int64 `json:"doubtful,omitempty"`
	MarkerOnly     int64 `json:"markerOnly,omitempty"`
	Spanned        int64 `json:"spanned,omitempty"`
	Regressed      int64 `json:"regressed,omitempty"`
	Unknown        int64 `json:"unknown,omitempty"`
	Gaps           int64 `json:"gaps,omitempty"`
	Overflow       bool  `json:"overflow,omitempty"`
	FirstUnknown   int64 `json:"firstUnknown"`
	Unreplicated   int64 `json:"unreplicated"`
	NewestMarkerMs int64 `json:"newestMarkerMs"`
	EndMs          int64 `json:"endMs"`

	// Open and Recent refer to tables of Transaction. Recent has the transactions that ended at or
	// after RecentFrom.
	Open       Ref   `json:"open,omitempty"`
	Recent     Ref   `json:"recent,omitempty"`
	RecentFrom int64 `json:"recentFrom,omitempty"`
	// CarriedOver refers to a table of those that the marker of a later transaction has ended. Earlier releases wrote none.
	CarriedOver Ref `json:"carriedOver,omitempty"`
}
