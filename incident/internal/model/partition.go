package model

import (
	"slices"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/kraft"
	"kafsck/logdir"
	"kafsck/replica"
)

// Ruling says the leader a partition and how that is known.
type Ruling struct {
	Leader *BrokerRef // nil: there is no leader
	Why    string
	// Basis and Grounds are the parts of Why, for those who word it differently.
	Basis    RulingBasis
	Grounds  string // what follows the heading "guess" or "no leader", without a tie-break
	Guess    bool
	Judged   bool    // false: cannot determine, see Reason
	Reason   string  // why it cannot be determined
	Eligible []int32 // who may be elected cleanly by the newest metadata: the ISR, else the ELR
	// MayLead is who the controller may elect by itself if nobody leads or the leader has crashed. Unlike
	// Eligible it allows for members of the ELR that leave it when they start.
	MayLead []int32
	Policy  string // "delete" or "compact"
	// PolicySource: "metadata", "cleaner-checkpoint", "batches", "internal-topic" or
	// "default".
	PolicySource string
	// Removed: the topic was deleted.
	Removed bool

	// LeaderCopy is the leader's live replica; nil if it is not among the inputs or unreadable.
	LeaderCopy *Copy `json:"-"`
}

// RulingBasis says how the leader was determined. It is empty where the topic is unknown or deleted, and
// where no guess was possible.
type RulingBasis string

// The bases of a ruling.
const (
	LeaderByFlag     RulingBasis = "flag"      // --leader names it
	LeaderByMetadata RulingBasis = "metadata"  // the newest metadata name a leader, or say that there is none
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
	A, B  *Copy // sides 0 and 1
	Ruled bool  // A is the leader
	// Key is the first key that one side of a record-loss lacks, cut to MaxKeyBytes; "" if it is not known.
	Key string
}

// MaxKeyBytes is how much of a key a Divergence keeps.
const MaxKeyBytes = 64

// Partition is one partition with the results of every stage.
type Partition struct {
	Work *Work // counts what is read after the first pass

	Name    string // "t-0"
	Topic   string
	Number  int32
	TopicID string // Kafka's text form, "" unknown
	Cluster *Cluster
	Copies  []*Copy // live replicas by broker, then what was set aside
	// Changes is what the cluster metadata know of the partition, in metadata order, also
	// of a deleted topic; nil without metadata of it.
	Changes []kraft.Change
	Ruling  Ruling
	// Stale: the metadata are older than a log of this partition.
	Stale       bool
	Divergences []Divergence
	Losses      []Loss
	Candidates  []Candidate
	// Undetermined ranges are neither lost nor known to be safe.
	Undetermined []Undetermined
	// Crashes are the times when all of its in-sync replicas crashed, oldest first.
	Crashes []Crash
	// Known is what the files of Options.Known list.
	Known Known
	// Leadership is what Options.Leadership asked for; nil also where a topic was deleted
	// or a copy could not be read.
	Leadership *Leadership
	// Starts are the next starts of its directories, with Options.Starts.
	Starts []*PartitionStart
	// Unserved are its -stray directories with records that nobody deleted and no live log holds.
	Unserved []UnservedDir
	// Retried counts dropped records that were written again at another offset.
	Retried  int64
	Findings []finding.Finding
	Errors   []logdir.PathError

	// Dirs are its directories among the inputs.
	Dirs []ReplicaDir
	// Metadata is its entry in the cluster metadata.
	Metadata PartitionMetadata
	// ServerLines are the lines of the server logs about it, in order.
	ServerLines []LogLine
}

// UnservedDir is a directory of Partition.Unserved.
type UnservedDir struct {
	Topic, TopicID string
	Partition      int32
	Broker, Dir    string
	Records        int64 // 0 if they were not counted
}

// Live returns the live replicas, one a broker.
func (p *Partition) Live() []*Copy {
	var out []*Copy
	for _, c := range p.Copies {
		if c.State == replica.Live && !c.Extra {
			out = append(out, c)
		}
	}
	return out
}

// Compacted reports whether the topic's cleanup policy includes compact.
func (p *Partition) Compacted() bool { return p.Ruling.Policy == CompactPolicy }

const (
	DeletePolicy  = "delete"
	CompactPolicy = "compact"
)

// InternalTopics are compacted whatever the metadata say.
var InternalTopics = []string{"__consumer_offsets", "__transaction_state", "__share_group_state"}

const RemoteLogTopic = "__remote_log_metadata"

// PartitionMetadata is the partition's entry in the cluster metadata.
type PartitionMetadata struct {
	Topic   *kraft.Topic
	Part    *kraft.Partition // nil when the metadata do not know it
	Removed bool
	// Foreign: the metadata know the topic's name under another id only.
	Foreign bool
	// Owner is the topic that has this id by the metadata, "" where that is this one: then the
	// partition is foreign, too.
	Owner string
}

func (k *PartitionMetadata) Last() *kraft.Change {
	if k.Part == nil || len(k.Part.Changes) == 0 {
		return nil
	}
	return &k.Part.Changes[len(k.Part.Changes)-1]
}

func (p *Partition) ReadableLive() []*Copy {
	var out []*Copy
	for _, c := range p.Live() {
		if c.Readable() {
			out = append(out, c)
		}
	}
	return out
}

func (p *Partition) LatestEpoch() int32 {
	latest := int32(-1)
	for _, c := range p.ReadableLive() {
		latest = max(latest, c.Log.LatestEpoch())
	}
	return latest
}

// DirOf is the directory of a copy.
func (p *Partition) DirOf(c *Copy) *logdir.Partition {
	for _, m := range p.Dirs {
		if m.Dir.Dir == c.Dir {
			return m.Dir
		}
	}
	return nil
}

// OtherCopyOfBroker reports whether c is extra only because its broker was copied twice.
func OtherCopyOfBroker(p *Partition, c *Copy) bool {
	dir := p.DirOf(c)
	return c.Extra && dir != nil && !slices.ContainsFunc(p.Dirs, func(m ReplicaDir) bool {
		return m.Dir != dir && m.Dir.State == logdir.Live && m.Broker == dir.LogDir.Broker
	})
}

type ReplicaDir struct {
	Broker *logdir.Broker
	Dir    *logdir.Partition
}
