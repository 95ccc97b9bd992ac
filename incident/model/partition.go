package model

import (
	"slices"

	"kafsck/diff"
	"kafsck/format/kraft"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// Ruling says which broker leads a partition, and how that was determined.
type Ruling struct {
	Leader *BrokerRef // nil: there is no leader
	Why    string
	// Basis and Grounds hold the same information as Why, for callers that build their own
	// sentence.
	Basis RulingBasis
	// Grounds says why the leader had to be guessed, or why there is no leader. It does not say how a
	// tie between replicas was broken.
	Grounds string
	Guess   bool
	// Judged is true if the leader's log is available and usable, so that the other copies can be
	// compared with it.
	Judged bool
	// Reason explains why Judged is false.
	Reason string
	// Eligible lists the brokers that a clean election may choose: the ISR or, if that is empty, the eligible
	// leader replicas (ELR).
	Eligible []int32
	// MayLead lists the brokers that the controller may elect on its own if the partition has no leader or the
	// leader has crashed. Unlike Eligible, it takes into account that a crashed broker leaves the ELR when it
	// restarts.
	MayLead []int32
	// Awaited is that of controller.Outlook, unless a pending crash has it.
	Awaited []int32
	// NeedsUnclean is set if the partition has no leader, and gets none by any order of starts.
	NeedsUnclean bool
	// IsShutDown is set if it has no leader because all its brokers have completed a shutdown, and nothing allows unclean
	// elections. LacksUncleanSetting is then set if a server.properties that was not given still may.
	IsShutDown, LacksUncleanSetting bool `cbor:",omitempty"`

	Policy string // "delete" or "compact"
	// PolicySource says how Policy is known: "metadata", "server-properties", "cleaner-checkpoint", "batches",
	// "internal-topic" or "default".
	PolicySource string
	// PolicyDoubted is set if a gap can be damage, because compaction is only inferred, and no cleaner's line explains that gap.
	PolicyDoubted bool
	// CompactedBelow is how far the cleaner came on a topic that is no longer compacted. It is 0 for other topics.
	CompactedBelow int64
	// Removed is set if the topic has been deleted.
	Removed bool

	// LeaderCopy is the leader's live replica; nil if it is not among the inputs or unreadable.
	LeaderCopy *Copy `json:"-"`
	// Outline stands for the log of another broker that the running cluster names as the leader. It is nil for any other leader.
	Outline *Copy `json:"-"`
}

// RulingBasis says how the leader was determined. It is empty if the topic is unknown or deleted, or if no guess
// was possible.
type RulingBasis string

// The bases of a ruling.
const (
	LeaderByFlag     RulingBasis = "flag"      // --leader names it
	LeaderByMetadata RulingBasis = "metadata"  // the newest metadata name a leader, or say that there is none
	LeaderByCluster  RulingBasis = "cluster"   // the running cluster names it
	LeaderByGuess    RulingBasis = "guess"     // the logs or the server logs point to one replica
	LeaderByTieBreak RulingBasis = "tie-break" // several replicas have the newest epoch
)

// GuessGrounds says why the leader was guessed. tieBreak names what decides between logs of equal length.
func (r *Ruling) GuessGrounds(tieBreak string) string {
	if r.Basis == LeaderByTieBreak {
		return r.Grounds + ", then " + tieBreak
	}
	return r.Grounds
}

// Divergence is a difference between two live replicas.
type Divergence struct {
	diff.Divergence
	A, B  *Copy // the replicas that diff.Divergence calls sides 0 and 1
	Ruled bool  // A is the leader
	// Key is the first record key that one replica lacks, in a divergence of kind record-loss. It is truncated to
	// MaxKeyBytes, and empty if unknown.
	Key string
	// Superseded is set for a conflict within one epoch of a compacted log, if both replicas have later values for its keys.
	Superseded bool
	// Missed is set for the kinds missed-tombstone and missed-marker. Bad is then the side that has the records.
	Missed *Missed
}

// MaxKeyBytes is how much of a key a Divergence keeps.
const MaxKeyBytes = 64

// Partition is one partition with the results of every stage.
type Partition struct {
	Work *Work // reports the progress of reads after the first pass

	Name    string // "t-0"
	Topic   string
	Number  int32
	TopicID string // as Kafka prints it; empty if unknown
	Cluster *Cluster
	// Assumed is set if the copies belong together only because they were named together.
	Assumed bool
	// Copies lists the live replicas in order of broker id, followed by the copies that were set aside, such as
	// -stray directories.
	Copies []*Copy
	// Changes lists the partition's changes of leader and ISR, oldest first, even if the topic has been deleted. It
	// is nil if the cluster state does not know the partition.
	Changes []kraft.Change
	Ruling  Ruling
	// Stale is set if the cluster state is older than one of the partition's logs, so that it may name the wrong
	// leader.
	Stale       bool
	Divergences []Divergence
	Losses      []Loss
	Candidates  []Candidate
	// Changed is nil unless one of the partition's brokers is among the inputs from two moments.
	Changed *ChangeRow `cbor:",omitempty"`
	// Missed lists the copies that never got a tombstone or a transaction marker. Each entry has a divergence too.
	Missed []*Missed
	// KeyEffects has the lost records that Loss.Keys counts.
	KeyEffects map[diff.Position]diff.KeyEffect `cbor:"-"`
	// MinISR is the leader's min.insync.replicas, or 0 if the inputs do not show it.
	MinISR int
	// Unreadable lists records that another copy has, at offsets where the leader's disk has bad sectors. They can be
	// exported like Losses, but do not count, because the leader may have them too.
	Unreadable []Loss
	// Undetermined lists the ranges for which the inputs cannot show whether records were lost.
	Undetermined []Undetermined
	// Refinements lists the detail that would make estimated counts exact. No answer waits for it.
	Refinements []Undetermined
	// ByEpochs is set if bundles had too little detail for some offsets, which were compared by leader epochs alone.
	ByEpochs bool
	// KeysUncompared is set if those offsets are compacted, so that a replica may lack the latest value of a key.
	KeysUncompared bool
	// Crashes lists the occasions on which all in-sync replicas crashed, oldest first.
	Crashes []Crash
	// Known holds the results that Options.Known lists, and that are therefore not reported again.
	Known Known
	// Leadership is the prediction that Options.Leadership asked for. It is nil if the topic was deleted or a copy
	// could not be read.
	Leadership *Leadership
	// Starts says what the next broker start does to each of the partition's directories. It needs Options.Starts.
	Starts []*PartitionStart
	// Unserved lists the -stray directories with records that were not deleted on purpose and that no live replica
	// holds.
	Unserved []UnservedDir
	// Removal is set if the partition's topic is out of service. NameTaken then says that another topic has its name.
	Removal   Removal
	NameTaken bool
	// Remote lists the partition's segments in remote storage.
	Remote RemoteList
	// Remains is nil unless records that Kafka has removed can still be saved.
	Remains *Remains
	// Acked has the records that the acks files list, by offset. It needs Options.AnswersAcks.
	Acked []AckedRecord `cbor:",omitempty"`
	// Retried counts the truncated records that their producer wrote again at another offset or time.
	Retried int64
	// Stall is nil unless the leader holds records back from consumers.
	Stall *Stall
	// FailedOver is set if a leader was fenced lately, and has followed its successor since.
	FailedOver bool
	// OwnLogs are the replicas that are damaged, or have no in-sync peer.
	OwnLogs []OwnLog `cbor:"-"`
	// FailingLeftovers are the findings in -delete, -stray and -future directories that make a start fail.
	FailingLeftovers []finding.Finding `cbor:",omitempty"`
	// Asked is nil unless the running cluster was asked about the only replica among the inputs.
	Asked *Asked `cbor:"-"`
	// HandedOver are the former leaders that have shut down cleanly with a few batches under way.
	HandedOver []BrokerRef `cbor:",omitempty"`
	// Hanging lists the transactions that are proved to hang, and whose marker no replica has.
	Hanging []Hanging
	// Unproved lists the transactions that hang, may hang or were ended by a later ABORT, and of which no file proves the outcome.
	Unproved []Unproved `cbor:",omitempty"`
	// Hidden are the offsets of committed transactions that a later abort hides, after a crash that shows no other loss.
	Hidden []replica.Span
	// Blocked are the transactional ids of this partition of __transaction_state whose markers other partitions reject.
	Blocked []string
	// Partial is set if the partition has transactions and may have lost records. It counts those of the whole cluster.
	Partial  PartialCount
	Findings []finding.Finding
	Errors   []logdir.PathError

	// Facts is set by a caller that keeps the partition after its logs are gone, as a shard does. It may be nil.
	Facts *Facts

	// Dirs lists the partition's directories among the inputs.
	Dirs []ReplicaDir
	// Former has the brokers that no longer have a directory, but a file of kafsck prestart with its end.
	Former []ReplicaDir
	// Metadata is the partition's entry in the cluster state.
	Metadata PartitionMetadata
	// ServerLines are the lines in the server logs that mention the partition, in order.
	ServerLines []LogLine
}

// Unproved is a transaction without a marker of its own, whose records must be exported because it may have been committed.
type Unproved struct {
	ProducerID, First, Last int64
	LastEpoch               int32 // the leader epoch of its last record
	Holder                  BrokerRef
	IsHidden                bool // the ABORT of a later transaction has ended it already
}

// CopyOf returns the copy that has the records of such a transaction. Of a tiered log, that can be its .deleted segments.
func (p *Partition) CopyOf(u Unproved) (found *Copy) {
	for c := range p.ReadableCopies {
		holds := c.Broker == u.Holder && c.Log.LogStartOffset <= u.Last && u.Last < c.Log.LogEndOffset && c.EpochAt(u.Last) == u.LastEpoch
		if holds && (found == nil || c.State == replica.Live) {
			found = c
		}
	}
	return found
}

// Hanging is a transaction that only an operator can end.
type Hanging struct {
	ProducerID, First, Records int64
	ProducerEpoch              int16
	CoordinatorEpoch           int32
	// Committed is set if the coordinator had committed it, and the log still has records of it. An abort then hides records that
	// have to be sent again.
	Committed bool
	// Deleted counts its offsets below the log start.
	Deleted int64 `cbor:",omitempty"`
	// Holder is a broker that has its records.
	Holder BrokerRef
}

// UnservedDir is one entry of Partition.Unserved.
type UnservedDir struct {
	Topic, TopicID string
	Partition      int32
	Broker, Dir    string
	Records        int64 // 0 if they were not counted
}

// Live returns the replicas that the brokers would load, at most one for each broker.
func (p *Partition) Live() []*Copy {
	return lists.Filter(p.Copies, func(c *Copy) bool { return c.State == replica.Live && !c.Extra })
}

// Compacted reports whether the topic's cleanup policy includes compact.
func (p *Partition) Compacted() bool { return p.Ruling.Policy == CompactPolicy }

// ReadFailed adds an error that occurred in the directory dir to Errors.
func (p *Partition) ReadFailed(dir string, err error) {
	p.Errors = append(p.Errors, FailedRead(dir, err))
}

const (
	DeletePolicy  = "delete"
	CompactPolicy = "compact"
)

// InternalTopics are Kafka's own topics that count as compacted when nothing states their cleanup policy.
var InternalTopics = []string{"__consumer_offsets", "__transaction_state", "__share_group_state"}

const RemoteLogTopic = "__remote_log_metadata"

// PartitionMetadata is the partition's entry in the cluster metadata.
type PartitionMetadata struct {
	Topic   *kraft.Topic
	Part    *kraft.Partition // nil if the cluster state does not know the partition
	Removed bool
	// Foreign is set if the directories do not belong to the topic of this name in the cluster state: their topic
	// id is different.
	Foreign bool
	// Owner is set if the cluster state assigns the directories' topic id to a topic with another name. It holds
	// that name, and Foreign is set too.
	Owner string
}

func (k *PartitionMetadata) Last() *kraft.Change {
	if k.Part == nil {
		return nil
	}
	return lists.LastOrNil(k.Part.Changes)
}

// HadNoLeader reports whether the changes of a partition end before an epoch, or name no leader for it.
func HadNoLeader(leaderEpoch int32, changes []kraft.Change) bool {
	if leaderEpoch > lists.Last(changes).LeaderEpoch {
		return true
	}
	// The leader of an epoch never changes. An adoption uses epoch 0, whatever its leader was.
	at, found := slices.BinarySearchFunc(changes, leaderEpoch, func(c kraft.Change, e int32) int { return int(c.LeaderEpoch) - int(e) })
	return found && leaderEpoch > 0 && changes[at].Leader < 0 && !changes[at].Uncertain
}

func (p *Partition) ReadableLive() []*Copy {
	return lists.Filter(p.Live(), (*Copy).Readable)
}

// ReadableCopies yields the readable copies, whatever their state.
func (p *Partition) ReadableCopies(yield func(*Copy) bool) {
	for _, c := range p.Copies {
		if c.Readable() && !yield(c) {
			return
		}
	}
}

func (p *Partition) LatestEpoch() int32 {
	latest := int32(-1)
	for _, c := range p.ReadableLive() {
		latest = max(latest, c.Log.LatestEpoch())
	}
	return latest
}

// UncleanAfter reports whether a leader was elected uncleanly for an epoch above e.
func UncleanAfter(p *Partition, e int32) bool {
	return slices.ContainsFunc(kraft.ChangesAfter(p.Changes, e), func(c kraft.Change) bool { return c.Unclean })
}

// DirOf returns the directory that contains a copy, or nil.
func (p *Partition) DirOf(c *Copy) *logdir.Partition {
	for _, m := range p.Dirs {
		if m.Dir.Dir == c.Dir {
			return m.Dir
		}
	}
	return nil
}

// OtherCopyOfBroker reports whether c is marked as Extra only because the same broker was copied twice, and both
// copies are among the inputs.
func OtherCopyOfBroker(p *Partition, c *Copy) bool {
	dir := p.DirOf(c)
	return c.Extra && dir != nil && !slices.ContainsFunc(p.Dirs, func(m ReplicaDir) bool {
		return m.Dir != dir && m.Dir.State == logdir.Live && m.Broker == dir.LogDir.Broker
	})
}

type ReplicaDir struct {
	Broker *logdir.Broker
	Dir    *logdir.Partition
	// FirstListing is the directory as the Case has it, if Dir is a later listing.
	FirstListing *logdir.Partition
}
