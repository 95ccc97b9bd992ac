package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"kafsck/broker"
	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/verdict"
	"kafsck/verdict/planverdict"
	"kafsck/verdict/runbook"
	"kafsck/verdict/starts"
)

type repairPlanOptions struct {
	only, skip   []string
	confirmGiven bool
	// confirm is that of kafsck repair PATH.
	confirm   []string
	truncate  []string
	cutEpoch  []string
	rescan    []string
	out       string
	all       bool
	level     levelFlag
	reinstate reinstateOptions
	voters    []plan.Controller
	// epochsFirst is repair.BuildOptions.EpochsFirst.
	epochsFirst bool
	// movesAside is set if the logs that have to be fetched again get an action, as far as the running cluster allows.
	movesAside bool
	// leaders is repair.BuildOptions.Leaders.
	leaders *repair.Leaders
	// inPlace is set if a node will start on these very files, so that no fault can be blamed on copying them.
	inPlace bool
	// leavesNodeAsItIs is set once it is clear that there is nothing to repair, so that the node need not be down.
	leavesNodeAsItIs bool
}

func newRepairPlanCommand(a *console.App) *cobra.Command {
	o := &repairPlanOptions{level: levelFlag(page.LevelBatches)}
	cmd := &cobra.Command{
		Use:   "plan PATH... [--out PLAN.json]",
		Short: "Plan a repair and show what it would drop, without changing anything",
		Long: `Plan an action for each finding of kafsck check, and show what it writes, the
evidence for it, which offsets it drops, which other copy holds them, and how to
undo it. Only the plan itself is written. Give the bundles or copies of all brokers.

A damaged batch is replaced from a replica that has the same
batches before and after it.

An action that drops records, or whose correctness cannot be proved, must be
confirmed: with --only here, with --confirm at repair apply, or with
"confirmed": true in the plan. What a broker fixes by itself at its next start is
planned only with --all, except for partly written batches and zeros at the end of a log.

--level records also reads every record. A batch with a valid CRC but unreadable
records is replaced from another replica, or removed if you confirm that.

--truncate and --truncate-epoch truncate one broker's log between two batches, even
without a finding. The plan shows what is dropped and which other replicas have it.
These actions must be confirmed too.
--rescan lowers the recovery point and removes the clean shutdown marker.

--adopt puts the -delete or -stray directories of a topic back into service, with
their offsets, once the topic exists again and the brokers are stopped. Before that,
it prints those steps. --rebuild-metadata writes new controllers' directories from
the partitions on disk, if no usable metadata or ZooKeeper data is left. Both need
the log directories or bundles of all brokers, and plan no other repair.

If a KRaft quorum has lost its majority, the plan gives its voters the newest copy
of the metadata from any node, and does nothing else. --controller also changes the
voters of a dynamic quorum, or their addresses. Every node must be stopped, and be
among the inputs or named with --dead.

--out saves the plan for review and editing. It records the size of every file in
the directories to be repaired, and a hash of those that it uses. repair apply
refuses if one has changed.

A PATH is a log directory, a partition directory, a bundle, or a folder of several
(one per broker). Unpack archives first. Inputs are opened read-only.` + exitHelp(
			"0  nothing to do, and nothing is wrong",
			"1  the plan has actions, or there are findings that kafsck cannot repair",
			"2  something could not be read (3: both)",
			"4  refused: a broker is running on a directory, a file changed while it was read, PLAN.json exists or is inside a PATH, an adoption, a rebuild or a new quorum is not safe yet"),
		Example: `  kafsck repair plan copies/ --out plan.json
  kafsck repair plan copies/broker-1 copies/broker-2 --only take-from-sibling
  kafsck repair plan copies/ --skip a3 --out plan.json
  kafsck repair plan --level records --topic orders copies/
  kafsck repair plan --adopt orders --with first-copies/ --out plan.json copies/
  kafsck repair plan --dead 1,2 --controller 3@kafka-3:9093 --out plan.json copies/
  kafsck repair plan --rebuild-metadata --controller 1,2,3 --out plan.json copies/`,
		Args: needPaths,
		RunE: func(cmd *cobra.Command, args []string) error {
			o.confirmGiven = cmd.Flags().Changed("confirm")
			o.reinstate.noteGiven(cmd.Flags())
			return runVerb(a, cmd, args, o, runRepairPlan)
		},
	}
	f := cmd.Flags()
	addInputFlags(f)
	addManifestFlag(f)
	addJudgeFlags(f)
	addKafkaFlag(f, fmt.Sprintf("the `RELEASE` of Kafka that will run on the result, such as 3.9 (default: inferred from the inputs, else %s)", broker.Latest))
	f.StringSliceVar(&o.only, "only", nil, "plan only these actions, by `KIND` or id; this also confirms them")
	f.StringSliceVar(&o.skip, "skip", nil, "leave these actions out, by `KIND`, id or [BROKER:]TOPIC-PARTITION")
	f.StringArrayVar(&o.truncate, "truncate", nil, "truncate a log at an offset: `[BROKER:]TOPIC-PARTITION@OFFSET` (repeatable)")
	f.StringArrayVar(&o.cutEpoch, "truncate-epoch", nil, "truncate a log where a leader epoch ends: `[BROKER:]TOPIC-PARTITION@EPOCH` (repeatable)")
	f.StringArrayVar(&o.rescan, "rescan", nil, "make the next start scan an entire log: `[BROKER:]TOPIC-PARTITION` (repeatable)")
	f.StringSlice("confirm", nil, "belongs to repair apply")
	_ = f.MarkHidden("confirm") // it exists only to explain that the flag belongs to repair apply
	f.Var(&o.level, "level", "how deeply to check: batches or records")
	f.StringVar(&o.out, "out", "", "write the plan to the new `FILE`")
	f.BoolVar(&o.all, "all", false, "also plan what a broker would fix at its next start, and remove harmless leftovers")
	o.reinstate.addFlags(f)
	addRemoteSegmentsFlag(f)
	addFullFlag(f)
	addMaxTimeoutFlag(f)
	return cmd
}

func runRepairPlan(ctx context.Context, a *console.App, r *request.Request, o *repairPlanOptions) error {
	if o.confirmGiven {
		return exit.Usagef("--confirm is an option of kafsck repair apply. To confirm an action that drops records, use --confirm ID there, use --only ID here, or set \"confirmed\": true in the plan").
			Hint("kafsck repair apply PLAN --patches DIR --confirm ID")
	}
	if o.reinstate.used {
		return runReinstatePlan(ctx, a, r, o)
	}
	if page.Level(o.level) == page.LevelFiles {
		return exit.Usagef("--level files is not enough for a plan; use batches or records")
	}
	cuts, err := o.truncations()
	if err != nil {
		return err
	}
	scans, err := o.rescans()
	if err != nil {
		return err
	}
	if o.voters, err = o.reinstate.voters(); err != nil {
		return err
	}
	if o.out != "" {
		a.Aftermath = console.NothingWritten
	}
	file, err := repairrun.NewPlanFile(o.out, r.Paths)
	if err != nil {
		return err
	}
	defer file.Close()
	s, err := o.open(ctx, a, r)
	if err != nil {
		return err
	}
	defer s.close()
	if len(s.paths.Unfinished) > 0 {
		return s.planning().printSteps(ctx, "NO PLAN  a directory is half changed", runbook.AfterInterruption(runbook.Commands{Again: s.paths.Again, Unfinished: s.paths.Unfinished}))
	}
	work := s.planning()
	t, err := o.build(ctx, work, cuts, scans)
	plan := t.Plan
	if need, ok := errors.AsType[*assemble.NeedDetail](err); ok && !a.Quiet {
		return work.askFor(ctx, need, o.out, o.asked())
	}
	if err := work.end(ctx, err); err != nil {
		if running, ok := errors.AsType[*assemble.Running](err); ok {
			return &exit.Failure{Bits: exit.Refused, Err: running, Steps: runbook.BeforePlanOn(running, work.again(o.out, o.asked()), s.paths.Progress)}
		}
		return err
	}
	plan.Paths, plan.Manifest, plan.Saved = r.Paths, s.scope.Manifest, s.paths.Saved
	s.notePlan(plan, o.out)
	if err := repairrun.DropInvalidActions(plan); err != nil {
		return err
	}
	state := s.stateWith(t)
	runbook.CompleteContinuation(state)
	if len(plan.Actions) > 0 && plan.Inseparable() == nil && runbook.Steps(state).Has(steps.Repair) {
		plan.Steps = runbook.CheckAfter(plan)
	}
	if err := file.Write(plan); err != nil {
		return err
	}
	if planverdict.PlanNeedsAttention(plan) {
		a.Fail(exit.Findings)
	}
	if o.out != "" {
		ctx = a.Committed(ctx)
		s.run.Record(a, o.out)
	}
	return work.printPlan(ctx, t)
}

// open opens the inputs with the checks that a plan needs.
func (o *repairPlanOptions) open(ctx context.Context, a *console.App, r *request.Request) (*session, error) {
	opt, err := r.Options(ctx, a)
	if err != nil {
		return nil, err
	}
	c, err := input.DiscoverWithMetadata(a, r.Paths, &r.Input)
	if err != nil {
		return nil, err
	}
	opt.RemoteSegments, err = r.Remote.Read(a, c)
	if err != nil {
		c.Close()
		return nil, err
	}
	oneNode := len(c.Brokers) == 1 && c.Brokers[0].IDKnown
	isStated := opt.Stopped || len(opt.Down)+len(opt.Running) > 0
	mayAssume := o.inPlace && !o.leavesNodeAsItIs && !isStated
	if mayAssume && oneNode && !slices.ContainsFunc(c.LogDirs(), (*logdir.LogDir).InUse) {
		opt.Down = []int32{c.Brokers[0].ID}
		opt.IsDownAssumed = true
	}
	allowForReplicas(c, planBytesPerReplica)
	opt.Files, opt.Tell, opt.Compare, opt.Transactions = true, true, true, true
	opt.GivenDisksOnly = o.inPlace
	if o.inPlace {
		opt.Release = r.Kafka
	}
	opt.Records = page.Level(o.level) == page.LevelRecords
	opt.NowMs = time.Now().UnixMilli()
	return openCase(ctx, a, r, c, &r.Input, opt)
}

// build judges the inputs and plans their repair. Pass the error to work.end.
func (o *repairPlanOptions) build(ctx context.Context, work *planning, cuts, scans []repair.Truncation) (*repairs.RepairPlan, error) {
	s := work.s
	a := s.app
	notes := len(slices.DeleteFunc(slices.Clone(s.findings), func(f finding.Finding) bool { return f.Severity > finding.Note }))
	t := &repairs.RepairPlan{Case: s.c, Paths: s.paths, Scope: &s.scope, Out: o.out, All: o.all, Level: page.Level(o.level), Skipped: len(o.skip) > 0, Asked: o.asked()}
	s.scope.HotCopies = s.inc.HotCopies
	namesActions := o.all || len(o.only) > 0
	var refetches func(*plan.Plan) []repair.Refetched
	if o.movesAside {
		o.leaders.LeftToStart = t.LeaveToStart
		refetches = func(draft *plan.Plan) []repair.Refetched {
			t.Plan = draft
			return (&runbook.InPlace{State: s.stateWith(t)}).Refetches()
		}
	}
	plan, err := repair.Build(ctx, s.inc, repair.BuildOptions{
		Refetch: refetches,
		Leaders: o.leaders,
		Kafsck:  version(), Kafka: s.req.KafkaOrLatest(), KafkaNamed: s.req.NamesKafka(), Now: time.Now(), All: o.all, Only: o.only, Skip: o.skip, Confirm: o.confirm, Truncate: cuts, Rescan: scans, Findings: s.findings,
		Typed: s.paths.Typed, MissingFiles: o.inPlace, EpochsFirst: o.epochsFirst, Controllers: o.voters, SpareRunning: len(lists.Without(o.only, decidesOnDeletion))+len(cuts)+len(scans) == 0,
		LeavesToStart: func(p *model.Partition, f *finding.Finding) bool {
			isLeft := o.inPlace && !namesActions && starts.IsLeftToStart(p, f)
			isReplaced := p.Asked != nil && p.Asked.Outcome == model.AskedOtherTopic
			if isLeft && !isReplaced {
				t.LeaveToStart(f)
			}
			return isLeft
		},
		Seen: func(p *model.Partition) {
			work.seen(p)
			t.Add(p)
			a.Fail(verdict.HotCopyStatus(p))
			if bits := verdict.DecodeStatus(p); bits != 0 {
				a.Fail(bits)
				t.Undecoded = true
			}
			for _, f := range p.Findings {
				if f.Severity == finding.Note {
					notes++
				}
			}
		},
		Hash:     work.hash,
		Progress: work.hashed,
	})
	t.Plan = plan
	t.Notes = notes
	t.LacksWatermarks = slices.ContainsFunc(work.s.findings, func(f finding.Finding) bool {
		return f.Code == finding.WatermarkFileMalformed && f.Severity == finding.Note
	})
	t.LacksWatermarks = t.LacksWatermarks || slices.ContainsFunc(work.s.c.LogDirs(), func(d *logdir.LogDir) bool {
		return d.HighWatermarks != nil && d.HighWatermarks.File != nil && d.HighWatermarks.File.Size == 0
	})
	return t, err
}

// asked returns the flags that choose what is planned.
func (o *repairPlanOptions) asked() []string {
	out := o.reinstate.asked()
	for _, f := range []struct {
		name   string
		values []string
	}{{"--only", o.only}, {"--skip", o.skip}, {"--truncate", o.truncate}, {"--truncate-epoch", o.cutEpoch}, {"--rescan", o.rescan}} {
		for _, v := range f.values {
			out = append(out, f.name, v)
		}
	}
	return out
}

// truncations are the cuts of --truncate and --truncate-epoch.
func (o *repairPlanOptions) truncations() ([]repair.Truncation, error) {
	var out []repair.Truncation
	for i, typed := range slices.Concat(o.truncate, o.cutEpoch) {
		flag, bits, unit := "--truncate", 64, "OFFSET"
		if i >= len(o.truncate) {
			flag, bits, unit = "--truncate-epoch", 32, "EPOCH"
		}
		t := repair.Truncation{Typed: flag + " " + typed}
		at := strings.LastIndexByte(typed, '@')
		number, err := strconv.ParseInt(typed[at+1:], 10, bits)
		if at < 0 || err != nil || number < 0 || !parseReplica(&t, typed[:at]) {
			return nil, exit.Usagef("%s: want [BROKER:]TOPIC-PARTITION@%s, such as 1:orders-0@%d", t.Typed, unit, map[bool]int{true: 7, false: 1200}[bits == 32])
		}
		if t.Offset = number; bits == 32 {
			t.Offset, t.Epoch = 0, new(int32(number))
		}
		out = append(out, t)
	}
	return out, nil
}

// rescans are the logs of --rescan.
func (o *repairPlanOptions) rescans() ([]repair.Truncation, error) {
	var out []repair.Truncation
	for _, typed := range o.rescan {
		t := repair.Truncation{Typed: "--rescan " + typed}
		if !parseReplica(&t, typed) {
			return nil, exit.Usagef("%s: want [BROKER:]TOPIC-PARTITION, such as 1:orders-0", t.Typed)
		}
		out = append(out, t)
	}
	return out, nil
}

// parseReplica parses [BROKER:]TOPIC-PARTITION, and reports whether the text has that form.
func parseReplica(t *repair.Truncation, name string) bool {
	if broker, rest, ok := strings.Cut(name, ":"); ok {
		id, err := strconv.ParseInt(broker, 10, 32)
		if err != nil || id < 0 {
			return false
		}
		name, t.Broker = rest, new(int32(id))
	}
	dir, err := logdir.ParseDirName(name)
	t.Topic, t.Partition = dir.Topic, dir.Partition
	return err == nil && dir.State == logdir.Live
}

// decidesOnDeletion reports whether a value of --only can be the answer to a step on a deletion of records, which names no broker.
func decidesOnDeletion(name string) bool {
	return slices.Contains([]plan.Kind{plan.KeepDeletion, plan.RewriteEpochs, plan.FixLine}, plan.Kind(name))
}
