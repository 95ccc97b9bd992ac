package model

import (
	"context"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/broker/clusterstate"
	"kafsck/broker/zkstate"
	"kafsck/epoch"
	"kafsck/format/serverlog"
	"kafsck/incident/check"
	"kafsck/incident/commitment"
	"kafsck/incident/knownfile"
	"kafsck/logdir"
	"kafsck/replica"
)

// Options select the partitions, the evidence and the stages of a run.
type Options struct {
	// Leaders maps a partition name, such as "t-0", to the id of its leader. It overrides the cluster state.
	Leaders map[string]int32
	// NamedOrder is greater for the later of two copies of a broker, as the user has named them. It counts where their files
	// do not show the order, and may be nil.
	NamedOrder func(*logdir.LogDir) int
	// LeaderDirs has the logdir.Partition.Dir of the copies that lead. Unlike Leaders, it needs no broker id.
	LeaderDirs map[string]bool
	// Release is the Kafka release that the user named for the findings and commands of a run, or zero.
	Release broker.Version
	// CommandConfig is the file with client properties that the commands of Kafka's tools get, or "".
	CommandConfig string
	// MinISR is the min.insync.replicas in the brokers' static configuration, or 0 if unknown. MinISRSource names
	// the flag or file that gave it.
	MinISR       int
	MinISRSource string
	// ServerProperties holds the static settings of one broker or controller. It is nil if no file was given.
	ServerProperties map[string]string
	// PropertyFiles are the static settings of each node. If it is empty, ServerProperties stands for all nodes.
	PropertyFiles []clusterstate.Properties
	// MaxTransactionTimeout is the brokers' transaction.max.timeout.ms, or 0 if unknown.
	MaxTransactionTimeout time.Duration
	Acks                  *commitment.AckLog
	// Stopped says that all brokers were down when they were copied, which their files cannot always show.
	Stopped bool
	// IsDownAssumed is set if a repair has filled Down, and not the operator.
	IsDownAssumed bool
	// StoppedUnlessProved is like Stopped, but yields to proof that a broker was running.
	StoppedUnlessProved bool
	// Running are the brokers that the operator says were running.
	Running []int32
	// NoOutage rules out stopping a running broker to extend the replicas.
	NoOutage bool
	// Down are single brokers that were down. The metadata do not show that if the controllers have lost their majority.
	Down []int32
	// Dead are the brokers whose disks are gone for good.
	Dead []int32
	// Gone are names or patterns of partitions that no disk has any more. They apply only to those without a directory.
	Gone []string
	// Freed are the brokers on which space has been freed since their server logs reported a full disk, or whose oldest records
	// are meant to be gone.
	Freed []int32
	// NewDisks are the brokers whose empty log directories are on new disks.
	NewDisks []int32
	// RetiredIDs are the transactional ids that no producer uses any more.
	RetiredIDs []string
	// Disputed says what became of the records that were either deleted or lost, as NAME,NAME=deleted or NAME=lost. A name is
	// that of a partition or a topic.
	Disputed []string
	// Revived is what the closing check has found in the earlier evidence of an incident.
	Revived []Revived
	// Known lists losses and undetermined partitions that the user has already dealt with. They are not reported
	// again. It may be nil.
	Known *knownfile.List
	// KeepAtRisk keeps reporting records that the next start of the brokers would lose, even if Known lists them.
	KeepAtRisk bool
	// UndatedLosses saves decoding the lost records for their oldest timestamp. Loss.FirstMs is then only an earlier bound.
	UndatedLosses bool
	// Recovering says that the run is a step of a recovery, which a file of kafsck prestart that cannot be judged must
	// not hold up.
	Recovering bool
	// ServerLogs are the parsed server.log files of the brokers.
	ServerLogs []*serverlog.File
	// Match selects the partitions to read. If it is nil, all are read.
	Match func(topic string, partition int32) bool
	// GivenDisksOnly does not count a replica as missing if it may be on a disk of its broker that was not given.
	GivenDisksOnly bool
	// All also reports differences between replicas that normal compaction explains.
	All bool
	// Compare turns on the comparison of replicas. Without it, the copies are only read and described.
	Compare bool
	// Files also checks the indexes, the producer snapshots and the checkpoint files. Records also decodes every
	// record.
	Files, Records bool
	// Indexes compares the indexes with the logs, as Files does, but raises no findings.
	Indexes bool
	// NowMs is the current time for checks of timestamps; 0 skips them.
	NowMs int64
	// RetentionAtMs, unless 0, is an assumed start time for the stopped brokers. The run reports each log that its
	// configured retention would then empty.
	RetentionAtMs int64
	// Transactions follows the transactions of every copy: see Incident.Transactions.
	Transactions bool
	// Hanging sets Partition.Hanging after a crash, which the steps need. Unlike Transactions, it adds no findings.
	Hanging bool
	// AmongNamed means that the user has chosen the replicas to compare, so that the answer needs no absent leader.
	AmongNamed bool
	// CountsPartial sets Partition.Partial. It needs Compare and Transactions.
	CountsPartial bool
	// CountsKeys sets Loss.Keys. It needs Compare.
	CountsKeys bool
	// AnswersAcks sets Partition.Acked. It needs Compare.
	AnswersAcks bool
	// FilesOnly checks only file names, sizes and small files, and compares nothing. Of the .log files it reads
	// only the few bytes that a starting broker reads to find the log end.
	FilesOnly bool
	// Quick reads only the ends of each log, a few batches around each leader epoch change, and the ranges
	// in which replicas differ. Each replica.Log lists the rest in Unread; damage there goes unseen.
	Quick bool
	// QuickProbeBytes is about how much a quick run reads on each side of an offset that it probes.
	// 0 selects the default. Logs that are not much larger are read in full.
	QuickProbeBytes int64
	// QuickIgnoresOpenTransactions lets a quick run read less, for a caller that need not know which transactions hang.
	QuickIgnoresOpenTransactions bool
	// QuickSkipsCompacted does the same for a caller that compares no replicas.
	QuickSkipsCompacted bool
	// QuickTrustsQuietLogs lets a quick run skip a large internal topic unless a partition shows an incident, even if
	// its leader is not certain.
	QuickTrustsQuietLogs bool
	// OffsetsPartitions, if not nil, are the only partitions of __consumer_offsets that the caller needs. The others are read
	// only as evidence for a partition that shows an incident.
	OffsetsPartitions []int32
	// Tell also reports divergences and losses as findings.
	Tell     bool
	Progress replica.Progress
	// ExtraProgress receives the progress of the reads that Progress does not count: the metadata log, internal topics,
	// and repeated reads. Both arguments are deltas since the last call, so expected may be negative.
	ExtraProgress func(read, expected int64)
	// DivergencesOnly promises that the caller will not look at losses, which may then be incomplete. Internal
	// topics are read only if Partition.Undetermined depends on them.
	DivergencesOnly bool
	// CountDifferences fills in the Count of each divergence, and adds the ordinary changes to Partition.Changed.
	CountDifferences bool
	// Background keeps one core free, if there are several, so that an interactive program stays responsive.
	Background bool
	// Leadership, if not nil, asks what would happen if each replica became the leader.
	Leadership *LeaderOptions
	// RemoteSegments maps a partition name, such as "t-0", to its segments in tiered storage. It overrides
	// __remote_log_metadata.
	RemoteSegments map[string][]check.RemoteSegment
	// Salvaged lists the offsets that kafsck salvage could not recover. The key is the host path of a partition
	// directory that it wrote.
	Salvaged map[string][]SalvageGap
	// Starts, if not nil, asks which records the next start of each broker removes. See Incident.Start.
	Starts *Starts
}

// SalvageGap is a range of offsets [From, To) that a salvage could not recover from any copy.
type SalvageGap struct {
	From, To int64
	// Unproven is set if a copy had batches at these offsets, but nothing proved that they belong to this log.
	Unproven bool
}

// LeaderOptions ask what would happen with each replica as leader.
type LeaderOptions struct {
	Version broker.Version
	// VersionGiven is set if the user chose Version. Otherwise Cluster.ReleaseFor chooses the release.
	VersionGiven bool
	// Regenerate returns the leader epochs that a repair would write for a copy. It returns an
	// error only if a file cannot be read.
	Regenerate func(ctx context.Context, p *Partition, c *Copy) (epoch.Cache, error)
	// Repaired makes the prediction use the epochs from Regenerate instead of the leader-epoch-checkpoint files.
	Repaired bool
}

// Inputs holds the data of a run that all stages share.
type Inputs struct {
	Case      *logdir.Case
	Clusters  []*Cluster
	HotCopies []HotCopy
	Options   *Options
	Lines     ServerLines
	// ZooKeeper lists the ZooKeeper servers whose files are among the inputs.
	ZooKeeper []*zkstate.Server
	// Slots limits how many large logs are read at once. A reader holds one element while it reads.
	Slots chan struct{}

	// Errors and Notes collect what a stage reports about the inputs as a whole.
	Errors []logdir.PathError
	Notes  []logdir.Note
}

// CopiedRunning reports whether a broker is among HotCopies.
func (inc *Inputs) CopiedRunning(b BrokerRef) bool {
	return slices.ContainsFunc(inc.HotCopies, func(h HotCopy) bool { return h.Broker == b })
}

// Selects reports whether Options.Match takes a partition.
func (inc *Inputs) Selects(topic string, partition int32) bool {
	return inc.Options.Match == nil || inc.Options.Match(topic, partition)
}

// AddError records that an input could not be read or used.
func (inc *Inputs) AddError(path string, err error) {
	inc.Errors = append(inc.Errors, logdir.PathError{Path: path, Err: err})
}
