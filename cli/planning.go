package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/repairrun"
	"kafsck/format/manifest"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/adopt"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/repair/reinstate"
	"kafsck/report"
	"kafsck/report/repairs"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// planning tracks progress and failed reads while repair plan or salvage makes a plan.
type planning struct {
	s       *session
	unread  []logdir.PathError // failed reads of partitions
	hashing *console.Progress
}

func (s *session) planning() *planning { return &planning{s: s, hashing: &console.Progress{}} }

// seen records a partition that was judged.
func (p *planning) seen(x *model.Partition) {
	x.Facts = verdict.FactsOf(x)
	p.s.scope.Add(x, x.AbsentReplicas().NotGiven)
	if p.unread = append(p.unread, x.Errors...); len(x.Errors) > 0 {
		p.s.app.Fail(exit.Incomplete)
	}
}

// hash starts the second progress bar, with the total number of bytes to hash.
func (p *planning) hash(total int64) {
	p.s.progress.Finish()
	p.hashing = p.s.app.NewBar("hashing", total)
}

func (p *planning) hashed(n int64) { p.hashing.Add(n) }

// end finishes the progress bars, and adds the exit code to the error that ended the planning. err is nil if there is a
// plan.
func (p *planning) end(ctx context.Context, err error) error {
	p.s.progress.Finish()
	p.hashing.Finish()
	switch {
	case ctx.Err() != nil:
		return exit.ErrInterrupted
	case err != nil:
		return planFailed(err)
	}
	return nil
}

// print writes the result as JSON or as text.
func (p *planning) print(ctx context.Context, verb string, lines func(*report.JSON), text func(io.Writer) error) error {
	a, failed := p.s.app, slices.Concat(p.s.errors(), p.unread)
	if a.JSON {
		j := a.JSONWriter(verb)
		j.Notes(p.s.c.Notes)
		j.Errors(failed)
		lines(j)
		j.Summary(&p.s.scope, a.Bits, false)
		return finishError(ctx, j.Err())
	}
	if a.ComplainAll(failed); a.Quiet {
		return nil
	}
	return finishError(ctx, text(a.Stdout))
}

// printPlan writes a repair plan and its steps. The plan's file must exist by now, so that no step takes its name.
func (p *planning) printPlan(ctx context.Context, t *repairs.RepairPlan) error {
	answer := p.s.decide(t.Question())
	if len(t.Plan.Actions) == 0 {
		p.s.showShortWay("repair plan")
	}
	return p.print(ctx, "repair plan", func(j *report.JSON) {
		j.RepairPlan(t.Plan)
		j.Steps(answer.Steps)
	}, t.Print)
}

// printSteps writes why there is no plan yet, and what leads to one.
func (p *planning) printSteps(ctx context.Context, why string, list steps.List) error {
	p.s.progress.Finish()
	if take := p.s.app.TakeSteps; take != nil {
		take(list)
		return nil
	}
	return p.print(ctx, "repair plan", func(j *report.JSON) { j.Steps(list) }, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s\n\n%s\n", why, strings.Join(list.Lines(true), "\n"))
		return err
	})
}

// askFor prints the collections that a plan needs. out and flags are those of this run.
func (p *planning) askFor(ctx context.Context, need *assemble.NeedDetail, out string, flags []string) error {
	p.s.app.Fail(exit.Refused)
	again := repairrun.WithNewBundles(p.again(out, flags), p.s.paths.Inputs, need)
	return p.printSteps(ctx, "NOT YET  the bundles lack batches that this repair needs", runbook.BeforePlan(need, again, append(flags, "--out", out)...))
}

// again returns the command that repeats this run.
func (p *planning) again(out string, flags []string) string {
	if out != "" {
		flags = append(flags, "--out", out)
	}
	return p.s.paths.Again("repair", append([]string{"plan"}, flags...)...)
}

// planFailed adds the exit code to an error that prevented a plan.
func planFailed(err error) error {
	if errors.As(err, new(*plan.Unnamed)) || errors.As(err, new(*repair.Uncut)) || errors.As(err, new(*repair.NeedRelease)) {
		return exit.Usagef("%s", err)
	}
	if x, ok := errors.AsType[*repair.NeedTails](err); ok {
		return exit.Refusedf("%w. Run kafsck on the folder of bundles to get the collect commands", x)
	}
	_, unsafe := errors.AsType[*reinstate.Refused](err)
	_, early := errors.AsType[*adopt.NotReady](err)
	if _, running := errors.AsType[*assemble.Running](err); running || unsafe || early || epochfile.Changed(err) || errors.Is(err, manifest.ErrChanging) {
		return &exit.Failure{Bits: exit.Refused, Err: err}
	}
	return &exit.Failure{Bits: exit.Incomplete, Err: err}
}
