package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/request"
	"kafsck/internal/exit"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/report/page"
	"kafsck/verdict/runbook"
)

type patchLine struct {
	Type     string   `json:"type"` // "repair-patch"
	Plan     string   `json:"plan"`
	Path     string   `json:"path"`
	Broker   *int32   `json:"broker"`
	Dirs     []string `json:"dirs"`
	Actions  int      `json:"actions"`
	NewBytes int64    `json:"newBytes"`
}

// writePatches is repair apply --patches.
func writePatches(ctx context.Context, a *console.App, p *plan.Plan, opt apply.Options, commandConfig string) error {
	written, err := apply.WritePatches(ctx, p, opt)
	if err != nil {
		return applyFailure(ctx, err)
	}
	if a.Committed(ctx); len(written.NotDone) > 0 {
		a.Fail(exit.Findings)
	}
	var patches []plan.Patch
	for _, f := range written.Files {
		patches = append(patches, f.Patch)
	}
	list := runbook.AfterPatches(&plan.Done{Plan: p, NotDone: written.NotDone}, opt.Out, patches, commandConfig)
	switch {
	case a.JSON:
		j := a.JSONWriter("repair apply")
		for _, f := range written.Files {
			j.Line(patchLine{"repair-patch", p.ID, f.Path, f.Broker, append([]string{}, f.Dirs...), f.Actions, f.NewBytes})
		}
		j.Steps(list)
		j.Summary(&page.Scope{Manifest: p.Manifest}, a.Bits, false)
		return j.Err()
	case a.Quiet:
		return nil
	}
	fmt.Fprintf(a.Stdout, "WRITTEN  %s in %s. No log was changed\n", words.Count(len(written.Files), "patch", "patches"), visible.Escape(opt.Out))
	for _, x := range written.NotDone {
		fmt.Fprintf(a.Stdout, "  left out      %s: %s\n", visible.Escape(x.ID), visible.Escape(x.Why))
	}
	_, err = fmt.Fprintf(a.Stdout, "\n%s\n", strings.Join(list.Lines(true), "\n"))
	return err
}

// applyPatch is repair apply PATCH LOGDIR...
func applyPatch(ctx context.Context, a *console.App, r *request.Request, patch *apply.Patch, o *repairApplyOptions) error {
	switch dirs := patch.Plan.Patch.Dirs; {
	case o.hasPlanFlags:
		return exit.Usagef("%s is a patch, which is applied in place and as it is. Choose and confirm actions when you write it with --patches", r.Paths[0])
	case len(r.Paths) == 1:
		if len(dirs) == 0 {
			dirs = []string{"LOGDIR..."}
		}
		return exit.Usagef("%s is a patch; give the log directories of its node too", r.Paths[0]).Hint("%s", visible.Command(append(o.command(r.Paths), dirs...)...))
	}
	a.Aftermath = console.NothingChanged
	began, bar := time.Now(), &console.ApplyProgress{App: a}
	done, err := patch.Apply(ctx, r.Paths[1:], apply.Options{Kafsck: version(), Progress: bar.Update, Wait: a.Sleep, Command: o.command(r.Paths)})
	bar.Finish()
	if failed, isFailed := errors.AsType[*apply.Failed](err); isFailed {
		return &exit.Failure{Bits: exit.Findings, Err: fmt.Errorf("%w. Nothing was changed", err), Steps: runbook.AfterFailedPatch(patch.Plan, failureOf(failed), true)}
	}
	if _, running := errors.AsType[apply.Locked](err); running {
		return &exit.Failure{Bits: exit.Refused, Err: err, Steps: runbook.BeforePatch(patch.Plan.Patch, o.command(r.Paths))}
	}
	if err != nil {
		return applyFailure(ctx, err)
	}
	if !done.Complete() {
		a.Fail(exit.Findings)
	}
	return printApplied(ctx, a, done, time.Since(began), nil, r.CommandConfig)
}
