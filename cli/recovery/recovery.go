// Package recovery is kafsck recover. It takes the runbook's steps by their tasks, and shows a person those that have
// none. All its state is in the incident's folder and on the nodes, so it can be killed, and can take turns with an
// operator who works by hand.
package recovery

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"

	"kafsck/cli/console"
	"kafsck/cli/remote"
	"kafsck/cli/statement"
	"kafsck/internal/exit"
	"kafsck/internal/lists"
	"kafsck/internal/quietterm"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/attempts"
)

// Options are the command line.
type Options struct {
	Folder string
	// NodesFile is "" if the folder is to supply the nodes.
	NodesFile       string
	Via             remote.Via
	Bootstrap       string
	Yes, Quick      bool
	QuickProbeBytes int64
	Stated          statement.List
	// NodeBinary is kafsck for the nodes of another platform, or nil.
	NodeBinary *remote.Binary
	// Again is the command that repeats this run.
	Again string
	Verbs Verbs
}

// recovery is one run.
type recovery struct {
	Options
	*screen
	app    *console.App
	client *remote.Client
	nodes  []*node
	lock   *os.File
	// restorer is the path of kafsck-restore, once it has been found.
	restorer string

	// todo are the steps that remain of the present list, and held its warnings against a start.
	todo, held steps.List
	// current are the steps that are being taken.
	current steps.List
	// lasting are the notices that are repeated at the end.
	lasting steps.List
	// attempts are the lists of steps that this run has followed, and the rounds of evidence that it has added.
	attempts attempts.List

	// isFresh is set once this run has collected evidence, or found it unchanged. isOutdated is set if a person has
	// changed something since.
	isFresh, isOutdated bool
	// seenDown is set if this run has seen the nodes that wait for a start.
	seenDown bool
	// hasWaited is set once a person has had reason to type although there was no question.
	hasWaited bool
	// firstVerdict is the text of that verdict until it or a newer one is shown. hasNewEnds is set if ends of logs have
	// arrived since the newest verdict.
	firstVerdict string
	hasNewEnds   bool
	// resumesFirstRound is set while the only evidence is that of an earlier run, which may have been killed before it
	// showed the figures.
	resumesFirstRound bool
	// planText describes the plan that this run has made, and confirmed is the id of the one that may be applied.
	planText, confirmed string
}

// Run takes steps until the incident is closed, or until it needs a person who is not there.
func Run(ctx context.Context, a *console.App, o Options) error {
	r := &recovery{Options: o, screen: newScreen(a), app: a, client: remote.NewClient(o.Via, o.NodeBinary)}
	quietterm.Restore() // for the programs that this starts
	a.Aftermath = "run the same command again to go on"
	defer func() { r.lock.Close() }()
	err := r.run(ctx)
	if ctx.Err() != nil {
		return exit.ErrInterrupted
	}
	r.showFirstVerdict()
	return r.end(err)
}

func (r *recovery) run(ctx context.Context) error {
	isIncident, err := r.open(ctx)
	if err != nil || !isIncident {
		return err
	}
	for !r.isClosed() {
		if err := r.showFigures(ctx); err != nil {
			return err
		}
		if len(r.todo) == 0 {
			err = r.judge(ctx)
		} else {
			r.current = r.next()
			err = r.take(ctx, r.current)
		}
		if err == nil {
			r.current = nil
		}
		if errors.As(err, new(deadEnd)) {
			err = r.leaveDeadEnd(ctx, err)
		}
		if err != nil && !errors.Is(err, errReplaced) {
			return err
		}
	}
	return r.conclude(ctx)
}

// deadEnd wraps an error that only other evidence can remove.
type deadEnd struct{ error }

func (d deadEnd) Unwrap() error { return d.error }

// leaveDeadEnd returns nil if the nodes have changed since an earlier run collected them.
func (r *recovery) leaveDeadEnd(ctx context.Context, cause error) error {
	replaced, err := r.refresh(ctx, nil)
	if err != nil || replaced {
		r.attempts = nil
		return err
	}
	r.showVerdict()
	return cause
}

// next removes the marked step from the list, with those that share its task. Steps for a person come together too, up
// to one that offers a choice.
func (r *recovery) next() steps.List {
	first := r.todo[0]
	joins := func(s steps.Step) bool {
		if first.Task != nil {
			return s.Task == first.Task
		}
		return isChore(first) && isChore(s)
	}
	n := 1
	for n < len(r.todo) && joins(r.todo[n]) {
		n++
	}
	group := slices.Clone(r.todo[:n])
	r.todo = r.todo[n:]
	return group
}

func isChore(s steps.Step) bool {
	needsMore := len(s.Instead) > 0 || s.Continues || s.Kind == steps.Stop
	return s.Task == nil && !needsMore
}

func (r *recovery) take(ctx context.Context, group steps.List) error {
	switch t := group[0].Task.(type) {
	case *task.Run:
		if t.Ask {
			return r.leaveToPerson(ctx, group)
		}
		if slices.ContainsFunc(group[0].Instead, addsServerLogs) {
			if added, err := r.addServerLogs(ctx); added || err != nil {
				return err
			}
		}
		return r.runVerb(ctx, t)
	case *task.Collect:
		return r.collectAgain(ctx, t, brokersOf(group))
	case *task.Supplement:
		return r.supplement(ctx, t, group)
	case *task.ServerLogs:
		_, err := r.addServerLogs(ctx)
		return err
	case *task.WritePatches:
		return r.writePatches(ctx, t, group)
	case *task.ApplyPatches:
		return r.applyPatches(ctx, t, group)
	case *task.AwaitStart:
		return r.awaitStart(ctx, *t, group)
	case *task.Restore:
		return r.restore(ctx, t, group)
	case *task.Notice:
		r.notice(group[0], t)
		return nil
	}
	return r.leaveToPerson(ctx, group)
}

func brokersOf(group steps.List) (ids []int32) {
	for _, s := range group {
		ids = append(ids, s.Brokers...)
	}
	return lists.Distinct(ids)
}

// follow replaces the remaining steps with those that a verb has given. Every round of the loop passes through here, so
// this is what ends one that makes no progress.
func (r *recovery) follow(list steps.List) error {
	first := list.Next()
	if first < 0 {
		first = len(list)
	}
	r.held = list[:first]
	r.current = nil
	r.todo = slices.DeleteFunc(slices.Clone(list[first:]), func(s steps.Step) bool { return s.IsLater })
	for s := range lists.Pointers(r.todo) {
		s.Instead = lists.Without(s.Instead, func(a steps.Alternative) bool { return a.Repeats })
	}
	attempt := attempts.OfSteps(r.todo)
	if r.attempts.HadNoEffect(attempt) && !r.isClosed() {
		return r.stuck()
	}
	r.attempts = append(r.attempts, attempt)
	return nil
}

func (r *recovery) stuck() error {
	cause := errors.New("no step is left, but the incident is not closed")
	if len(r.todo) > 0 {
		cause = fmt.Errorf("the step %q keeps coming back, so taking it again would not help", r.todo[0].Title)
	}
	return deadEnd{&halt{bits: exit.Incomplete, cause: cause, steps: steps.List{r.byHand()}}}
}

// notice shows a step once, and does not wait for it.
func (r *recovery) notice(s steps.Step, t *task.Notice) {
	if !r.isNew(s.Text) {
		return
	}
	r.showSteps(steps.List{s})
	if t.Lasting {
		r.lasting = append(r.lasting, s)
	}
}
