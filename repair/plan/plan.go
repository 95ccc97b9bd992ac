package plan

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"kafsck/format/manifest"
	"kafsck/internal/steps"
)

// PlanVersion is the version of the plan's JSON. A plan of another version is refused.
const PlanVersion = 1

// Plan says what a repair would write, from which bytes, and at what cost. It is only data, and nothing in it has been
// done yet. Build makes it, and it can be printed, reviewed, edited and stored as JSON. repair/apply carries it out and
// makes no decisions.
//
//	inputs (never changed)            OUT
//	  copies/broker-1/  Root 0 --->     broker-1/             a log directory that a broker starts on
//	    t-0/0.log                         t-0/0.log           unchanged: reflinked, linked or copied
//	    t-0/0.index     Action a1 --->    t-0/0.index         an Edit: rebuilt
//	  copies/broker-2/  Root 1            (nothing to do: not written; a source of bytes)
//	                                    lost+found/broker-1/  what the edits drop, byte for byte
//	                                    repair.json           what was done, with the plan
type Plan struct {
	Type    string    `json:"type"`    // "repair-plan"
	Version int       `json:"version"` // PlanVersion
	ID      string    `json:"id"`      // 16 hexadecimal digits; names the journal, the backup and the leftovers of an interrupted run
	Made    time.Time `json:"made"`
	Kafsck  string    `json:"kafsck"` // the version that made it
	Kafka   string    `json:"kafka"`  // the Kafka release that Promises apply to, such as "4.3"
	// KafkaWhy is the evidence for an inferred release that is not the newest.
	KafkaWhy string `json:"kafkaWhy,omitempty"`
	// KafkaDoubts say why the directories do not fit that release.
	KafkaDoubts []string `json:"kafkaDoubts,omitempty"`

	// Paths are the PATHs that the plan was made from, as they were typed. OUT must not be inside any of them.
	Paths []string `json:"paths,omitempty"`
	// Unused are the directories in Paths that are not roots. A check of the result needs them too.
	Unused []string `json:"unused,omitempty"`
	// Manifest identifies the manifest that all files below Paths matched, or is nil if none was given.
	Manifest *manifest.Citation `json:"manifest,omitempty"`
	Roots    []Root             `json:"roots"`
	Inputs   []PlanInput        `json:"inputs"`
	// Closed summarizes further inputs. A patch lists them in full on its broker.
	Closed  []ClosedSegments `json:"closed,omitempty"`
	Actions []Action         `json:"actions"`
	// StatesEffects is set if the actions list all their Effects, so that any other one fails the verification. Plans
	// of earlier releases lack it.
	StatesEffects bool `json:"statesEffects,omitempty"`
	// Left are the findings at or above warning that no action repairs.
	Left []Left `json:"left"`
	// Unpatched are the damaged logs for which the batches of the running leader were of no use.
	Unpatched []Unpatched `json:"unpatched,omitempty"`
	// Promises describe what a broker of the release in the Kafka field finds when it starts on the result. There is
	// one for each partition directory with an action.
	Promises []Promise `json:"promises"`
	// Salvaged is the gap list of a salvage, or nil for a repair.
	Salvaged *Salvaged `json:"salvaged,omitempty"`
	// AfterCrash is set if all in-sync replicas of some partition crashed, none has led since, and records are missing.
	AfterCrash *AfterCrash `json:"afterCrash,omitempty"`
	// Adopted is set if the plan puts the directories of old topics back into service.
	Adopted *Adopted `json:"adopted,omitempty"`
	// Rebuilt is set if the plan writes new cluster metadata.
	Rebuilt *Rebuilt `json:"rebuilt,omitempty"`
	// Quorum is set if the plan restores a KRaft quorum, and does nothing else.
	Quorum *Quorum `json:"quorum,omitempty"`
	// Steps lead to the verdict on the result, once all actions have been applied.
	Steps steps.List `json:"steps,omitempty"`
	// Saved is the export that has the lost records, if the user named one.
	Saved string `json:"saved,omitempty"`
	// Files are the files of the plans that were applied before this one, and then the file of this one.
	Files []string `json:"planFiles,omitempty"`
	// Continuation says how a verdict on the result goes on with the incident. Plans of earlier releases lack it.
	Continuation *Continuation `json:"continuation,omitempty"`
	// Cost is an estimate for a repair in place, with all actions confirmed.
	Cost *Cost `json:"cost,omitempty"`
	// Patch is set if this is the part of a plan that travels to one broker.
	Patch *Patch `json:"patch,omitempty"`
}

// Cost is the bytes read and the free space needed to apply a plan in place.
type Cost struct {
	ReadBytes int64 `json:"readBytes"` // in all directories together
	FreeBytes int64 `json:"freeBytes"` // on the node that needs most
}

// Root is an input directory with a counterpart in the result: a log directory or a partition directory.
type Root struct {
	// Name is the slash path below OUT: "broker-1", "broker-1/disk2", or "." for a single partition directory.
	Name string `json:"name"`
	// Path is the root's path as it was typed, or "" for a new root. Edit it if the copies were moved.
	Path string `json:"path"`
	// Broker is the broker's id, or nil if unknown.
	Broker *int32 `json:"broker"`
	// Partition is set if Path is a partition directory. The result then has only that directory.
	Partition bool `json:"partition,omitempty"`
	// Source: bytes are taken from this root, nothing is written for it.
	Source bool `json:"source,omitempty"`
	// New is set if no input has this directory, so that edits create all of it. If Partition is set too, it is not a
	// log directory but only a folder of partition directories.
	New bool `json:"new,omitempty"`
	// Place is where a repair in place creates a new root. Without it, the plan cannot be applied in place.
	Place string `json:"place,omitempty"`
	// Earlier is set if the root is a source from an earlier copy, and not part of the cluster that will start.
	Earlier bool `json:"earlier,omitempty"`
	// File is set if the root is a source and Path is its only input file.
	File bool `json:"file,omitempty"`
	// Bundle is set if the root is a source and Path is a bundle. Its inputs are the bundle's members, named by number.
	Bundle bool `json:"bundle,omitempty"`
	// Fetched is set if the root is a source with the batches that a running leader has sent. They exist only during that run.
	Fetched bool `json:"fetched,omitempty"`
	// Collected is set if the root is known only from a bundle. Path is then its location on its broker.
	Collected bool `json:"collected,omitempty"`
	// ClusterID and DirectoryID come from the root's meta.properties. A patch uses them and Broker to find the root.
	ClusterID   string `json:"clusterId,omitempty"`
	DirectoryID string `json:"directoryId,omitempty"`
}

// Kind says what an action repairs.
type Kind string

// The kinds of actions.
const (
	RewriteEpochs       Kind = "rewrite-epochs"      // leader-epoch-checkpoint regenerated
	RebuildIndex        Kind = "rebuild-index"       // .index of a segment
	RebuildTimeIndex    Kind = "rebuild-timeindex"   // .timeindex
	RebuildTxnIndex     Kind = "rebuild-txnindex"    // .txnindex
	RebuildSnapshot     Kind = "rebuild-snapshot"    // producer .snapshot
	CutTail             Kind = "cut-tail"            // a torn or zero tail; drops no record
	Truncate            Kind = "truncate"            // drops the records from an offset on
	Quarantine          Kind = "quarantine-segment"  // drops damaged or overlapping parts of a segment
	TakeRange           Kind = "take-from-sibling"   // batches of another replica with the same offsets and epochs
	Extend              Kind = "extend"              // adds what the longest copy has, after a crash of all in-sync replicas
	Reorder             Kind = "reorder-batches"     // reorders adjacent batches that were swapped
	SplitSegment        Kind = "split-segment"       // splits a segment whose offsets do not fit its index
	KeepDeletion        Kind = "keep-deletion"       // both checkpoints of a log get a deletion that only one of them shows
	FixLine             Kind = "fix-checkpoint-line" // one line of an offset checkpoint, the others kept
	RewriteOffsets      Kind = "rewrite-checkpoint"  // rebuilds an unreadable offset checkpoint from the partitions
	WritePartitionMeta  Kind = "write-partition-metadata"
	WriteMetaProperties Kind = "write-meta-properties"
	WriteQuorumState    Kind = "write-quorum-state"
	FinishCleaning      Kind = "finish-cleaning"  // replaces the originals with complete .swap files
	UndoCleaning        Kind = "undo-cleaning"    // removes .cleaned and .swap, keeps the originals
	FinishRename        Kind = "finish-rename"    // half-renamed files of a segment
	LowerRecovery       Kind = "lower-recovery"   // removes the clean shutdown marker and lowers recovery points, so that the broker scans
	RemoveFile          Kind = "remove-file"      // a stray file of no use
	MoveAside           Kind = "move-aside"       // a whole directory
	Refetch             Kind = "refetch"          // moves a log aside that another broker leads, so that it is fetched again
	SalvageLog          Kind = "salvage"          // a partition put together from what several copies hold
	RestoreMetadata     Kind = "restore-metadata" // a voter's metadata log, from another node's copy
	WriteDirectory      Kind = "write-directory"  // the files of a new log directory itself
	Adopt               Kind = "adopt"            // an old topic's log becomes a replica of a new topic
	RebuildMetadata     Kind = "rebuild-metadata" // new cluster metadata, and the changes that a broker needs to match it
)

// Action is one repair. After names the actions that it depends on.
type Action struct {
	ID        string `json:"id"` // "a1", unique in the plan
	Kind      Kind   `json:"kind"`
	Root      int    `json:"root"`
	Partition string `json:"partition,omitempty"` // "t-0"; "" for a log directory
	Dir       string `json:"dir,omitempty"`       // slash path of the partition directory below the root
	// Findings are the codes of the findings that it repairs.
	Findings []string `json:"findings"`
	// Does says in a sentence what is written. Why says what is wrong and why the remedy is right.
	Does string `json:"does"`
	Why  string `json:"why"`
	// Warning says why its result may not be installed on a broker.
	Warning string `json:"warning,omitempty"`
	// Caution repeats the part of Why that a text without reasons has to show too.
	Caution string `json:"caution,omitempty"`
	// Loses are the offsets that it drops. Their bytes are kept in the backup, or with --out in lost+found.
	Loses []PlanLoss `json:"loses"`
	// Transactions are those whose outcome it changes.
	Transactions []PlanTxn `json:"transactions,omitempty"`
	// Committed is set if the log then ends below its high watermark.
	Committed *PlanCommitted `json:"committed,omitempty"`
	// Effects are what else it changes for the broker and its clients.
	Effects []Effect `json:"effects,omitempty"`
	// FromLeader is set if it gives a log its old batches back, from the running leader.
	FromLeader bool `json:"fromLeader,omitempty"`
	// Extended is what an extend action adds.
	Extended *Extended `json:"extended,omitempty"`
	// Undo says how to go back.
	Undo string `json:"undo"`
	// Reads is set if it makes the next start read more of the .log files.
	Reads *StartReads `json:"reads,omitempty"`
	// Confirm is set if the action drops records or depends on a choice. It then runs only if Confirmed is set.
	Confirm   bool     `json:"confirm,omitempty"`
	Confirmed bool     `json:"confirmed,omitempty"`
	After     []string `json:"after,omitempty"`
	Edits     []Edit   `json:"edits"`
}

// PlanLoss is a range of offsets [From, To) that an action drops.
type PlanLoss struct {
	From    int64  `json:"from"`
	To      int64  `json:"to"`
	Records *int64 `json:"records"` // nil: the bytes cannot be decoded
	// HeldBy are the brokers that keep all of these offsets after the entire plan, with the same epochs and CRCs.
	HeldBy []int32 `json:"heldBy"`
	Note   string  `json:"note,omitempty"`
}

// StartReads is how many bytes of .log files the next start reads after an action lowers a recovery point or
// removes the clean shutdown marker. The Before fields are for a start on the inputs.
type StartReads struct {
	Marker        bool   `json:"marker"`        // the marker is removed: every log is read from its recovery point
	RecoveryPoint int64  `json:"recoveryPoint"` // of this log in the result
	Was           *int64 `json:"was"`           // this log's recovery point in the inputs; nil if it has no line, which counts as 0
	Bytes         int64  `json:"bytes"`         // of this log, from the segment with the recovery point on
	BytesBefore   int64  `json:"bytesBefore"`
	Others        int64  `json:"others"` // of the other logs of the directory
	OthersBefore  int64  `json:"othersBefore"`
}

// Op is what an edit does to a file of the result.
type Op string

// The edits. Together they are all that apply can do.
const (
	Compose       Op = "compose"  // File is the concatenation of Pieces: whole batches, unchanged except for a Stamp
	Write         Op = "write"    // File is Text
	Rebuild       Op = "rebuild"  // File, an index or snapshot according to its suffix, is built from the result's Logs
	Remove        Op = "remove"   // File, or a directory with all below it, is not in the result
	Rename        Op = "rename"   // File appears as To
	Line          Op = "line"     // one line of File, an offset checkpoint, is set or removed; all others stay as they are
	Generate      Op = "generate" // File, a .log, is Batches
	WriteMetadata Op = "metadata" // File is the snapshot or the segment that Plan.Rebuilt or Plan.Quorum describes; its name says which
	Keep          Op = "keep"     // the single piece in Pieces, from a source root, goes to lost+found under the name File
)

// Edit is one change to one file, which is named by its slash path below the action's root. Two edits that are carried
// out may have the same File or To only if they are equal or set lines of different partitions.
type Edit struct {
	Op     Op      `json:"op"`
	File   string  `json:"file"`
	To     string  `json:"to,omitempty"`     // Rename
	Pieces []Piece `json:"pieces,omitempty"` // Compose; without pieces the file is empty
	Text   *string `json:"text,omitempty"`   // Write: UTF-8
	// Logs are the repaired .log files that a Rebuild reads. A producer snapshot reads several, in this order.
	Logs []string `json:"logs,omitempty"`
	// Snapshot is the producer snapshot that a rebuilt one starts from, "" for none.
	Snapshot string `json:"snapshot,omitempty"`
	// Interval is index.interval.bytes of a rebuilt index.
	Interval int64       `json:"interval,omitempty"`
	Line     *OffsetLine `json:"line,omitempty"`    // Line
	Kept     *Kept       `json:"kept,omitempty"`    // Keep
	Batches  []NewBatch  `json:"batches,omitempty"` // Generate
	// Stamp changes the header of every batch of a Compose edit. Only an adopt action may have it.
	Stamp *Stamp `json:"stamp,omitempty"`
	// KeepBelow is a position of the log below which a rebuilt index may keep its entries, without reading the log.
	KeepBelow int64 `json:"keepBelow,omitempty"`
}

// Stamp makes the batches of an old topic acceptable in a new one. Their records stay as they are.
type Stamp struct {
	LeaderEpoch int32 `json:"leaderEpoch"`
	// AddToProducerID is added to the id of every batch that has a producer. The CRC is adjusted to match.
	AddToProducerID int64 `json:"addToProducerId,omitempty"`
}

// Kept describes bytes that go to lost+found.
type Kept struct {
	From  *int64 `json:"from,omitempty"` // offsets [From, To); nil if unknown
	To    *int64 `json:"to,omitempty"`
	Epoch *int32 `json:"epoch,omitempty"` // leader epoch; nil if there are several or it is unknown
	Why   string `json:"why"`
}

// KeptAs returns the name below lost+found for a piece of an input. It is "broker-1/t-0/0.log" for a whole file, and
// "broker-1/t-0/0.log.512-1024" for the bytes from position 512 to 1024 (exclusive).
func KeptAs(root *Root, x Piece, size int64) string {
	name := path.Join(root.Name, x.File)
	if x.Position == 0 && x.Length == size {
		return name
	}
	return fmt.Sprintf("%s.%d-%d", name, x.Position, x.Position+x.Length)
}

// OffsetLine is a line of the replication-, recovery-point-, log-start- or cleaner-offset-checkpoint. See EditLines.
type OffsetLine struct {
	Topic     string `json:"topic"`
	Partition int32  `json:"partition"`
	Offset    *int64 `json:"offset"` // nil removes the line
}

// Piece is a run of bytes of an input, [Position, Position+Length).
type Piece struct {
	Root     int    `json:"root"`
	File     string `json:"file"`
	Position int64  `json:"position"`
	Length   int64  `json:"length"`
}

// Left is a finding that the plan does not repair.
type Left struct {
	Code      string `json:"code"`
	Partition string `json:"partition,omitempty"`
	Root      *int   `json:"root"`
	File      string `json:"file,omitempty"`
	Why       string `json:"why"`  // why it is not repaired
	Next      string `json:"next"` // what to do instead
}

// Findings counts the entries of Left, except for files that are not copied.
func (p *Plan) Findings() int {
	n := 0
	for i := range p.Left {
		if p.Left[i].Code != "not-copied" {
			n++
		}
	}
	return n
}

// Promise is the state in which a broker will find a partition when it starts on the result.
type Promise struct {
	Root           int    `json:"root"`
	Dir            string `json:"dir"` // slash path of the partition directory below the root
	Partition      string `json:"partition"`
	LogStartOffset int64  `json:"logStartOffset"`
	LogEndOffset   int64  `json:"logEndOffset"`
	// Records counts the data records that a read_uncommitted consumer gets; nil if the headers do not show it.
	Records *int64     `json:"records"`
	Epochs  [][2]int64 `json:"epochs"` // as Kafka holds them: epoch, start offset
	// Actions are the IDs of the actions that the promise depends on. The promise is void unless all are carried out.
	Actions []string `json:"actions"`
}

// MovesForeignFolders reports whether the action moves non-Kafka folders out of a log directory. Such a folder may have
// no input, because it is empty or because a bundle does not list its contents.
func (a *Action) MovesForeignFolders() bool { return a.Kind == MoveAside && a.Dir == "" }

// ChangesLogs reports whether the action changes a segment of a partition, or makes a broker do so.
func (a *Action) ChangesLogs() bool {
	if len(a.Loses) > 0 || a.Committed != nil {
		return true
	}
	return slices.ContainsFunc(a.Edits, func(e Edit) bool { return e.File == a.Dir || strings.Contains(path.Base(e.File), ".log") })
}

// AddEdits appends edits to the action.
func (a *Action) AddEdits(edits ...Edit) { a.Edits = append(a.Edits, edits...) }

// Continuation is the progress of an incident once a plan has been applied.
type Continuation struct {
	// Incident is the incident's folder as it was typed, and Evidence is the folder in it for the next copies.
	Incident string `json:"incident,omitempty"`
	Evidence string `json:"evidence,omitempty"`
	// Flags describe the progress to a verdict on other paths.
	Flags []string `json:"flags,omitempty"`
	// CommandConfig is the value of --command-config.
	CommandConfig string `json:"commandConfig,omitempty"`
	// ModifiedUs has, for each broker, when its files were last changed before the plan.
	ModifiedUs map[string]int64 `json:"modifiedUs,omitempty"`
	// EvidenceMs is the time at which the inputs end. Unlike Plan.Made, it is by the cluster's clock.
	EvidenceMs int64 `json:"evidenceMs,omitempty"`
	// Running are the brokers among the inputs that the steps of the plan leave running.
	Running []int32 `json:"running,omitempty"`
	// Needless is set if the plan only truncates what the followers truncate by themselves.
	Needless bool `json:"needless,omitempty"`
	// Diverged is set if some follower still has other records than its leader afterwards.
	Diverged bool `json:"diverged,omitempty"`
}
