package model

import (
	"slices"

	"kafsck/broker"
	"kafsck/incident/commitment"
	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/spans"
	"kafsck/logdir"
	"kafsck/replica"
)

// Starts holds the predicted next start of every broker among the inputs.
type Starts struct {
	Brokers []*BrokerStart

	ByDir map[*logdir.Partition]StartedDir
	// RetentionAtMs, unless 0, is the time for which PartitionStart.Expiry is predicted.
	RetentionAtMs int64
}

// StartedDir links a partition directory to the predicted start of its broker.
type StartedDir struct {
	Start     *BrokerStart
	Dir       *broker.StartedDir
	Partition *broker.StartedPartition
}

// BrokerStart is the predicted next start of one broker.
type BrokerStart struct {
	Broker  BrokerRef
	Cluster *Cluster
	*broker.Started
	// Asked is set if the cluster state says which partitions are assigned to the broker. Without that, stray
	// directories cannot be predicted.
	Asked bool
	// MetadataLoss, if not empty, describes metadata that this voter has lost and that the quorum cannot replace.
	MetadataLoss string
	// MetadataAbsent is set for a KRaft node if the inputs contain no metadata log of its cluster. The prediction
	// assumes that the log exists and was only left out of the copy.
	MetadataAbsent bool
	// Refetches is set if the node is in Cluster.Refetching. QuorumUnknown is also set if its metadata log is known
	// to be incomplete and the inputs show no quorum to fetch the rest from.
	Refetches, QuorumUnknown bool
	// Doubt, if not empty, explains why DoubtFile may make the start fail. It is used where kafsck cannot predict
	// whether Kafka accepts the file.
	Doubt, DoubtFile string
	// Blocked is set if the node cannot start because too few voters of the metadata quorum can, or too few
	// servers of ZooKeeper. BlockedBy is the first finding about those servers, or nil.
	Blocked   bool
	BlockedBy *finding.Finding
	// Advice, if not empty, says how to fix a failure or a Doubt that kafsck repair cannot fix.
	Advice string
	// OldestRelease is set if the start fails because the Kafka release is too old. It is the oldest release that
	// would work.
	OldestRelease broker.Version
	// Settings is nil unless server.properties files were given.
	Settings *SettingsCheck
}

// SettingsCheck records which settings in a node's server.properties were compared with its directories.
type SettingsCheck struct {
	File     string   // empty if no given file belongs to this node
	Compared []string // names of the settings that were compared
	// NotCompared describes each setting that the prediction needed but could not use.
	NotCompared []string
	// DirsNotGiven names the configured directories that are not among the inputs.
	DirsNotGiven string
}

// PartitionStart is what the next start does to one partition directory.
type PartitionStart struct {
	*broker.StartedPartition
	Start *BrokerStart
	Dir   *broker.StartedDir
	// Gone lists the records that the start removes and that the leader does not have. If the leader is unknown, it
	// lists the records that no other live replica has.
	Gone []GoneRecords
	// StrayRecords counts all records of a directory that the start deletes as a stray.
	StrayRecords int64
	// Cut adds up what the start truncates from the log itself.
	Cut CutTotals
	// Expiry is set if retention then deletes the entire log.
	Expiry Expiry
	// BelowWatermark is the range of committed offsets that the start truncates, from the new log end offset to the
	// directory's high watermark. It is usually empty. WatermarkHeldBy lists the brokers whose live replicas have
	// the full range.
	BelowWatermark  replica.Span
	WatermarkHeldBy []BrokerRef
	// WatermarkCutBy lists the brokers whose replicas cover that range, but are damaged there or will also be
	// truncated when they start.
	WatermarkCutBy []BrokerRef
	// Hidden is the range of intact batches that stay in the files but lie beyond the new log end offset. Consumers
	// cannot read them, and new records will reuse their offsets. It is usually empty.
	Hidden replica.Span
	// Compacted is set if the topic's cleanup policy includes compact.
	Compacted bool
	// RemovedAt is the metadata offset at which the topic was deleted, -1 if it was not.
	RemovedAt int64
	// Disagreement says how ZooKeeper's state conflicts with the directory. It is set only if the conflict is certain.
	Disagreement Disagreement
	// Follows predicts how the broker truncates its log when it then follows the leader. It is nil if the broker
	// leads, or if that cannot be predicted.
	Follows *Follows
	// LeaderAway is the partition's leader if its log is not among the inputs. What this broker truncates as a
	// follower is then unknown.
	LeaderAway *BrokerRef
	// Unled is set if the partition has no leader, and the number of lost records depends on which broker is
	// elected.
	Unled bool
	// CopiedRunning is set if the directory is intact and was copied from a running broker. Cut then describes only
	// the copy, not the broker's real disk.
	CopiedRunning bool
}

// GoneRecords describes records that a broker removes, either from one file when it starts, or from the end of its
// log when it follows a leader.
type GoneRecords struct {
	File      string // path of the .log, as printed; empty for a follower's truncation
	State     replica.State
	Action    broker.Action
	From, To  int64 // offsets [From, To)
	Records   int64
	Committed commitment.Grade // Unknown if the partition has no leader
	// Lost is set if the leader's log lacks the records. It is false if there is no leader. It is also false for
	// records that the leader's own start removes and that no other live replica has.
	Lost   bool
	HeldBy []BrokerRef // brokers whose live logs hold them too
	// Of is the loss that the records are part of; nil unless Lost.
	Of *Loss
}

// Counts reports whether the records may have been committed.
func (g *GoneRecords) Counts() bool { return g.Committed != commitment.No }

// CutTotals adds up what a start truncates from a log: intact records, and bytes that belong to no record.
type CutTotals struct {
	Logs    int   // .log files that are truncated or deleted
	Bytes   int64 // all bytes removed
	Records int64 // records in intact batches
	Zeros   int64 // zeros at the end of a file, left by preallocation or a power failure
	Torn    int64 // bytes of a partly written batch
	Damaged int64 // offsets covered by damaged bytes; their number of records is unknown
	// Replaced is the size of the segments that a finished compaction replaces. The other fields do not include it.
	Replaced int64
}

// Harmless reports whether only zeros are removed.
func (t *CutTotals) Harmless() bool { return t.Records == 0 && t.Bytes > 0 && t.Bytes == t.Zeros }

// Follows predicts how a restarted broker truncates its log to match the leader's.
type Follows struct {
	Leader BrokerRef
	Guess  bool // set if the leader was guessed
	broker.Truncation
	// Lost lists the records that the follower truncates and that the leader does not have.
	Lost []GoneRecords
}

// Count returns the number of lost records that have the given grade of commitment.
func (f *Follows) Count(grade commitment.Grade) int64 { return countGone(f.Lost, grade) }

func countGone(list []GoneRecords, grade commitment.Grade) int64 {
	var n int64
	for i := range list {
		if list[i].Committed == grade {
			n += list[i].Records
		}
	}
	return n
}

// LossesWith returns the parts of the losses that the copy c holds within the given offset ranges.
func LossesWith(losses []Loss, c *Copy, ranges []replica.Span) (out []GoneRecords, err error) {
	me := c.Ref()
	for l := range Pieces(losses) {
		if l.From == nil || l.To == nil || !slices.Contains(l.Copies, me) {
			continue
		}
		for _, s := range spans.Clip(ranges, *l.From, *l.To) {
			n, err := CountRecords(c, s)
			if err != nil {
				return nil, err
			}
			g := GoneRecords{From: s.From, To: s.To, Records: n, Committed: l.Committed, Lost: true, Of: l}
			for _, x := range l.Copies {
				if x.State == replica.Live && x != me {
					g.HeldBy = lists.AppendNew(g.HeldBy, x.Broker)
				}
			}
			if n > 0 || l.DataRecords != nil && *l.DataRecords == 0 { // keep a range that has only transaction markers
				out = append(out, g)
			}
		}
	}
	if !slices.ContainsFunc(out, func(g GoneRecords) bool { return g.Records > 0 }) {
		return nil, nil
	}
	return out, nil
}

// DroppedOffsets returns the offsets that a follower removes. A truncation removes everything from the start of the
// batch that contains the truncation offset. A rebuild removes the entire log.
func DroppedOffsets(c *Copy, mine broker.State, t broker.Truncation) ([]replica.Span, error) {
	from := t.To
	switch {
	case t.Rebuild:
		from = c.Log.LogStartOffset
	case t.To >= mine.LogEnd:
		return nil, nil
	default:
		for b, err := range c.Blocks(t.To, t.To+1) {
			if err != nil {
				return nil, err
			}
			from = min(from, b.Base)
		}
	}
	if from >= mine.LogEnd {
		return nil, nil
	}
	return []replica.Span{{From: from, To: mine.LogEnd}}, nil
}
