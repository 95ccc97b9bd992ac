package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/cli/console"
	"kafsck/cli/input"
	"kafsck/cli/prestart"
	"kafsck/cli/repairrun"
	"kafsck/cli/request"
	"kafsck/cli/statement"
	"kafsck/format/incidentdir"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/logdir"
	"kafsck/repair"
	"kafsck/repair/apply"
	"kafsck/repair/assemble"
	"kafsck/repair/epochfile"
	"kafsck/repair/plan"
	"kafsck/report"
	"kafsck/report/page"
	"kafsck/report/repairs"
	"kafsck/verdict"
	"kafsck/verdict/runbook"
)

// pathRepair is kafsck repair PATH, which joins repair plan and repair apply --in-place.
type pathRepair struct {
	app     *console.App
	plan    repairPlanOptions
	yes     bool
	dryRun  bool
	confirm []string
	aside   string

	// mistyped is the answer if the first argument is no path and resembles a command, and otherwise nil.
	mistyped error

	// req has the directories that are read as its PATHs, and args are those to print.
	req    *request.Request
	args   []string
	target *repairrun.Target

	attempts rereads
	// hasTriedRunning is set once the files have been judged as those of a running node.
	hasTriedRunning bool
	// unshown is the plan if the text of the result stands for it.
	unshown *repairs.RepairPlan
	// kept is nil unless this run has kept the ends of the logs.
	kept *prestart.Result

	// elections counts the plans that a change of leader has ended. unapplied is model.Cluster.FailedRepairs.
	elections     int
	unapplied     map[string]string
	removeBatches func()
}

func (x *pathRepair) run(ctx context.Context, r *request.Request) (err error) {
	args := r.Paths
	x.req = r
	x.args = args
	x.unapplied = map[string]string{}
	x.app.Aftermath = console.NothingChanged
	if slices.ContainsFunc(args, incidentdir.Is) {
		return exit.Usagef("the folder of an incident holds evidence, which is not repaired in place").Hint("%s gives the next step", runbook.OnPaths(args...)(""))
	}
	dirs, err := input.FromProperties(x.app, args)
	if err != nil {
		return err
	}
	if !slices.Equal(dirs, args) { // a copied configuration names the directories of another machine, or the originals
		x.args = dirs
		x.target = new(repairrun.Target)
		return fmt.Errorf("a repair takes only directories that you name; nothing was changed. If those are right, run: %s", x.repeat(strings.Fields(words.When(x.dryRun, "--dry-run"))...))
	}
	x.target, err = repairrun.FindTarget(args)
	switch {
	case errors.Is(err, fs.ErrNotExist) && x.mistyped != nil:
		return x.mistyped
	case errors.Is(err, fs.ErrNotExist):
		return exit.Usagef("%s", pathFirst(err)).Hint("give the path as it is on this machine, which may differ from that in a container")
	case err != nil:
		return err
	case !runbook.RepairsInPlace:
		return &exit.Failure{Bits: exit.Refused, Err: errors.New("a repair in place cannot lock a log directory on Windows; nothing was changed. Run this command in WSL")}
	case !x.target.NodeFiles && !slices.ContainsFunc(args, input.HasFiles):
		return answerOnEmptyDisk(ctx, x.app, r)
	case x.target.LockedByLink != "":
		return &exit.Failure{Bits: exit.Refused, Err: fmt.Errorf("%s: a running broker has locked this directory; nothing was changed. Run this again once it is down", x.target.LockedByLink)}
	case x.target.Partitions != nil:
		return x.repair(ctx, x.target.Dirs, true)
	case x.target.NodeFiles && r.Stated.Last(statement.Quick) == "":
		err = r.State(statement.Quick, statement.On)
	}
	if err != nil {
		return err
	}
	x.repeatWithLogDirs()
	return x.repair(ctx, x.target.LogDirs, false)
}

// command returns the words that repeat this run with further flags.
func (x *pathRepair) command(flags ...string) []string {
	line := []string{"kafsck", "repair"}
	for _, arg := range x.args {
		line = append(line, input.NotFlag(arg))
	}
	if x.aside != "" {
		line = append(line, "--"+asideFlag, x.aside)
	}
	return slices.Concat(line, x.typedFlags(), x.plan.asked(), flags)
}

// typedFlags leaves out a --quick that the PATHs imply.
func (x *pathRepair) typedFlags() []string {
	return x.req.Stated.Where(func(s statement.Statement) bool { return s.Flag != statement.Quick || !x.target.NodeFiles }).Words()
}

// statedForAllLogs returns the statements that hold for the broker's other logs too.
func (x *pathRepair) statedForAllLogs() statement.List {
	return x.req.Stated.Where(func(s statement.Statement) bool {
		return !slices.Contains([]statement.Flag{statement.Topic, statement.Partition, statement.Quick, statement.Manifest}, s.Flag)
	})
}

// repeatWithLogDirs names the log directories in place of a foreign folder such as lost+found, which is gone once it has
// been repaired or removed.
func (x *pathRepair) repeatWithLogDirs() {
	isForeign := func(arg string) bool {
		info, err := os.Stat(arg)
		return err == nil && info.IsDir() && !slices.Contains(x.target.Dirs, arg)
	}
	if slices.ContainsFunc(x.args, isForeign) {
		x.args = x.target.Dirs
		x.target.NodeFiles = false
	}
}

func (x *pathRepair) repeat(flags ...string) string { return visible.Command(x.command(flags...)...) }

// repair plans on dirs. If alone is set, they are partitions, and no other user topic is listed. That is enough unless
// the repair changes the lines of the offset checkpoints.
func (x *pathRepair) repair(ctx context.Context, dirs []string, alone bool) error {
	x.plan.epochsFirst = x.target.EpochFiles && len(x.confirm) == 0
	x.plan.confirm = x.confirm
	x.req.Paths = dirs
	s, err := x.plan.open(ctx, x.app, x.req)
	if err != nil {
		return err
	}
	defer s.close()
	isFullTyped := s.paths.Full
	s.paths.Full = isFullTyped || x.dryRun
	if !slices.ContainsFunc(s.c.LogDirs(), func(d *logdir.LogDir) bool { return d.Collected == nil }) && s.scope.Bundles != "" {
		return exit.Usagef("a bundle cannot be repaired in place").Hint("plan a patch with %s", s.paths.Again("repair", "plan", "--out", "plan.json"))
	}
	if err := x.checkAside(s); err != nil {
		return err
	}
	x.plan.movesAside = s.question != nil && !alone
	if x.plan.movesAside {
		s.inc.Clusters[0].FailedRepairs = x.unapplied
		x.removeBatches = x.askLeaders()
		defer x.removeBatches()
	}
	work := s.planning()
	if len(s.paths.Unfinished) > 0 {
		return x.finish(ctx, work)
	}
	t, err := x.plan.build(ctx, work, nil, nil)
	if errors.Is(err, repair.ErrLeaderChanged) && ctx.Err() == nil {
		x.elections++
		return x.beginAgain(ctx, s)
	}
	if epochfile.Changed(err) && x.attempts.allowsAnother(s) {
		return x.repair(ctx, dirs, alone)
	}
	if need, ok := errors.AsType[*assemble.NeedDetail](err); ok {
		x.app.Fail(exit.Refused)
		return x.print(ctx, work, nil, nil, "NOT YET  the bundles lack batches that this repair needs", runbook.BeforePlan(need, repairrun.WithNewBundles(x.repeat(), x.args, need)))
	}
	if running, ok := errors.AsType[*assemble.Running](err); ok {
		dir := filepath.Clean(s.paths.Typed(running.Dir))
		why := fmt.Errorf("%s: a running broker has locked this directory; nothing was changed. Run this again once it is down", dir)
		return &exit.Failure{Bits: exit.Refused, Err: why, Steps: runbook.BeforePlanOn(&assemble.Running{Dir: dir}, x.repeat(), s.paths.Progress)}
	}
	if _, unknown := errors.AsType[*repair.NeedRelease](err); unknown && alone {
		return x.repairInLogDir(ctx, s)
	}
	if err := work.end(ctx, err); err != nil {
		return err
	}
	state := s.state()
	if len(t.Plan.Actions) > 0 && runbook.ChangesAny(t.Plan, s.opt.Running) && !x.dryRun {
		return &exit.Failure{Bits: exit.Refused, Err: errors.New("--running says that this node runs; nothing was changed. Run this again without that flag once it is down")}
	}
	// The faults are judged as the verdict does. Any that remain make a start risky, and advice on a start assumes a crash.
	triesRunning := !x.hasTriedRunning && s.mayHaveRun() && followsFromCrash(t.Plan, state.Case)
	if triesRunning || (x.plan.leavesNodeAsItIs && state.Case.Class() > verdict.Warning) {
		x.hasTriedRunning = true
		x.plan.leavesNodeAsItIs = triesRunning
		s.progress.Finish()
		x.app.Bits = 0
		return x.repair(ctx, dirs, alone)
	}
	if list := runbook.BeforeRepair(state); len(list) > 0 {
		x.app.Fail(exit.Findings)
		return x.print(ctx, work, nil, nil, "NOT YET  lost+found has files that must be put back before a repair. Nothing was changed", list)
	}
	plan := t.Plan
	if alone && repairrun.NeedsLogDir(plan, x.plan.epochsFirst) {
		return x.repairInLogDir(ctx, s)
	}
	plan.Paths = dirs
	t.InPlace = true
	if err := repairrun.DropInvalidActions(plan); err != nil {
		return err
	}
	const fewFindings = 3
	if x.dryRun && (repairrun.ChangesManyLogs(plan) || len(plan.Left) > fewFindings) {
		s.paths.Full = isFullTyped
		t.ShowsCheckpoints = true
	}
	s.scope.Answer = &runbook.Answer{Case: state.Case} // the steps depend on what this run goes on to do
	guide := &runbook.InPlace{State: runbook.With(state, t.Question()), Repeat: x.repeat, IsStatedDown: x.req.Stated.Last(statement.Down) != ""}
	guide.LogDirs = x.target.LogDirs
	guide.AssumesRunning = x.plan.leavesNodeAsItIs
	guide.NamesEpochFiles = x.target.EpochFiles
	quickly := append([]string{"--" + quickFlag}, x.statedForAllLogs().Words()...)
	if alone || x.req.IsFiltered() {
		guide.Rest = runbook.OnPaths(x.target.LogDirs...)("repair", quickly...)
		guide.Unfiltered = runbook.OnPaths(x.target.LogDirs...)("", x.req.Verbs.Carried(x.statedForAllLogs(), "", nil).Words()...)
	}
	guide.OtherDisks = s.inc.OtherDisks()
	guide.WithOtherDisks = runbook.OnPaths(append(slices.Clone(x.target.LogDirs), "LOGDIR...")...)("repair", quickly...)
	return x.carryOut(ctx, work, t, guide)
}

// followsFromCrash reports whether there is nothing to repair, and the faults may exist only if the node has crashed.
func followsFromCrash(p *plan.Plan, c *verdict.Case) bool {
	isOfFiles := func(left plan.Left) bool { return finding.Code(left.Code) != finding.HangingTransaction }
	return len(p.Actions) == 0 && c.Class() > verdict.Warning && !slices.ContainsFunc(p.Left, isOfFiles)
}

// mayHaveRun reports whether a repair has taken a node to be down, although the verdict assumes that it ran.
func (s *session) mayHaveRun() bool {
	return s.question == nil && slices.ContainsFunc(s.inc.Clusters, func(cl *model.Cluster) bool {
		return slices.ContainsFunc(cl.Brokers, func(b *logdir.Broker) bool { return cl.Disks[b].Window.MayHaveRun })
	})
}

// repairInLogDir gives up the session on partitions alone, and begins again with their log directories.
func (x *pathRepair) repairInLogDir(ctx context.Context, alone *session) error {
	alone.progress.Finish()
	x.app.Bits = 0
	if len(alone.scope.NodeFindings) == 0 { // a new offset checkpoint needs all partitions
		var named []string
		for _, ref := range alone.inc.Refs() {
			named = append(named, ref.Name)
		}
		x.req.Input.Partitions = named // no statement, because the PATHs and the filters imply it
	}
	return x.repair(ctx, x.target.LogDirs, false)
}

// carryOut shows a plan unless --yes allows all of it, applies what the operator allows, and prints the steps.
func (x *pathRepair) carryOut(ctx context.Context, work *planning, t *repairs.RepairPlan, guide *runbook.InPlace) (err error) {
	a := x.app
	p := t.Plan
	isAllowed := guide.MayChange()
	mayChange := func(partition string) bool { // a new offset checkpoint brings the other partitions into the plan
		return isAllowed(partition) && (x.target.Partitions == nil || slices.Contains(x.target.Partitions, partition))
	}
	if err := p.Confirm(x.confirmable(p)...); err != nil && len(p.Actions) > 0 {
		return exit.Usagef("--confirm: %v", err)
	}
	needless, fetched := guide.Needless()
	t.Fetched = fetched
	if len(needless) > 0 {
		a.Fail(exit.Findings)
		if err := p.Select(nil, needless); err != nil {
			return err
		}
		guide.JudgeAgain()
	}
	if err := x.checkRoomAside(p, guide); err != nil {
		return err
	}
	keepsEnds := guide.KeepsEnds()
	if guide.Case.Asked.Survey != nil {
		a.Fail(verdict.StatusOf(guide.Case.Gone.Partitions > 0, slices.ContainsFunc(guide.Case.Asked.Uncompared(), isKeptByStart)))
	}
	t.KeepsEnds = keepsEnds
	// Offer changes which actions count as confirmed, so it has to follow the text of the plan.
	mustWait := slices.ContainsFunc(p.Actions, func(a plan.Action) bool { return a.ChangesLogs() && !mayChange(a.Partition) })
	if x.yes && !mustWait && t.NeedsNoReview() {
		x.unshown = t
	} else if !a.JSON {
		if err := cmp.Or(t.Print(a.Output()), a.Flush()); err != nil {
			return err
		}
	}
	offered := repairrun.Offer(p, mayChange)
	withheld := len(p.Actions) - len(offered)
	if withheld > 0 && !a.JSON {
		why := words.Quantity(withheld, "action") + " must wait, because segments are changed only after the replicas have been compared and their records kept"
		fmt.Fprintf(a.Output(), "\n%s\n", strings.Join(steps.Wrap("NOT YET  ", why), "\n"))
	}
	applies := !x.dryRun && x.agrees(ctx, offered)
	if keepsEnds {
		isOnlyWork := len(offered) == 0 && !x.dryRun
		guide.WaitsToKeep = !applies && (!isOnlyWork || !x.agreesToKeep(ctx))
	}
	if keepsEnds && !guide.WaitsToKeep {
		x.keepEnds(ctx, guide)
		guide.JudgeAgain()
		applies = applies && !guide.HasOnlyCopies()
	}
	if applies {
		if err := refuseUnwritable(p, runbook.OnPaths(p.Paths...)("repair plan", slices.Concat(x.typedFlags(), []string{"--out", "plan.json"})...), "plan.json"); err != nil {
			return err
		}
		opt := apply.Options{InPlace: true, LeaveTails: x.plan.epochsFirst || t.LeavesTails(), Command: x.command("--yes"), Aside: x.aside}
		askAgain(ctx, work.s, guide, &opt)
		if x.plan.leaders != nil {
			opt.Fetched = x.plan.leaders.Files
		}
		guide.Done, err = applyPlan(ctx, a, p, opt)
		if ctx.Err() == nil && x.giveUpRepairs(p, guide.Case.Asked.Survey, err) {
			return x.beginAgain(ctx, work.s)
		}
		if failed, isFailed := errors.AsType[*apply.Failed](err); isFailed {
			return &exit.Failure{Bits: exit.Findings, Err: fmt.Errorf("%w. Nothing was changed", err), Steps: runbook.AfterFailedRepair(p, failureOf(failed), x.command())}
		}
		if refusal, isRefused := errors.AsType[*apply.Refused](err); isRefused && refusal.IsByCluster {
			return &exit.Failure{Bits: exit.Refused, Err: refusal, Steps: runbook.AfterClusterChange(x.repeat())}
		}
		if err != nil {
			return err
		}
		guide.JudgeAgain()
		ctx = a.Committed(ctx)
		if guide.Case.Asked.Survey != nil { // the start is known to complete those logs
			guide.Done.NotDone = lists.Without(guide.Done.NotDone, func(left plan.NotDone) bool { return slices.Contains(needless, left.ID) })
		}
		explainNotDone(guide.Done, offered, needless)
		offered = slices.DeleteFunc(offered, (*plan.Action).Carried)
	}
	if len(offered)+withheld+p.Findings() > 0 {
		a.Fail(exit.Findings)
	}
	list := guide.Steps(offered)
	if guide.Metadata.OneDisk.IsEmpty {
		a.Fail(exit.Incomplete)
	} else if guide.Case.Asked.Survey != nil && !list.Has(steps.Start) && list.Next() >= 0 {
		a.Fail(exit.Findings)
	} else if len(offered)+withheld == 0 && guide.IsHealedByStart() {
		a.Bits &^= exit.Findings
	}
	list = runbook.WithWarningAsText(list)
	if a.Bits == 0 && runbook.LeavesDoubt(list) {
		a.Fail(exit.Incomplete)
	}
	if work.s.showsShortWay() {
		list = guide.ShortWay(list)
	}
	return x.print(ctx, work, p, guide.Done, words.When(len(p.Actions) > 0, words.If(x.kept == nil, "Nothing was changed.", "No log was changed.")), list)
}

// explainNotDone gives the true reason for the actions that were never offered.
func explainNotDone(done *plan.Done, offered []*plan.Action, needless []string) {
	isOffered := map[string]bool{}
	for _, a := range offered {
		isOffered[a.ID] = true
	}
	for left := range lists.Pointers(done.NotDone) {
		isInPlan := slices.ContainsFunc(done.Plan.Actions, func(a plan.Action) bool { return a.ID == left.ID })
		switch {
		case slices.Contains(needless, left.ID):
			left.Why = "that part of the log is fetched again instead, from the leader"
		case isInPlan && !isOffered[left.ID]:
			left.Why = "the replicas must first be compared, and their records kept"
		}
	}
}

// agrees asks for the offered actions, and reports whether any is to be applied. Those that need confirmation get a
// question for each kind.
func (x *pathRepair) agrees(ctx context.Context, offered []*plan.Action) bool {
	if x.yes || !x.app.CanAsk() {
		return x.yes && slices.ContainsFunc(offered, (*plan.Action).Carried)
	}
	return repairrun.Interview(offered, func(question string) bool { return x.app.Ask(ctx, question) }) && ctx.Err() == nil
}

// finish completes an interrupted repair.
func (x *pathRepair) finish(ctx context.Context, work *planning) error {
	a := x.app
	s := work.s
	s.progress.Finish()
	u := apply.FindUnfinished(s.c)[0]
	possible := u.HasJournal && !u.Undoing && !x.dryRun
	agreed := possible && (x.yes || a.CanAsk() && a.Ask(ctx, "Finish the interrupted repair?"))
	if !agreed {
		return x.print(ctx, work, nil, nil, "Nothing was changed.", runbook.AfterInterruption(page.Commands(s.paths)))
	}
	done, err := u.FinishWith(ctx, askBeforeFinishing(s))
	if err != nil {
		return applyFailure(ctx, err)
	}
	a.Bits = 0 // they describe the half-changed directory
	if !done.Complete() {
		a.Fail(exit.Findings)
	}
	return x.print(a.Committed(ctx), work, nil, done, "", steps.List{runbook.GoOn(x.repeat())})
}

// print ends the output with the result, or else with a remark, and with the steps. plan and done may be nil.
func (x *pathRepair) print(ctx context.Context, work *planning, plan *plan.Plan, done *plan.Done, remark string, list steps.List) error {
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	work.s.progress.Finish()
	return work.print(ctx, "repair", func(j *report.JSON) {
		if plan != nil {
			j.RepairPlan(plan)
		}
		if x.kept != nil {
			j.Line(prestartLineOf(x.kept))
		}
		if done != nil {
			j.Applied(done)
		}
		j.Steps(list)
	}, func(w io.Writer) error {
		if done != nil {
			if x.unshown == nil {
				fmt.Fprintln(w)
			}
			return (&repairs.Applied{Done: done, Remaining: &list, Brief: !work.s.paths.Full, Unshown: x.unshown}).Print(w)
		}
		_, err := fmt.Fprintln(w, strings.Join(list.After([]string{remark}, true), "\n"))
		return err
	})
}
