package cli

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/repair/salvage"
	"kafsck/report"
	"kafsck/report/repairs"
	"kafsck/verdict"
	"kafsck/verdict/planverdict"
)

type salvageOptions struct {
	prefer       string
	out          string
	plan         string
	link, resume bool
	scan         string
}

func newSalvageCommand(a *console.App) *cobra.Command {
	o := &salvageOptions{}
	cmd := &cobra.Command{
		Use:   "salvage PATH... [--out DIR]",
		Short: "Assemble the longest intact log from damaged replicas or a disk image",
		Long: `Assemble the longest intact log of each partition from all copies among the PATHs:
current replicas first, then leftover files (-future, -stray, -delete, .deleted,
.swap). Offsets and batches are unchanged; all other files are rebuilt.

If replicas diverge, the result follows the leader in the metadata, or else the
copy with the newest leader epochs. --prefer BROKER chooses another. A damaged or
missing batch is taken from another copy only if both have the same batches (offset,
epoch, CRC) around it. Batches of a diverged replica are never mixed in.

DIR/salvaged is a log directory that a broker can start on. DIR/gaps.json lists the
offsets that no copy has. DIR/lost+found keeps everything left out, with a manifest:
damaged bytes, diverged batches and duplicates. Before DIR appears, the
result is checked and its start predicted.

Without --out it only reports what it would do; --plan FILE saves that as a plan
for kafsck repair apply. Cluster metadata are not salvaged.

--scan FILE looks for batches in any file or disk image.` + pathHelp + exitHelp(
			"0  done: there are no gaps, and every intact batch is in the result",
			"1  done, but with gaps, intact batches left out, or changes to keys or transactions; or the result does not match the plan",
			"2  something could not be read (3: both)",
			"4  refused: DIR exists or is inside an input, a broker is running on a PATH, a file changed; nothing was written"),
		Example: `  kafsck salvage copies/
  kafsck salvage copies/ --out salvaged
  kafsck salvage copies/broker-1 copies/broker-2 --partition orders-0 --prefer 2 --out salvaged
  kafsck salvage --scan disk.img --out carved`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.scan != "" {
				return nil
			}
			return needPaths(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error { return runVerb(a, cmd, args, o, runSalvage) },
	}
	f := cmd.Flags()
	addInputFlags(f)
	addFullFlag(f)
	addManifestFlag(f)
	addLeaderFlag(f)
	addCommandConfigFlag(f)
	f.StringVar(&o.prefer, "prefer", "", "if replicas diverge, follow this `BROKER` (id or folder) in every partition that it has")
	addKafkaFlag(f, "the `RELEASE` of Kafka that will run on the result, such as 3.9")
	f.StringVar(&o.out, "out", "", "the new directory `DIR` to write to; it must not exist")
	f.StringVar(&o.plan, "plan", "", "only write the plan, to the new `FILE`")
	f.BoolVar(&o.link, "link", false, "hard-link closed .log files that are used unchanged; a change to the result then also changes the input")
	f.BoolVar(&o.resume, "resume", false, "continue an interrupted run")
	f.StringVar(&o.scan, "scan", "", "search this `FILE` for batches, such as a disk image or a file that lost its name")
	return cmd
}

func runSalvage(ctx context.Context, a *console.App, r *request.Request, o *salvageOptions) error {
	switch {
	case o.out != "" && o.plan != "":
		return exit.Usagef("--plan and --out cannot be combined; apply the plan with kafsck repair apply")
	case o.out == "" && (o.link || o.resume):
		return exit.Usagef("--link and --resume need --out DIR")
	case o.scan != "":
		return runSalvageScan(ctx, a, r, o)
	}
	return salvageReplicas(ctx, a, r, o)
}

func salvageReplicas(ctx context.Context, a *console.App, r *request.Request, o *salvageOptions) error {
	file, err := o.beginOutput(ctx, a, r.Paths)
	if err != nil {
		return err
	}
	defer file.Close()
	c, err := input.Discover(a, r.Paths, r.Input.Brokers)
	if err != nil {
		return err
	}
	s, err := openCase(ctx, a, r, c, &r.Input, incident.Options{Leaders: r.Leaders.IDs, Compare: true})
	if err != nil {
		return err
	}
	defer s.close()
	release := r.KafkaOrLatest()
	if !r.NamesKafka() && len(s.inc.Clusters) == 1 {
		release, _ = s.inc.Clusters[0].ReleaseFor(release, false)
	}
	prefer, err := s.brokerOf("--prefer", o.prefer)
	if err != nil {
		return err
	}
	work := s.planning()
	var lost verdict.Totals
	var absent []int32
	plan, err := salvage.Salvage(ctx, s.inc, salvage.SalvageOptions{
		Kafsck: version(), Kafka: release, Now: time.Now(), Prefer: prefer, Typed: s.paths.Typed,
		Seen: func(p *model.Partition) {
			work.seen(p)
			absent = append(absent, p.AbsentReplicas().NotGiven...)
			lost.Add(verdict.Total(p.Topic, p.Losses))
		},
		Hash:     work.hash,
		Progress: work.hashed,
	})
	if err := work.end(ctx, err); err != nil {
		return err
	}
	if len(plan.Salvaged.Partitions) == 0 {
		a.ComplainAll(work.unread)
		s.explainErrors()
		return s.nothingFound()
	}
	a.Fail(planverdict.SalvageStatus(plan.Salvaged))
	plan.Paths, plan.Manifest = r.Paths, s.scope.Manifest
	plan.Salvaged.AbsentBrokers = lists.Distinct(absent)
	if err := file.Write(plan); err != nil {
		return err
	}
	if o.plan != "" {
		ctx = a.Committed(ctx)
	}
	s.scope.HotCopies = s.inc.HotCopies
	t := &repairs.Salvage{Plan: plan, Paths: s.paths, Scope: &s.scope, File: o.plan, Args: r.Paths, Lost: lost}
	if o.out != "" {
		if t.Done, err = applyPlan(ctx, a, plan, apply.Options{Out: o.out, Link: o.link, Resume: o.resume, KeepOut: r.Paths}); err != nil {
			return err
		}
		ctx = a.Committed(ctx)
	}
	return work.print(ctx, "salvage", func(j *report.JSON) { j.Salvage(plan, t.Done) }, t.Print)
}

// beginOutput checks --out and begins the file of --plan, before anything is read.
func (o *salvageOptions) beginOutput(ctx context.Context, a *console.App, inputs []string) (*repairrun.PlanFile, error) {
	if o.out != "" {
		if err := apply.MayCreate(o.out, inputs); err != nil {
			return nil, applyFailure(ctx, err)
		}
	}
	if o.out+o.plan != "" {
		a.Aftermath = console.NothingWritten
	}
	return repairrun.NewPlanFile(o.plan, inputs)
}

// applyPlan applies a plan with a progress bar.
func applyPlan(ctx context.Context, a *console.App, plan *plan.Plan, opt apply.Options) (*plan.Done, error) {
	bar := &console.ApplyProgress{App: a}
	opt.Kafsck, opt.Progress = version(), bar.Update
	opt.Wait = a.Sleep
	done, err := apply.Run(ctx, plan, opt)
	bar.Finish()
	if err != nil {
		return nil, applyFailure(ctx, err)
	}
	if !done.Complete() {
		a.Fail(exit.Findings)
	}
	return done, nil
}
