package repair

import (
	"cmp"
	"context"
	"path"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
)

// BuildOptions configures Build.
type BuildOptions struct {
	Kafsck string         // the version that makes the plan
	Kafka  broker.Version // the release for which the start is promised; zero means the newest
	// KafkaNamed says that the user chose Kafka. Otherwise the release is inferred from the inputs, and Build
	// returns a *NeedRelease if it matters and cannot be determined.
	KafkaNamed bool
	Now        time.Time
	// All also plans repairs for notes, which are problems that the next broker start would fix or that are merely
	// untidy.
	All bool
	// MissingFiles also regenerates a missing epoch file or index that the next start would write.
	MissingFiles bool
	// EpochsFirst leaves the segments of a log alone while its leader-epoch-checkpoint needs a repair.
	EpochsFirst bool
	// LeavesToStart, unless nil, reports whether a finding gets no action, because the broker's start heals it.
	LeavesToStart func(p *model.Partition, f *finding.Finding) bool
	// Only and Skip are as in Plan.Select. A name that matches no action is an *Unnamed error.
	Only, Skip []string
	// Confirm has the names that the user is going to confirm. Some actions are planned only if Confirm or Only has their kind.
	Confirm []string
	// Partitions, unless nil, selects the partitions to judge, by their index in Incident.Refs.
	Partitions func(index int) bool
	// SpareRunning leaves out the actions on running brokers if a stopped one has any, so that brokers are repaired one
	// at a time.
	SpareRunning bool
	// Truncate lists the cuts that the user requests. One that cannot be planned is an *Uncut error.
	Truncate []Truncation
	// Rescan lists logs for the broker to read in full at its next start. Offset and Epoch are ignored.
	Rescan []Truncation
	// Controllers are the voters that the quorum is to have, if the user has named them. An empty Listener or Host stands
	// for the stored one.
	Controllers []plan.Controller
	// Findings is the result of inc.Findings, if the caller already has it.
	Findings []finding.Finding
	// SomeFindings is set if the caller leaves findings out, here or in Seen. Their absence then proves nothing.
	SomeFindings bool
	// Typed converts a displayed path to the form that the user would type. If it is nil, the absolute path is used.
	Typed func(shown string) string
	// Seen, unless nil, is called for each partition once it is judged.
	Seen func(p *model.Partition)
	// Refetch, unless nil, chooses the logs that are moved aside instead of repaired. It gets the plan without those moves.
	Refetch func(draft *plan.Plan) []Refetched
	// Leaders, unless nil, has the batches for the logs that would otherwise be fetched again.
	Leaders *Leaders
	// Hash is called with the total size of the inputs before hashing, Progress with the bytes hashed.
	Hash     func(total int64)
	Progress func(bytes int64)
	// OnlyShown has no effect.
	OnlyShown bool
}

// Build judges all partitions of an incident that was opened with Options.Files, and plans the repairs that the
// findings call for. Findings without a repair are listed in Plan.Left. If a KRaft quorum has to be restored, the plan
// does only that, and no partition is read.
//
// The error is a *Running, a failed read, or ErrChanging or manifest.ErrChanging if a file was modified
// meanwhile. An unreadable partition gets no action; see Partition.Errors.
func Build(ctx context.Context, inc *incident.Incident, opt BuildOptions) (*plan.Plan, error) {
	if opt.Kafka == (broker.Version{}) {
		opt.Kafka = broker.Latest
	}
	if !opt.SomeFindings {
		inc = assemble.WithStages(inc, func(o *incident.Options) []*bool { return []*bool{&o.Files, &o.Tell, &o.Compare, &o.Transactions} })
	}
	b := &builder{Planner: assemble.NewPlanner(ctx, assemble.NewPlan(opt.Kafsck, opt.Kafka, opt.Now), inc.Case, opt.Typed), inc: inc, BuildOptions: opt,
		cuts: map[int]bool{}, scans: map[int]bool{}, findingsByDir: map[*logdir.Partition][]*locatedFinding{}, findingsByName: map[string][]*locatedFinding{},
		dirs: map[*assemble.Target][]*dirFacts{}, lines: map[lineKey]bool{}, sizes: map[*logdir.Partition][]segmentSize{},
		appended: map[*assemble.Target]time.Time{}}
	bundled, _ := b.bundledBrokers()
	b.resolver.FromBundles = len(bundled) > 0
	if err := b.chooseRelease(); err != nil {
		return nil, err
	}
	if opt.Findings == nil {
		opt.Findings = inc.Findings()
	}
	if len(b.Controllers) == 0 {
		b.Controllers = b.defaultVoters()
	}
	if b.plansQuorum() {
		return b.planQuorum(opt.Findings)
	}
	b.addFindings(opt.Findings)
	for p := range inc.SomePartitions(ctx, func(i int) bool { return opt.Partitions == nil || opt.Partitions(i) }) {
		if opt.Seen != nil {
			opt.Seen(p)
		}
		p = new(*p)                           // noteCrash may drop results that the caller has seen
		p.Findings = slices.Clone(p.Findings) // they stay in memory, so drop the spare capacity
		first := len(b.findings)
		b.addFindings(p.Findings)
		for _, x := range b.findings[first:] {
			x.isLeftToStart = opt.LeavesToStart != nil && opt.LeavesToStart(p, x.Finding)
			x.answered = x.answered || x.isLeftToStart
		}
		if !b.noteCrash(p) {
			b.planPartition(p)
		}
		if b.Err() != nil {
			break
		}
	}
	if err := cmp.Or(b.Err(), b.finishCrash()); err != nil {
		return nil, cmp.Or(b.Failure(), err)
	}
	if err := b.checkRequestsPlanned(); err != nil {
		return nil, err
	}
	b.addFindings(inc.LaterFindings())
	b.planLogDirs()
	b.restoreMetadata()
	b.repairMetadataFiles()
	if err := b.protectOtherLogs(); err != nil {
		return nil, err
	}
	b.Plan.StatesEffects = true
	b.estimateStartReads()
	b.listUnrepaired()
	if err := b.checkStrayRisk(); err != nil {
		return nil, err
	}
	b.ConfirmUnreadable()
	return b.complete()
}

// complete selects the actions that the user has asked for, and lists their inputs.
func (b *builder) complete() (*plan.Plan, error) {
	opt := b.BuildOptions
	for _, t := range b.Roots { // a name in Skip may have a broker's id
		b.Plan.Roots = append(b.Plan.Roots, t.Spec)
	}
	if err := b.planRefetches(); err != nil {
		return nil, err
	}
	if err := b.Plan.Select(opt.Only, slices.Concat(opt.Skip, b.spared())); err != nil {
		return nil, err
	}
	b.Plan.Roots = []plan.Root{} // Finish lists those that are used
	planner := b.Planner         // the rest of b can be freed now
	if err := planner.Finish(opt.Hash, opt.Progress); err != nil {
		return nil, err
	}
	return planner.Plan, planner.Plan.Validate()
}

// spared returns the ids of the actions that SpareRunning leaves out.
func (b *builder) spared() (ids []string) {
	if !b.SpareRunning || b.Plan.NeedsEveryBroker() {
		return nil
	}
	running := b.brokersThatPreventExtension()
	for _, a := range b.Plan.Actions {
		if root := b.Roots[a.Root]; root.Dir.InUse() || root.Spec.Broker != nil && running[*root.Spec.Broker] {
			ids = append(ids, a.ID)
		}
	}
	if len(ids) == len(b.Plan.Actions) {
		return nil
	}
	return ids
}

// builder holds the state of one Build call.
type builder struct {
	*assemble.Planner
	inc *incident.Incident
	BuildOptions

	findings       []*locatedFinding
	findingsByDir  map[*logdir.Partition][]*locatedFinding // by partition directory
	findingsByName map[string][]*locatedFinding            // by partition name
	cuts, scans    map[int]bool                            // indexes of BuildOptions.Truncate and Rescan that were planned
	dirs           map[*assemble.Target][]*dirFacts
	lines          map[lineKey]bool                    // checkpoint lines that an action edits
	sizes          map[*logdir.Partition][]segmentSize // segments of the changed logs in the result
	appended       map[*assemble.Target]time.Time      // caches lastAppend
	crashState
}

// dirFacts has the offsets of a log that its checkpoint lines are checked against.
type dirFacts struct {
	dir              *logdir.Partition
	first, end       int64 // base offset of the first segment, log end
	repairedEnd      int64 // the log end after the repair
	epoch            int32 // newest epoch of its batches, -1 none
	hasRemotePart    bool
	isTiered         bool // that is proved
	isIntact         bool // see dirPlanner.isIntact
	isEmptiedByStart bool // see extent.Extent
	// isShort is set if a credible high watermark is above the log end.
	isShort bool
	// These are for checkpoints that are written again. newStart is nil unless the old line is lost.
	newStart                    *assemble.NewLogStart
	recoveryPoint, cleanedBelow int64
	// For a broker's second live directory of a partition, compared is set, and losses says which other replicas have
	// each of its offsets.
	losses   []plan.PlanLoss
	compared bool
	// keepsDeletion is set if newStart rests on the word of the user.
	keepsDeletion bool
}

// locatedFinding is a finding with the directory that it concerns.
type locatedFinding struct {
	*finding.Finding
	target   *assemble.Target
	dir      *logdir.Partition // nil if it concerns the log directory
	answered bool
	// isLeftToStart is set if it gets no action, although it shows that its log is not intact.
	isLeftToStart bool
	refusal       string // why a planner declined to repair it; "" for the usual reason
}

// addFindings indexes findings by directory and partition.
func (b *builder) addFindings(list []finding.Finding) {
	for f := range lists.Pointers(list) {
		x := &locatedFinding{Finding: f}
		for at := f.At.File; x.target == nil; at = path.Dir(at) {
			x.target, x.dir = b.ByDir[at], b.ByPartition[at]
			if at == "." || at == "/" {
				break
			}
		}
		if x.target != nil && x.dir == nil && f.At.Partition != "" {
			x.dir = x.target.Live[f.At.Partition]
		}
		x.answered = x.target == nil && b.resolver.FromBundles && !b.HasBundles() // a broker that is given as a bundle makes its own plan
		b.findings = append(b.findings, x)
		lists.AppendAt(b.findingsByDir, x.dir, x)
		lists.AppendAt(b.findingsByName, f.At.Partition, x)
	}
}

// findingsIn returns the findings of a partition directory that have one of the codes. Notes count only with
// BuildOptions.All.
func (b *builder) findingsIn(p *logdir.Partition, codes ...finding.Code) []*locatedFinding {
	return lists.Filter(b.findingsByDir[p], func(x *locatedFinding) bool { return b.wants(x, codes...) })
}

// findingsOfRoot is findingsIn for a whole root.
func (b *builder) findingsOfRoot(t *assemble.Target, codes ...finding.Code) []*locatedFinding {
	return lists.Filter(b.findings, func(x *locatedFinding) bool { return x.target == t && b.wants(x, codes...) })
}

func (b *builder) wants(x *locatedFinding, codes ...finding.Code) bool {
	missing := slices.Contains([]finding.Code{finding.EpochFileMissing, finding.IndexMissing, finding.TimeIndexMissing, finding.TxnIndexMismatch}, x.Code)
	evenAsNote := b.All || b.MissingFiles && missing
	isWanted := !x.isLeftToStart && (evenAsNote || x.Severity > finding.Note)
	return isWanted && slices.Contains(codes, x.Code)
}

// addTo describes an action and appends it. The most severe of the findings that it repairs is its first evidence.
// p is nil for an action on the log directory itself. See assemble.Describe for the subject.
func (b *builder) addTo(t *assemble.Target, p *logdir.Partition, a plan.Action, repairs []*locatedFinding, subject string, evidence ...string) {
	a.Root = t.Index
	if p != nil {
		a.Partition, a.Dir = p.Name(), assemble.DirName(p)
	}
	answer(&a, repairs...)
	assemble.Describe(&a, subject, slices.Insert(evidence, 0, worstSummary(repairs))...)
	assemble.AddAction(b.Plan, a)
}

// hasAction reports whether an action concerns a partition directory.
func (b *builder) hasAction(t *assemble.Target, p *logdir.Partition) bool {
	return slices.ContainsFunc(b.Plan.Actions, func(a plan.Action) bool { return a.Root == t.Index && a.Dir == assemble.DirName(p) })
}

// dismiss keeps findings out of Plan.Left, although no action claims to repair them. Apply verifies only the findings
// that actions claim.
func dismiss(list []*locatedFinding) {
	for _, x := range list {
		x.answered = true
	}
}

// refuse records why findings are not repaired.
func refuse(list []*locatedFinding, why string) {
	for _, x := range list {
		x.refusal = why
	}
}

// answer records that an action repairs these findings.
func answer(a *plan.Action, list ...*locatedFinding) {
	for _, x := range list {
		x.answered = true
		a.Findings = lists.AppendNew(a.Findings, string(x.Code))
	}
}

// planPartition plans for all directories of a partition.
func (b *builder) planPartition(p *model.Partition) {
	defer b.refuseSkippedDamage(p)
	first := len(b.Plan.Actions)
	for _, c := range p.Copies {
		if !c.Readable() || !epochfile.Regenerates(c) || epochfile.FileDenied(c) || c.Log.Partition.EpochsFile.IsInPlaceOfCheckpoint() {
			continue
		}
		dir := c.Log.Partition
		t := b.ByDir[c.Dir]
		if t == nil || b.ByPartition[c.Dir] != dir {
			continue
		}
		w := &dirPlanner{builder: b, t: t, p: p, copy: c, log: c.Log, dir: dir, firstAction: first}
		w.planDirectory()
	}
	b.endCrashed(p)
}
