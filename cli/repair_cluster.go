package cli

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"kafsck/cli/console"
	"kafsck/cli/prestart"
	"kafsck/format/archive"
	"kafsck/format/bundle"
	"kafsck/format/restorecall"
	"kafsck/internal/exit"
	"kafsck/internal/rofs"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/repair/apply"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
	"kafsck/verdict/starts"
)

// This file has the work that kafsck repair PATH takes over from the operator if the running cluster has answered.

const asideFlag = "aside"

// keepingTime is generous, because no service manager waits for this run.
const keepingTime = 10 * time.Minute

// isKeptByStart is false for the log of a topic that was created again, which the start renames to -stray.
func isKeptByStart(x verdict.AskedReplica) bool { return !x.IsReplaced() }

// checkAside resolves the folder of --aside.
func (x *pathRepair) checkAside(s *session) (err error) {
	if x.aside == "" {
		return nil
	}
	if s.req.Bootstrap == "" {
		return exit.Usagef("--aside needs --bootstrap-server, without which no log is moved")
	}
	if info, err := os.Stat(x.aside); err != nil || !info.IsDir() {
		return exit.Usagef("--aside %s: no such folder", x.aside)
	}
	if x.aside, err = archive.RealPath(x.aside); err != nil {
		return err
	}
	space := rofs.SpaceOf(x.aside)
	s.paths.Online.MovesToOtherDisk = true
	for _, d := range s.c.LogDirs() {
		if x.aside == d.HostPath || console.Within(x.aside, d.HostPath) {
			return exit.Usagef("--aside %s: Kafka would not start with that folder in its log directory", x.aside)
		}
		if space == nil || d.Space == nil || space.Device == d.Space.Device { // the move may free nothing
			s.paths.Online.MovesToOtherDisk = false
		}
	}
	return nil
}

// checkRoomAside refuses a plan whose logs do not fit into the folder of --aside.
func (x *pathRepair) checkRoomAside(p *plan.Plan, guide *runbook.InPlace) error {
	if x.aside == "" {
		return nil
	}
	var needed int64
	for _, log := range guide.Case.Restart.OwnLogs {
		if slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.Kind == plan.Refetch && a.Partition == log.Name }) {
			needed += log.Bytes
		}
	}
	if space := rofs.SpaceOf(x.aside); space != nil && space.Free < needed {
		return exit.Refusedf("--aside %s has %s free, and the logs take %s; nothing was changed", x.aside, words.Bytes(space.Free), words.Bytes(needed))
	}
	return nil
}

// agreesToKeep asks for the keeping of the ends, if the plan has no other work.
func (x *pathRepair) agreesToKeep(ctx context.Context) bool {
	return x.yes || (x.app.CanAsk() && x.app.Ask(ctx, "Save the newest records?"))
}

// keepEnds runs kafsck prestart, and tells the steps what it has kept.
func (x *pathRepair) keepEnds(ctx context.Context, guide *runbook.InPlace) {
	a := x.app
	o := prestart.Options{Timeout: keepingTime, Version: version(), Truncated: map[string]int64{}}
	for _, log := range starts.Truncated(&guide.Case.Asked) {
		o.Truncated[log.Name] = log.From
	}
	dirs := slices.Sorted(maps.Values(guide.Metadata.OneDisk.Own))
	r := prestart.Run(ctx, dirs, o)
	a.Aftermath = "no log was changed"
	p := guide.Planned.Plan
	// That run may have removed or shrunk the earlier files.
	p.Inputs = slices.DeleteFunc(p.Inputs, func(in plan.PlanInput) bool { return bundle.IsPrestartFile(in.File) && in.SHA256 == plan.NotHashed })
	guide.Online.Kept = starts.Kept{WasTried: true, IsComplete: r.IsComplete(), From: r.From}
	if r.IsIncomplete {
		_, guide.Online.Kept.Command = liftLimit(&r.Shortfall, o, dirs)
	}
	x.kept = r
	a.ComplainAll(r.Errors)
	if !a.JSON {
		fmt.Fprintln(a.Output(), strings.Join(keptLines(r, o, dirs), "\n"))
	}
}

func keptLines(r *prestart.Result, o prestart.Options, dirs []string) []string {
	var said []string
	for _, k := range r.Kept {
		said = append(said, fmt.Sprintf("the %s of %s in %s (%s)", words.Plural(k.Logs, "end", "ends"), words.Quantity(k.Logs, "log"), filepath.Base(k.File), words.Bytes(k.Bytes)))
	}
	if r.Unchanged > 0 {
		said = append(said, words.Quantity(r.Unchanged, "unchanged end")+" in an earlier file")
	}
	if len(said) == 0 {
		said = append(said, words.If(r.IsComplete(), "no end, because the start can truncate none", "no end"))
	}
	if r.IsIncomplete {
		cause, _ := liftLimit(&r.Shortfall, o, dirs)
		said = append(said, cause)
	}
	return steps.Wrap(words.If(r.IsComplete(), "KEPT  ", "KEPT IN PART  "), strings.Join(said, "; "))
}

// askAgain adds the checks that directly precede a move. They share one new answer.
func askAgain(ctx context.Context, s *session, guide *runbook.InPlace, opt *apply.Options) {
	if guide.Case.Asked.Survey == nil {
		return
	}
	opt.Cluster = sync.OnceValues(func() (*restorecall.Survey, error) {
		newer, err := s.survey(ctx)
		if err != nil {
			return nil, fmt.Errorf("the cluster could not be asked again: %v", err)
		}
		return newer, nil
	})
	opt.MayRefetch = func(partitions []string) error {
		newer, err := opt.Cluster()
		if err != nil {
			return err
		}
		return guide.WhyNotMove(newer, partitions)
	}
}

// askBeforeFinishing returns those checks for an interrupted run, whose directory cannot be judged.
func askBeforeFinishing(s *session) (opt apply.Options) {
	survey := s.scope.Metadata.OneDisk.Survey
	if survey == nil {
		return opt
	}
	opt.Cluster = func() (*restorecall.Survey, error) { return survey, nil }
	opt.MayRefetch = func(partitions []string) error {
		if !starts.AreLedElsewhere(survey, partitions) {
			return fmt.Errorf("the cluster does not show another leader of %s, with this broker outside the ISR", words.Few(partitions, 3))
		}
		return nil
	}
	return opt
}
