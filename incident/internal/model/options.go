package model

import (
	"context"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/check"
	"kafsck/commitment"
	"kafsck/epoch"
	"kafsck/internal/admin/clusterstate"
	"kafsck/internal/formats/knownfile"
	"kafsck/logdir"
	"kafsck/replica"
	"kafsck/serverlog"
)

// Options select the partitions, the evidence and the stages of a run.
type Options struct {
	// Leaders names the leader of a partition ("t-0") by broker id, against whatever metadata say.
	Leaders map[string]int32
	// MinISR is the static min.insync.replicas of the brokers, 0 unknown; MinISRSource
	// says where it comes from.
	MinISR       int
	MinISRSource string
	// ServerProperties are the static settings of a broker or controller; nil: unknown.
	ServerProperties map[string]string
	// PropertyFiles are the static settings of each node. If it is empty, ServerProperties stands for all nodes.
	PropertyFiles []clusterstate.Properties
	// MaxTransactionTimeout is the brokers' transaction.max.timeout.ms; 0: unknown.
	MaxTransactionTimeout time.Duration
	Acks                  *commitment.AckLog
	// Stopped says that all brokers were down when they were copied, which their files cannot always show.
	Stopped bool
	// Known lists losses and undetermined partitions that are not to be reported again; nil: none.
	Known *knownfile.List
	// KeepAtRisk leaves records that only a start would lose among the losses, even if Known lists them.
	KeepAtRisk bool
	// ServerLogs are server logs of brokers, as they were read.
	ServerLogs []*serverlog.File
	// Match selects partitions; nil takes all.
	Match func(topic string, partition int32) bool
	// All also reports legitimate compaction differences.
	All bool
	// Compare false only reads and describes the copies.
	Compare bool
	// Files also checks the files beside each .log (indexes, producer snapshots) and
	// those of the log directories; Records also decodes every record.
	Files, Records bool
	// NowMs is the current time for checks of timestamps; 0 skips them.
	NowMs int64
	// Transactions follows the transactions of every copy: see Incident.Transactions.
	Transactions bool
	// FilesOnly reads no .log but for the little that a start's own probe of the log
	// end reads: names, sizes and small files are judged, nothing is compared.
	FilesOnly bool
	// Quick reads only the ends of each log, a few batches around each leader epoch change, and the ranges
	// in which replicas differ. Each replica.Log lists the rest in Unread; damage there goes unseen.
	Quick bool
	// QuickProbeBytes is about how much a quick run reads on each side of an offset that it probes.
	// 0 selects the default. Logs that are not much larger are read in full.
	QuickProbeBytes int64
	// Tell also reports divergences and losses as findings.
	Tell     bool
	Progress replica.Progress
	// ExtraProgress is told of the reading that Progress does not count: metadata, internal topics, and
	// what is read again. Both numbers are changes since the last call; expected may be negative.
	ExtraProgress func(read, expected int64)
	// DivergencesOnly says that losses will not be looked at. They may then be incomplete, and
	// internal topics are read only if Partition.Undetermined depends on them.
	DivergencesOnly bool
	// Background leaves a core free where there is another one, for who waits at a keyboard.
	Background bool
	// Leadership asks for a prediction of each replica as leader; nil: none.
	Leadership *LeaderOptions
	// RemoteSegments lists the remote segments of a partition ("t-0"), whatever
	// __remote_log_metadata says.
	RemoteSegments map[string][]check.RemoteSegment
	// Salvaged are, by the host path of a partition directory that kafsck salvage made, the offsets
	// that its gap list names.
	Salvaged map[string][]SalvageGap
	// Starts asks what the next start of each broker removes: see Incident.Start; nil: nothing.
	Starts *Starts
}

// SalvageGap is offsets [From, To) that a salvage found in no copy.
type SalvageGap struct {
	From, To int64
	// Unproven: some copy had batches there, of which nothing proved that they belong.
	Unproven bool
}

// LeaderOptions ask what would happen with each replica as leader.
type LeaderOptions struct {
	Version broker.Version
	// VersionGiven: the user named the release; otherwise Cluster.ReleaseFor decides.
	VersionGiven bool
	// Regenerate returns the leader epochs that a repair would write for a copy. An
	// error is a failed read.
	Regenerate func(ctx context.Context, p *Partition, c *Copy) (epoch.Cache, error)
	// Repaired predicts with the regenerated epochs in place of the files as they are.
	Repaired bool
}

// Inputs is what every stage may know about a run.
type Inputs struct {
	Case      *logdir.Case
	Clusters  []*Cluster
	HotCopies []HotCopy
	Options   *Options
	Lines     ServerLines
	Slots     chan struct{} // one is taken while a log is read

	// Errors and Notes collect what a stage reports about the inputs as a whole.
	Errors []logdir.PathError
	Notes  []logdir.Note
}

// CopiedRunning reports whether a broker is among HotCopies.
func (inc *Inputs) CopiedRunning(b BrokerRef) bool {
	return slices.ContainsFunc(inc.HotCopies, func(h HotCopy) bool { return h.Broker == b })
}
