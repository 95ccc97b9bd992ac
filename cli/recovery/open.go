package recovery

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"kafsck/cli/folder"
	"kafsck/cli/statement"
	"kafsck/internal/exit"
	"kafsck/internal/outfile"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/verdict/runbook"
)

// lockPatience lets the kafsck-restore of a killed run write its receipt.
const lockPatience = 15 * time.Second

// open gets the first steps, from the folder or else from new evidence. A healthy cluster gets no folder.
func (r *recovery) open(ctx context.Context) (isIncident bool, err error) {
	f, err := r.existingFolder()
	if err != nil {
		return false, err
	}
	if r.isClosed() {
		return true, r.revisit(ctx, f)
	}
	r.held = runbook.BeforeVerdict()
	if err := r.loadNodes(); err != nil {
		return false, err
	}
	if len(f.Rounds) == 0 {
		return r.begin(ctx)
	}
	if err := r.enter(ctx); err != nil {
		return false, err
	}
	r.resumesFirstRound = len(f.Rounds) == 1
	stated := statementsFor(f, r.Stated)
	if err := r.leaveOutDead(ctx, stated); err != nil {
		return false, err
	}
	return true, r.judge(ctx, stated.Words()...)
}

// leaveOutDead collects new evidence if a node has been declared dead since the newest evidence, which still has its disks.
func (r *recovery) leaveOutDead(ctx context.Context, stated statement.List) error {
	dead := stated.Where(func(s statement.Statement) bool { return s.Flag == statement.Dead })
	if len(dead) == 0 {
		return nil
	}
	e, err := r.evidence()
	if err != nil {
		return err
	}
	isNews := func(s statement.Statement) bool {
		_, wasCollected := e.nodes[s.BrokerID()]
		return wasCollected && !slices.Contains(e.stated, s)
	}
	if !slices.ContainsFunc(dead, isNews) {
		return nil
	}
	e.stated = slices.Concat(e.stated, dead)
	dir, err := r.collect(ctx, e.nextDir, e, new(task.Collect), nil)
	if err != nil {
		return err
	}
	return r.addRound(dir)
}

// revisit judges a closed folder. After a later restore, it needs another closing check, which is left to a person.
func (r *recovery) revisit(ctx context.Context, f *folder.Folder) error {
	if err := r.judge(ctx); err != nil {
		return err
	}
	if r.todo.Has(steps.Close) {
		r.showVerdict()
		return &halt{bits: exit.Findings, steps: r.todo}
	}
	if note := f.UnusedEvidence(r.Stated); note != "" {
		r.app.Complain("note: %s", note)
	}
	_, next := folder.Beside(filepath.Dir(r.Folder), f.ClusterID)
	r.say("%s is closed, so no node was asked. For a new fault, name a new folder, such as %s.", r.Folder, next)
	return nil
}

// existingFolder returns a folder without rounds if there is none yet.
func (r *recovery) existingFolder() (*folder.Folder, error) {
	if folder.Is(r.Folder) {
		return folder.Open(r.Folder)
	}
	entries, err := os.ReadDir(r.Folder)
	if errors.Is(err, fs.ErrNotExist) {
		_, err = os.Stat(filepath.Dir(r.Folder))
	}
	switch {
	case err != nil:
		return nil, exit.Usagef("%s cannot be the folder of an incident: %v", r.Folder, err)
	case len(entries) > 0:
		return nil, exit.Usagef("%s is neither empty nor the folder of an incident", r.Folder).Hint("name a new folder, such as incident-1")
	}
	return new(folder.Folder), nil
}

// statementsFor leaves out what was said about earlier evidence. A command line is repeated after the start, when its
// --stopped is no longer true, and its --accept-loss must not give up more.
func statementsFor(f *folder.Folder, typed statement.List) statement.List {
	return typed.Where(func(s statement.Statement) bool {
		return !slices.ContainsFunc(f.Statements, func(old folder.Stored) bool { return old.Statement == s && old.Round < f.Latest().Number() })
	})
}

// enter locks the folder, and makes it remember the nodes.
func (r *recovery) enter(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, lockPatience)
	defer cancel()
	r.lock, err = outfile.Lock(ctx, r.Folder)
	if errors.Is(err, context.DeadlineExceeded) {
		return exit.Refusedf("another kafsck recover, or its kafsck-restore, is working on %s", r.Folder)
	}
	if err != nil {
		return err
	}
	return r.rememberNodes()
}

// begin collects the first evidence, and judges it.
func (r *recovery) begin(ctx context.Context) (isIncident bool, err error) {
	path, err := filepath.Abs(r.Folder)
	if err != nil {
		return false, err
	}
	bundles, err := r.collect(ctx, path+".new", &evidence{stated: r.Stated}, new(task.Collect), nil)
	if err != nil {
		return false, err
	}
	defer bundles.Discard()
	r.sayCollected()
	inputs := []string{bundles.Stage()}
	needsNoFolder := func(s statement.Statement) bool { return s.Flag != statement.KeepLimit }
	flags := append(r.Stated.Where(needsNoFolder).Words(), r.pastIncidents()...)
	first, err := r.answer(ctx, &task.Run{Verb: task.Verdict, Flags: flags, Paths: inputs})
	if err != nil {
		return false, err
	}
	r.verdict = first.text
	work := slices.DeleteFunc(first.steps, func(s steps.Step) bool { return s.Kind == steps.Keep })
	if first.bits == 0 && !runbook.IsOpen(work) {
		r.showVerdict()
		r.say("There is nothing to recover. Nothing was changed, and no folder was made.")
		return false, nil
	}
	r.warnOfStart(work)
	logs, err := r.firstLogs(ctx)
	if err != nil {
		return false, err
	}
	defer logs.discard()
	if logs.dir != nil {
		if first, err = r.answer(ctx, &task.Run{Verb: task.Verdict, Flags: append(flags, logs.flags()...), Paths: inputs}); err != nil {
			return false, err
		}
	}
	r.firstVerdict = first.text
	flags = slices.Concat(r.Stated.Words(), logs.flags(), []string{"--keep", r.Folder})
	if err := r.runVerb(ctx, &task.Run{Verb: task.Verdict, Flags: flags, Paths: inputs}); err != nil {
		return false, err
	}
	r.verdict = ""
	if !r.fetchesEnds() {
		r.showFirstVerdict()
	}
	r.isFresh = true
	r.seenDown = true
	r.say("Kept the evidence in %s.", r.Folder)
	return true, r.enter(ctx)
}

// pastIncidents returns the flags for the closed incidents beside the folder, which the folder will find by itself.
func (r *recovery) pastIncidents() (flags []string) {
	id := r.clusterID()
	list := folder.Siblings(r.Folder, id)
	for _, f := range list {
		switch {
		case id == "" || len(f.Rounds) == 0:
		case f.Closed():
			flags = append(flags, "--known", f.Path)
		default:
			r.app.Complain("warning: %s is an open incident of this cluster, and only it has what was kept then", f.Path)
		}
	}
	return flags
}
