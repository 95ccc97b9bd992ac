package recovery

import (
	"cmp"
	"context"
	"slices"

	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/runbook"
)

// warnOfStart prints the part of the first verdict that cannot wait for its figures.
func (r *recovery) warnOfStart(list steps.List) {
	if word, brokers := runbook.Warning(list); word != "" {
		r.say("%s %s.", word, brokers)
	} else if len(list) > 0 && list[0].Kind == steps.KeepStopped {
		r.say("%s", list[0].Text)
	}
}

// fetchesEnds reports whether the next step fetches the ends of the logs, or judges them. Quick bundles alone can miss
// most of a loss.
func (r *recovery) fetchesEnds() bool {
	if len(r.todo) == 0 {
		return r.hasNewEnds
	}
	switch t := r.todo[0].Task.(type) {
	case *task.Supplement:
		return true
	case *task.Run:
		onlyJudges := t.Verb == task.Verdict && !t.Ask && !slices.Contains(t.Flags, "--close")
		return r.hasNewEnds && onlyJudges
	}
	return false
}

// showFigures prints the first verdict once the ends of the logs have arrived.
func (r *recovery) showFigures(ctx context.Context) error {
	if r.firstVerdict == "" || r.fetchesEnds() {
		return nil
	}
	if r.hasNewEnds {
		o, err := r.answer(ctx, &task.Run{Verb: task.Verdict})
		if err != nil {
			return err
		}
		r.verdict = o.text
	}
	r.showFirstVerdict()
	return nil
}

// showFirstVerdict prints the first verdict or a newer one, unless that has been done.
func (r *recovery) showFirstVerdict() {
	if r.firstVerdict == "" {
		return
	}
	r.verdict = cmp.Or(r.verdict, r.firstVerdict)
	r.firstVerdict = ""
	r.showVerdict()
}
