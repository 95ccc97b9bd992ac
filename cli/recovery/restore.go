package recovery

import (
	"context"
	"errors"
	"slices"

	"kafsck/cli/console"
	"kafsck/internal/exit"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/verdict/runbook"
)

const executeFlag = "--execute"

// restore makes a dry run, and then takes the steps of kafsck-restore until they lead back to the folder. Only the
// first change can do without a person, so a restore that makes no progress cannot loop.
func (r *recovery) restore(ctx context.Context, t *task.Restore, group steps.List) error {
	if r.Bootstrap == "" {
		again := runbook.Repeat("The next step works on the running cluster. Name any broker in place of HOST:9092.", r.Again+" --bootstrap-server HOST:9092")
		again.Instead = slices.Concat([]steps.Alternative{{Text: "Or take it by hand:", Command: group[0].Command}}, group[0].Instead)
		return &halt{bits: exit.Findings, steps: steps.List{again}}
	}
	if err := r.findRestorer(ctx); err != nil {
		return err
	}
	e, err := r.evidence()
	if err != nil {
		return err
	}
	r.verdict = ""
	path := t.Path
	if !console.Within(path, r.Folder) { // a plan names the folder as it was called then
		path = r.Folder
	}
	flags := t.Flags
	stopped := false
	for {
		result, code, err := r.callRestore(ctx, e, path, flags)
		if err != nil {
			return err
		}
		r.block(result.Text...)
		next, err := r.nextCall(ctx, result.List(), code != 0)
		if h, halted := errors.AsType[*halt](err); halted && code > exit.Findings && code < exit.Usage {
			h.bits = code
		}
		switch {
		case err != nil:
			return err
		case next == nil && code > exit.Findings:
			return &exit.Failure{Bits: code, Err: errors.New("kafsck-restore cannot go on, for the reason above")}
		case next == nil:
			if stopped && !r.todo.Has(steps.Clients) {
				r.todo = slices.Concat(steps.List{runbook.AfterStops()}, r.todo)
			}
			return nil
		}
		stopped = stopped || next.Stops
		flags = append(slices.DeleteFunc(slices.Clone(flags), func(flag string) bool { return flag == executeFlag }), next.Flags...)
	}
}

// nextCall takes the steps of kafsck-restore up to one that calls it again. It returns nil if there is none.
func (r *recovery) nextCall(ctx context.Context, list steps.List, hasFailed bool) (*task.Restore, error) {
	list = slices.DeleteFunc(list, func(s steps.Step) bool { return s.Kind == steps.Close })
	for i, s := range list {
		call, calls := s.Task.(*task.Restore)
		switch {
		case calls && i > 0 && !slices.Contains(call.Flags, executeFlag): // a dry run after the person's remedies
			return call, nil
		case calls:
			if r.app.CanAsk() && hasFailed {
				r.say("%s", s.Text)
			}
			question := words.When(call.Stops, "The applications that have to stop must be down first. ") + "Do this on the running cluster now?"
			if call.Idle {
				question = "Nothing needs to change on the cluster. Check it once more, and write the receipts?"
			}
			return call, r.confirm(ctx, question, call.Harmless && !hasFailed, list[i:i+1])
		case s.Kind == steps.UndoSetting:
			r.notice(s, &task.Notice{Lasting: true})
			continue
		case !r.app.CanAsk():
			return nil, r.pause(list[i:], goOn)
		}
		chosen, err := r.offer(ctx, list[i:i+1])
		if call, calls := chosen.(*task.Restore); calls || err != nil {
			return call, err
		}
	}
	return nil, nil
}
