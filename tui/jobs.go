package tui

import (
	"context"
	"slices"

	tea "github.com/charmbracelet/bubbletea"

	"kafsck/tui/ui"
)

// job is a running task.
type job struct {
	*ui.Meter
	ctx     context.Context
	stop    context.CancelFunc
	stopped bool // the user stopped the job
	owner   *entry
	gen     int
}

// taskResult is the result of a task, addressed to the screen that asked.
type taskResult struct {
	job   *job
	value any
}

// launch runs w for e.
func (a *app) launch(e *entry, w ui.Task) {
	if w == nil {
		return
	}
	ctx, cancel := context.WithCancel(e.ctx)
	j := &job{stop: cancel, owner: e, gen: e.gen}
	j.ctx, j.Meter = ui.WithMeter(ctx, &a.running)
	a.jobs = append(a.jobs, j)
	a.runStep(j, w)
}

// runStep runs w, a task or its next step, as part of the running job j.
func (a *app) runStep(j *job, w ui.Task) {
	a.runInBackground(j.ctx, func(ctx context.Context) any { return taskResult{j, ui.RunTask(ctx, w)} })
}

// deliver hands a result to its screen, unless it is stale.
func (a *app) deliver(m taskResult) {
	value, to := m.value, m.job.owner
	next, goesOn := value.(ui.Partial)
	if goesOn {
		value = next.Value
	}
	if c, ok := value.(ui.Crash); ok {
		a.crash(c)
		return
	}
	if m.job.gen != to.gen || to.ctx.Err() != nil {
		m.job.stop()
		return
	}
	switch _, failed := value.(error); {
	case goesOn && !m.job.stopped:
		a.runStep(m.job, next.Next)
	case m.job.stopped && (goesOn || failed || value == nil): // otherwise the task finished before the user stopped it
		a.finish(m.job)
		value = ui.ErrStopped
	default:
		a.finish(m.job)
	}
	if err, failed := value.(error); failed {
		to.failed = ui.CauseFirst(err)
		value = to.failed
	}
	switch v := value.(type) {
	case nil:
	case ui.Callback:
		to.Run(v())
	default:
		if r, ok := to.screen.(ui.Receiver); ok {
			to.Run(r.Deliver(v, to))
		}
	}
}

// runInBackground runs w for the root. Its result is a notice for the status line.
func (a *app) runInBackground(ctx context.Context, w ui.Task) {
	a.pending = append(a.pending, func() tea.Msg {
		a.running.Add(1)
		defer a.running.Add(-1)
		return ui.RunTask(ctx, w)
	})
}

// finish removes a job from the list.
func (a *app) finish(j *job) {
	j.stop()
	a.jobs = slices.DeleteFunc(a.jobs, func(o *job) bool { return o == j })
}

// cancelJobs stops the jobs of e.
func (a *app) cancelJobs(e *entry) {
	for _, j := range slices.Clone(a.jobs) {
		if j.owner == e {
			a.finish(j)
		}
	}
}

// stopJobs stops all running jobs and reports whether there were any.
func (a *app) stopJobs() bool {
	for _, j := range a.jobs {
		j.stopped = true
		j.stop()
	}
	return len(a.jobs) > 0
}
