package actions

import (
	"context"
	"path"
	"slices"
	"time"

	"kafsck/broker"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/logdir"
	"kafsck/repair/internal/assemble"
	"kafsck/repair/internal/epochfile"
	"kafsck/repair/internal/plan"
)

// BuildOptions steer Build.
type BuildOptions struct {
	Kafsck string         // the version that makes the plan
	Kafka  broker.Version // the release whose start is promised; zero: the newest
	// KafkaNamed: somebody named that release. Else what the directories and the metadata say of it
	// decides, and an error of kind *NeedRelease asks where that is not enough.
	KafkaNamed bool
	Now        time.Time
	// All also plans what the next start of a broker mends by itself, and what is only untidy:
	// findings that are notes.
	All bool
	// Only and Skip are as in Plan.Select; a name that is in no action is an error of kind *Unnamed.
	Only, Skip []string
	// Truncate are cuts that the user asks for. One that cannot be planned is an error of kind *Uncut.
	Truncate []Truncation
	// Rescan are logs that the broker is to read whole at its next start; offset and epoch mean nothing.
	Rescan []Truncation
	// Findings are those of inc.Findings where somebody asked for them already; nil: Build asks.
	Findings []finding.Finding
	// Typed is how the user would type a shown path; nil: the absolute path.
	Typed func(shown string) string
	// Seen is told of every partition as it is judged; nil: nobody.
	Seen func(p *incident.Partition)
	// Hash is told before the inputs are hashed how many bytes that are, Progress of bytes done.
	Hash     func(total int64)
	Progress func(bytes int64)
}

// Build judges all partitions of an incident, which was opened to read the files of log directories
// too, and plans what can be mended. Only what the findings call for is planned; what nothing here
// mends stands in Left.
//
// Errors: a *Running; a failed read; ErrChanging or manifest.ErrChanging where a file was written to
// meanwhile. A partition that could not be read has no action, and its errors are in Partition.Errors.
func Build(ctx context.Context, inc *incident.Incident, opt BuildOptions) (*plan.Plan, error) {
	if opt.Kafka == (broker.Version{}) {
		opt.Kafka = broker.Latest
	}
	b := &builder{Planner: assemble.NewPlanner(ctx, assemble.NewPlan(opt.Kafsck, opt.Kafka, opt.Now), inc.Case, opt.Typed), inc: inc, opt: opt,
		cuts: map[int]bool{}, scans: map[int]bool{}, findingsByDir: map[*logdir.Partition][]*locatedFinding{}, findingsByName: map[string][]*locatedFinding{},
		dirs: map[*assemble.Target][]*dirFacts{}, lines: map[lineKey]bool{}, sizes: map[*logdir.Partition][]segmentSize{}}
	if err := b.chooseRelease(); err != nil {
		return nil, err
	}
	if opt.Findings == nil {
		opt.Findings = inc.Findings()
	}
	b.addFindings(opt.Findings)
	for p := range inc.Partitions(ctx) {
		if opt.Seen != nil {
			opt.Seen(p)
		}
		b.addFindings(p.Findings)
		if b.planPartition(p); b.Err() != nil {
			break
		}
	}
	if err := b.Err(); err != nil {
		return nil, err
	}
	if err := b.checkRequestsPlanned(); err != nil {
		return nil, err
	}
	b.addFindings(inc.LaterFindings())
	b.planLogDirs()
	b.restoreMetadata()
	if err := b.protectOtherLogs(); err != nil {
		return nil, err
	}
	b.estimateStartReads()
	b.listUnrepaired()
	if err := b.checkStrayRisk(); err != nil {
		return nil, err
	}
	if err := b.Plan.Select(opt.Only, opt.Skip); err != nil {
		return nil, err
	}
	if err := b.Finish(opt.Hash, opt.Progress); err != nil {
		return nil, err
	}
	return b.Plan, b.Plan.Validate()
}

// builder holds the state of one Build call.
type builder struct {
	*assemble.Planner
	inc *incident.Incident
	opt BuildOptions

	findings       []*locatedFinding
	findingsByDir  map[*logdir.Partition][]*locatedFinding // by partition directory
	findingsByName map[string][]*locatedFinding            // by partition name
	cuts, scans    map[int]bool                            // indexes of BuildOptions.Truncate and Rescan that were planned
	dirs           map[*assemble.Target][]*dirFacts
	lines          map[lineKey]bool                    // checkpoint lines that an action edits
	sizes          map[*logdir.Partition][]segmentSize // segments of the changed logs in the result
}

// dirFacts is what lines of checkpoints are held against.
type dirFacts struct {
	dir              *logdir.Partition
	first            int64 // base offset of the first segment
	start, end, last int64 // log start, log end, base offset of the last segment
	repairedEnd      int64 // the log end behind the repair
	epoch            int32 // newest epoch of its batches, -1 none
	// losses, of the lesser one of two live directories of a broker, is all that it has, by who has
	// it as well; compared says that it is known.
	losses   []plan.PlanLoss
	compared bool
}

// locatedFinding is a finding and where it lies.
type locatedFinding struct {
	finding.Finding
	target   *assemble.Target
	dir      *logdir.Partition // nil: of the log directory
	answered bool
	refusal  string // why a planner declined to repair it; "" for the usual reason
}

// addFindings files findings under the directory that they are about.
func (b *builder) addFindings(list []finding.Finding) {
	for _, f := range list {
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
		b.findings = append(b.findings, x)
		b.findingsByDir[x.dir] = append(b.findingsByDir[x.dir], x)
		b.findingsByName[f.At.Partition] = append(b.findingsByName[f.At.Partition], x)
	}
}

// findingsIn are the findings of a partition directory with one of the codes, those that call for something:
// notes only where all is asked for.
func (b *builder) findingsIn(p *logdir.Partition, codes ...finding.Code) []*locatedFinding {
	return b.filterFindings(b.findingsByDir[p], nil, codes)
}

// findingsOfRoot are the findings of a log directory itself.
func (b *builder) findingsOfRoot(t *assemble.Target, codes ...finding.Code) []*locatedFinding {
	return b.filterFindings(b.findings, func(x *locatedFinding) bool { return x.target == t }, codes)
}

// filterFindings filters findings by code and, unless match is nil, by match.
func (b *builder) filterFindings(list []*locatedFinding, match func(*locatedFinding) bool, codes []finding.Code) []*locatedFinding {
	var out []*locatedFinding
	for _, x := range list {
		if slices.Contains(codes, x.Code) && (b.opt.All || x.Severity > finding.Note) && (match == nil || match(x)) {
			out = append(out, x)
		}
	}
	return out
}

// addAction numbers an action and files it. The findings that it answers are told by it.
func (b *builder) addAction(t *assemble.Target, p *logdir.Partition, a plan.Action, answers []*locatedFinding) {
	a.Root = t.Index
	if p != nil {
		a.Partition, a.Dir = p.Name(), assemble.DirName(p)
	}
	answer(&a, answers...)
	assemble.AddAction(b.Plan, a)
}

// answer records that an action repairs these findings.
func answer(a *plan.Action, list ...*locatedFinding) {
	for _, x := range list {
		x.answered = true
		if !slices.Contains(a.Findings, string(x.Code)) {
			a.Findings = append(a.Findings, string(x.Code))
		}
	}
}

// planPartition plans for all directories of a partition.
func (b *builder) planPartition(p *incident.Partition) {
	first := len(b.Plan.Actions)
	for _, c := range p.Copies {
		if c.Err != nil || c.Log == nil || !epochfile.Regenerates(c) {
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
}
