package page

import (
	"cmp"

	"kafsck/incident/model"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
	"kafsck/verdict/runbook"
)

// Paths tells the printers how to name inputs and follow-up commands, and how much to show.
type Paths struct {
	// Typed converts a path as kafsck shows it to the path that the user would type.
	Typed func(shown string) string `json:"-"`
	// Again returns the command line that runs a verb on the same inputs. The extra words go before the PATHs.
	Again func(verb string, extra ...string) string `json:"-"`
	// TakeSteps gets the steps in place of the text, unless it is nil.
	TakeSteps func(steps.List) `json:"-"`
	// Ambiguous names partitions that exist under several topic ids or clusters.
	Ambiguous map[string]bool
	// ServerLogs is set if --server-log was given.
	ServerLogs bool
	// Acks is zero unless the run answers for the records of --acks.
	Acks AckFiles `cbor:",omitzero"`
	// Stopped is set if --stopped was given.
	Stopped bool
	// Down and Freed are the values of --down and --freed.
	Down, Freed []int32
	// ReleaseNamed is set if --kafka was given.
	ReleaseNamed bool
	// CommandConfig is the value of --command-config.
	CommandConfig string
	// Online is zero without --bootstrap-server.
	Online runbook.Online `json:"-"`
	// Mixed says which brokers belong to which cluster. It is "" if there is only one cluster.
	Mixed string
	// Newer has a sentence for each sign of a Kafka release that is newer than kafsck.
	Newer []string
	// Full shows everything. Proof shows each partition in detail, because the user chose them by
	// name. Without either, long text is replaced by a summary.
	Full, Proof bool
	// ByPartition gives each partition a row in a summary, because the user chose their topics.
	ByPartition bool
	// OutDir is where suggested commands write: outside the inputs. "" is the working directory.
	OutDir string
	// Unused returns a path in OutDir for a new file, with a number added if the name is taken.
	Unused func(name string) string `json:"-"`
	// Unfiltered is the command for the verdict on all partitions, if this run judges only some of them.
	Unfiltered string
	// Saved is the value of --saved.
	Saved string
	// Applied are the plans that --applied names.
	Applied []runbook.Planned `json:"-"`
	// Progress is how far the operator has come. Stopped, Down, Freed and Applied replace its fields of those names.
	Progress runbook.Progress `json:"-"`
	// Inputs are the PATHs for a follow-up command. Before are those of each evidence that the closing check has read.
	Inputs []string
	Before [][]string
	// Moments is empty unless the inputs have some broker from two moments.
	Moments Moments `cbor:",omitempty"`
	// NewFolder is the name for the incident's folder, or "" if there cannot be one. FolderExists is set if it is open already.
	NewFolder    string
	FolderExists bool
	// Accepts reports whether --accept-loss names a topic.
	Accepts func(topic string) bool `json:"-"`
	// Bundles are the brokers that were given as bundles, and Unsure those that may or may not have been running.
	Bundles []verdict.BundledBroker
	Unsure  []model.BrokerRef
	// LacksPartitions is set if some partition that had records is on none of the disks among the inputs.
	LacksPartitions bool
	// WithoutDirectory names those partitions, and UnreadPaths the inputs that could not be read.
	WithoutDirectory, UnreadPaths []string
	// IsDenied is set if the permissions of one of those inputs were the cause.
	IsDenied bool
	// NowMs is the present time, or 0.
	NowMs int64 `json:"-"`
	// TryPlan, unless nil, plans the repair of some partitions without writing it. It returns nil if it cannot.
	TryPlan func(partitions []string) *plan.Plan `json:"-"`
	// HasEmptyFolder is set if one of those inputs looks like an empty log directory.
	HasEmptyFolder bool
	// LostFound looks into the lost+found folders of the inputs.
	LostFound runbook.LostFound `json:"-"`
	// Nodes says who was running.
	Nodes nodes.Table
	// Locked takes the place of Nodes in the shards of earlier releases.
	Locked []int32
	// Unfinished are the interrupted repairs among the inputs.
	Unfinished []runbook.Unfinished `json:"-"`
}

// AckFiles names the acks files that were used, and counts their records.
type AckFiles struct {
	Name    string
	Records int
}

// PartitionLabel names a partition. It adds the topic id or cluster if several partitions have that name.
func PartitionLabel(p *Paths, x *model.Partition) string {
	name := visible.Escape(x.Name)
	if p.Ambiguous[x.Name] {
		if p.Mixed != "" && x.Cluster.ID != "" {
			return name + " (cluster " + visible.Escape(x.Cluster.ID) + ")"
		}
		name += " (" + cmp.Or(words.Prefixed("topic id ", x.TopicID), words.Prefixed("cluster ", visible.Escape(x.Cluster.ID)), "topic id unknown") + ")"
	}
	return name
}

// RepairedFile is the plan for one leader-epoch-checkpoint, and where the new file was written.
type RepairedFile struct {
	Plan    *epochfile.EpochPlan
	Label   string // the partition's name, unambiguous
	Written string // path below Out, "" when nothing was written
	Typed   string // path of the old file as the user would type it
}

// RepairedFile makes the entry of one plan for x.
func (p *Paths) RepairedFile(x *model.Partition, plan *epochfile.EpochPlan) RepairedFile {
	return RepairedFile{Plan: plan, Label: PartitionLabel(p, x), Typed: p.Typed(plan.Old.Path)}
}

// Moments says where the copies from before and after are.
type Moments struct {
	// Earlier are the copies from before, unless the first PATH has just those.
	Earlier []string `cbor:",omitempty"`
	// OnlyLater is the PATH with the copy from after, if the inputs are one broker.
	OnlyLater string `cbor:",omitempty"`
}
