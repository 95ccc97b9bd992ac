package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"kafsck/broker"
	"kafsck/cli/internal/console"
	"kafsck/cli/internal/input"
	"kafsck/cli/internal/repairrun"
	"kafsck/incident"
	"kafsck/internal/answer/runbook"
	"kafsck/internal/base/exit"
	"kafsck/repair"
	"kafsck/report"
)

// reinstateOptions are the flags of repair plan that bring back deleted topics or lost metadata.
type reinstateOptions struct {
	adopt       []string
	rebuild     bool
	controllers []string
	with        []string
}

func (o *reinstateOptions) addFlags(f *pflag.FlagSet) {
	f.StringSliceVar(&o.adopt, "adopt", nil, "put the -delete or -stray directories of `TOPIC` into the new topic of that name; TOPIC@ID chooses among several old ones (repeatable)")
	f.BoolVar(&o.rebuild, "rebuild-metadata", false, "write new cluster metadata from the partitions on disk")
	f.StringSliceVar(&o.controllers, "controller", nil, "a voter that the restored or rebuilt quorum is to have: its node `ID`, with @[LISTENER://]HOST:PORT in a dynamic quorum (repeatable)")
	f.StringArrayVar(&o.with, "with", nil, "an earlier copy in this `PATH`: the old directories for --adopt, or older metadata for --rebuild-metadata (repeatable)")
}

// used reports whether the flags ask for an adoption or a rebuild.
func (o *reinstateOptions) used(cmd *cobra.Command) bool {
	return slices.ContainsFunc([]string{"adopt", "rebuild-metadata", "with"}, cmd.Flags().Changed)
}

// check refuses flags that do not go together.
func (o *reinstateOptions) check(cmd *cobra.Command) error {
	switch {
	case len(o.adopt) > 0 && (o.rebuild || len(o.controllers) > 0):
		return exit.Usagef("--adopt cannot be combined with --rebuild-metadata or --controller. A rebuild gives -stray directories their names back by itself")
	case len(o.adopt) == 0 && !o.rebuild:
		return exit.Usagef("--with needs --adopt TOPIC or --rebuild-metadata")
	case o.rebuild && len(o.controllers) == 0:
		return exit.Usagef("--rebuild-metadata needs --controller with the node.id of each controller. A broker that is a controller too has one id for both").
			Hint("kafsck repair plan --rebuild-metadata --controller 1,2,3 --out plan.json PATH...")
	}
	return refuseSelection(cmd)
}

// voters returns the value of --controller for a plan that keeps the metadata.
func (o *reinstateOptions) voters(cmd *cobra.Command) ([]repair.Controller, error) {
	if !cmd.Flags().Changed("controller") {
		return nil, nil
	}
	if len(o.controllers) == 0 {
		return nil, exit.Usagef("--controller is empty: want ID@HOST:PORT")
	}
	if err := refuseSelection(cmd); err != nil {
		return nil, err
	}
	return repairrun.ParseVoters(o.controllers)
}

// refuseSelection refuses the flags that choose among ordinary repairs.
func refuseSelection(cmd *cobra.Command) error {
	for _, name := range []string{"only", "skip", "truncate", "truncate-epoch", "rescan", "all", "level", "topic", "partition"} {
		if cmd.Flags().Changed(name) {
			return exit.Usagef("--%s cannot be combined with --adopt, --controller or --rebuild-metadata, which read and plan all that they need, and nothing else", name)
		}
	}
	return nil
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
func runReinstatePlan(ctx context.Context, a *console.App, cmd *cobra.Command, args []string, o *repairPlanOptions) error {
	r := &o.reinstate
	topics, topicsErr := repairrun.ParseAdoptions(r.adopt)
	controllers, controllersErr := repairrun.ParseControllers(r.controllers)
	if err := cmp.Or(r.check(cmd), topicsErr, controllersErr, input.RefuseArchives(r.with)); err != nil {
		return err
	}
	if o.out != "" {
		a.Aftermath = console.NothingWritten
	}
	file, err := repairrun.NewPlanFile(o.out, slices.Concat(args, r.with))
	if err != nil {
		return err
	}
	defer file.Close()
	c, judging, err := oldLoadInputs(a, cmd, args, &o.input, &o.judge)
	if err != nil {
		return err
	}
	judging.RemoteSegments, err = o.remote.Read(a, c)
	if err != nil {
		c.Close()
		return err
	}
	judging.Files, judging.Compare, judging.DivergencesOnly, judging.Transactions = r.rebuild, r.rebuild, true, true
	s, err := oldOpenCase(a, cmd, c, args, &o.input, judging)
	if err != nil {
		return err
	}
	defer s.close()
	if len(s.paths.Unfinished) > 0 {
		return s.planning().printSteps(ctx, "NO PLAN  a directory is half changed", runbook.AfterInterruption(runbook.Commands{Again: s.paths.Again, Unfinished: s.paths.Unfinished}))
	}
	s.scope.HotCopies = s.inc.HotCopies
	work := s.planning()
	opt := repair.ReinstateOptions{Kafsck: version(), Kafka: broker.Version(o.kafka), KafkaNamed: cmd.Flags().Changed("kafka"), Now: time.Now(),
		Typed: s.paths.Typed, Seen: work.seen, Hash: work.hash, Progress: work.hashed}
	if len(r.with) > 0 {
		earlier, err := input.Discover(a, r.with, o.input.Brokers)
		if err != nil {
			return err
		}
		defer earlier.Close()
		opt.Earlier, opt.EarlierTyped = incident.Open(earlier, incident.Options{Transactions: true, Quick: requestOf(cmd).Quick}), input.Locate(earlier)
	}
	var plan *repair.Plan
	if r.rebuild {
		plan, err = repair.PlanMetadata(ctx, s.inc, controllers, opt)
	} else {
		plan, err = repair.PlanAdoption(ctx, s.inc, topics, opt)
	}
	replan := report.Replan{Adopt: r.adopt, With: slices.Concat(r.with, args), Bundles: s.scope.Bundles != ""}
	if waiting, ok := errors.AsType[*repair.NotReady](err); ok && !a.Quiet {
		s.progress.Finish()
		t := &report.AdoptionSteps{NotReady: waiting, Replan: replan, Paths: s.paths}
		if !a.JSON {
			a.Fail(exit.Refused)
			return finishError(ctx, t.Print(a.Stdout))
		}
		a.JSONWriter("repair plan").Steps(t.Steps())
	}
	if need, ok := errors.AsType[*repair.NeedDetail](err); ok && !a.Quiet {
		return work.askFor(ctx, need, o.out, r.asked())
	}
	if err := work.end(ctx, err); err != nil {
		return err
	}
	plan.Paths, plan.Manifest = slices.Concat(args, r.with), s.scope.Manifest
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
	t := &report.RepairPlan{Plan: plan, Paths: s.paths, Scope: &s.scope, Out: o.out, Asked: r.asked(), Replan: replan}
	return work.printPlan(ctx, t)
}
