package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/pflag"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/internal/exit"
	"kafsck/repair/adopt"
	"kafsck/repair/assemble"
	"kafsck/repair/plan"
	"kafsck/repair/rebuild"
	"kafsck/repair/reinstate"
	"kafsck/report/repairs"
	"kafsck/verdict/runbook"
)

// reinstateOptions are the flags of repair plan that bring back deleted topics or lost metadata.
type reinstateOptions struct {
	adopt       []string
	rebuild     bool
	controllers []string
	with        []string

	// used is set if the flags ask for an adoption or a rebuild.
	used            bool
	controllerGiven bool
	// selectionFlag is the first typed flag that chooses among ordinary repairs, or "".
	selectionFlag string
}

func (o *reinstateOptions) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&o.adopt, "adopt", nil, "put the -delete or -stray directories of `TOPIC` into the new topic of that name; TOPIC@ID chooses among several old ones (repeatable)")
	f.BoolVar(&o.rebuild, "rebuild-metadata", false, "write new cluster metadata from the partitions on disk")
	f.StringSliceVar(&o.controllers, "controller", nil, "a voter that the restored or rebuilt quorum is to have: its node `ID`, with @[LISTENER://]HOST:PORT in a dynamic quorum (repeatable)")
	f.StringArrayVar(&o.with, "with", nil, "an earlier copy in this `PATH`: the old directories for --adopt, or older metadata for --rebuild-metadata (repeatable)")
}

// noteGiven notes which flags were typed, even with an empty value.
func (o *reinstateOptions) noteGiven(f *pflag.FlagSet) {
	o.used = firstGiven(f, "adopt", "rebuild-metadata", "with") != ""
	o.controllerGiven = f.Changed("controller")
	o.selectionFlag = firstGiven(f, "only", "skip", "truncate", "truncate-epoch", "rescan", "all", "level", "topic", "partition")
}

// check refuses flags that do not go together.
func (o *reinstateOptions) check() error {
	switch {
	case len(o.adopt) > 0 && (o.rebuild || len(o.controllers) > 0):
		return exit.Usagef("--adopt cannot be combined with --rebuild-metadata or --controller. A rebuild gives -stray directories their names back by itself")
	case len(o.adopt) == 0 && !o.rebuild:
		return exit.Usagef("--with needs --adopt TOPIC or --rebuild-metadata")
	case o.rebuild && len(o.controllers) == 0:
		return exit.Usagef("--rebuild-metadata needs --controller with the node.id of each controller. A broker that is a controller too has one id for both").
			Hint("kafsck repair plan --rebuild-metadata --controller 1,2,3 --out plan.json PATH...")
	}
	return o.refuseSelection()
}

// voters returns the value of --controller for a plan that keeps the metadata.
func (o *reinstateOptions) voters() ([]plan.Controller, error) {
	if !o.controllerGiven {
		return nil, nil
	}
	if len(o.controllers) == 0 {
		return nil, exit.Usagef("--controller is empty: want ID@HOST:PORT")
	}
	if err := o.refuseSelection(); err != nil {
		return nil, err
	}
	return repairrun.ParseVoters(o.controllers)
}

// refuseSelection refuses the flags that choose among ordinary repairs.
func (o *reinstateOptions) refuseSelection() error {
	if o.selectionFlag == "" {
		return nil
	}
	return exit.Usagef("--%s cannot be combined with --adopt, --controller or --rebuild-metadata, which read and plan all that they need, and nothing else", o.selectionFlag)
}

// asked returns these flags for a command that repeats this run.
func (o *reinstateOptions) asked() (out []string) {
	if o.rebuild {
		out = append(out, "--rebuild-metadata")
	}
	for _, f := range []struct {
		name   string
		values []string
	}{{"--adopt", o.adopt}, {"--controller", o.controllers}, {"--with", o.with}} {
		for _, v := range f.values {
			out = append(out, f.name, v)
		}
	}
	return out
}

// runReinstatePlan is repair plan with --adopt or --rebuild-metadata.
func runReinstatePlan(ctx context.Context, a *console.App, r *request.Request, o *repairPlanOptions) error {
	own := &o.reinstate
	topics, topicsErr := repairrun.ParseAdoptions(own.adopt)
	controllers, controllersErr := repairrun.ParseControllers(own.controllers)
	if err := cmp.Or(own.check(), topicsErr, controllersErr, input.RefuseArchives(own.with)); err != nil {
		return err
	}
	if o.out != "" {
		a.Aftermath = console.NothingWritten
	}
	file, err := repairrun.NewPlanFile(o.out, slices.Concat(r.Paths, own.with))
	if err != nil {
		return err
	}
	defer file.Close()
	c, judging, err := loadInputs(ctx, a, r)
	if err != nil {
		return err
	}
	judging.RemoteSegments, err = r.Remote.Read(a, c)
	if err != nil {
		c.Close()
		return err
	}
	judging.Files, judging.Compare, judging.DivergencesOnly, judging.Transactions = own.rebuild, own.rebuild, true, true
	s, err := openCase(ctx, a, r, c, &r.Input, judging)
	if err != nil {
		return err
	}
	defer s.close()
	if len(s.paths.Unfinished) > 0 {
		return s.planning().printSteps(ctx, "NO PLAN  a directory is half changed", runbook.AfterInterruption(runbook.Commands{Again: s.paths.Again, Unfinished: s.paths.Unfinished}))
	}
	s.scope.HotCopies = s.inc.HotCopies
	work := s.planning()
	opt := reinstate.Options{Kafsck: version(), Kafka: r.KafkaOrLatest(), KafkaNamed: r.NamesKafka(), Now: retentionClock(),
		Typed: s.paths.Typed, Seen: work.seen, Hash: work.hash, Progress: work.hashed}
	if len(own.with) > 0 {
		earlier, err := input.Discover(a, own.with, r.Input.Brokers)
		if err != nil {
			return err
		}
		defer earlier.Close()
		opt.Earlier, opt.EarlierTyped = incident.Open(earlier, incident.Options{Transactions: true, Quick: r.Quick}), input.Locate(earlier)
	}
	var plan *plan.Plan
	if own.rebuild {
		plan, err = rebuild.Plan(ctx, s.inc, controllers, opt)
	} else {
		plan, err = adopt.Plan(ctx, s.inc, topics, opt)
	}
	replan := repairs.Replan{Adopt: own.adopt, With: slices.Concat(own.with, r.Paths), Bundles: s.scope.Bundles != ""}
	if waiting, ok := errors.AsType[*adopt.NotReady](err); ok && !a.Quiet {
		s.progress.Finish()
		t := &repairs.AdoptionSteps{NotReady: waiting, Replan: replan, Paths: s.paths}
		if !a.JSON {
			a.Fail(exit.Refused)
			return finishError(ctx, t.Print(a.Stdout))
		}
		a.JSONWriter("repair plan").Steps(t.Steps())
	}
	if need, ok := errors.AsType[*assemble.NeedDetail](err); ok && !a.Quiet {
		return work.askFor(ctx, need, o.out, own.asked())
	}
	if err := work.end(ctx, err); err != nil {
		return err
	}
	plan.Paths, plan.Manifest = slices.Concat(r.Paths, own.with), s.scope.Manifest
	s.notePlan(plan, o.out)
	if err := repairrun.CheckFits(plan); err != nil {
		return err
	}
	if err := file.Write(plan); err != nil {
		return err
	}
	if a.Fail(exit.Findings); o.out != "" {
		ctx = a.Committed(ctx)
		s.run.Record(a, o.out)
	}
	t := &repairs.RepairPlan{Plan: plan, Paths: s.paths, Scope: &s.scope, Out: o.out, Asked: own.asked(), Replan: replan}
	runbook.CompleteContinuation(s.stateWith(t))
	return work.printPlan(ctx, t)
}
