package apply

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"kafsck/internal/words"
)

// runInPlace changes the roots themselves.
//
//	hold     the log directory of each root, for the whole run
//	prepare  the new files in the backups, verified as the tree that they would make; the reserves; the journals
//	move     originals into the backups, new files to their places, and splices of segments
//
// A run that is killed before the last journal is complete has changed nothing and begins anew.
// Killed later, it is finished by the same command, or reverted by Undo.
func (x *run) runInPlace(ctx context.Context) (*Done, error) {
	defer x.removeUnusedRoots()
	written, err := x.locateRoots()
	if err != nil {
		return nil, err
	}
	var dirs []string
	for _, r := range written {
		dirs, x.done.Backups = append(dirs, logDirOf(r.host, r.Partition)), append(x.done.Backups, string(r.backup))
	}
	release, err := holdDirs(dirs)
	if err != nil {
		return nil, err
	}
	defer release()
	list, err := x.journals(written)
	if err != nil {
		return nil, err
	}
	if list != nil {
		return x.finishEarlierRun(ctx, list)
	}
	for _, dir := range dirs {
		if other := unfinishedIn(dir); other != nil {
			return nil, refused("%s has an unfinished repair, of plan %s. Finish it, or revert it with kafsck repair undo; nothing was changed", dir, other.Plan)
		}
	}
	if err := x.refuseIfWritten(ctx, dirs); err != nil {
		return nil, err
	}
	began := false
	if list, err = x.prepare(ctx, written); err == nil {
		began, err = forward.follow(x.sys, list, func() error { return cmp.Or(x.stillListed(), x.mayRefetch(list), ctx.Err()) })
	}
	switch {
	case err == nil:
		return &x.done, nil
	case began:
		return nil, halfway(err, list[0].dir)
	case errors.Is(err, syscall.ENOSPC):
		err = &NoSpace{Err: err, Dirs: dirs, Bytes: x.l.cost(true).FreeBytes, Command: x.opt.Command}
	}
	return nil, x.dropBackups(written, err)
}

// locateRoots finds the roots that change on this machine, and their backups. It creates each new root at its Place,
// which is then repaired like any other.
func (x *run) locateRoots() (written []*root, err error) {
	for _, r := range x.l.roots {
		if !r.written {
			continue
		}
		isNew := r.New
		if isNew {
			r.Path = filepath.FromSlash(r.Place)
			r.New = false
			if r.Place == "" {
				return nil, refused("this plan creates a new directory, so it cannot be applied in place; use --out; nothing was written")
			}
		}
		r.host, err = realPath(r.Path)
		if errors.Is(err, fs.ErrNotExist) { // an interrupted run may have moved it aside
			r.host, err = realPath(filepath.Dir(filepath.Clean(r.Path)))
			r.host = filepath.Join(r.host, filepath.Base(r.Path))
			if isNew && err == nil {
				x.created = append(x.created, r.host)
				err = makeInherited(x.sys, r.host)
			}
		} else if isNew && x.l.plan.Patch == nil {
			if entries, err := os.ReadDir(r.host); err == nil && len(entries) == 0 {
				x.created = append(x.created, r.host) // the plan did not find it, so a run that was killed before its journal has created it
			}
		}
		switch {
		case errors.Is(err, fs.ErrNotExist) && isNew:
			return nil, refused("%s cannot be created, because its folder does not exist. Create that folder, or update the \"place\" under \"roots\" in the plan; nothing was written", r.Place)
		case errors.Is(err, fs.ErrNotExist):
			return nil, absent(r)
		case err != nil:
			return nil, err
		}
		r.backup, written = backupOf(r, x.l.plan.ID), append(written, r)
	}
	return written, nil
}

// removeUnusedRoots removes the roots that this run has created, unless a journal needs them.
func (x *run) removeUnusedRoots() {
	for _, dir := range x.created {
		if len(backupsAround(dir)) == 0 {
			_ = x.sys.Remove(dir) // an empty directory that stays does no harm, and the next run uses it
		}
	}
}

// journals returns the journals of an earlier run, or nil if no run completed all of them.
func (x *run) journals(written []*root) (list []*journal, err error) {
	var incomplete backup
	for _, r := range written {
		j, err := readJournal(r.backup)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			incomplete = r.backup
			continue
		case err != nil:
			return nil, err
		case j.State == stateUndo || j.State == stateGone:
			return nil, refused("an undo of this plan is incomplete; finish it with kafsck repair undo %s; nothing was changed", j.dir)
		case j.State == stateStage:
			incomplete = r.backup
		}
		list = append(list, j)
	}
	if incomplete == "" {
		return list, nil
	}
	for _, r := range written {
		if held, err := r.backup.holdsOriginals(); err != nil {
			return nil, err
		} else if held {
			return nil, refused("an earlier run of this plan left originals in %s, but the journal of %s is missing. Move that folder back to where it was; nothing was changed", r.backup, incomplete)
		}
	}
	for _, j := range list {
		if j.changedRoot() {
			return nil, refused("this plan was already applied to %s, but the journal of %s is missing. Move that folder back to where it was; nothing was changed", j.Root, incomplete)
		}
		x.created = slices.Compact(slices.Sorted(slices.Values(append(x.created, j.CreatedRoots...))))
	}
	return nil, nil
}

// finishEarlierRun completes an interrupted run. If the earlier run had finished, it only confirms the result.
func (x *run) finishEarlierRun(ctx context.Context, list []*journal) (*Done, error) {
	complete := allIn(list, stateDone)
	shut := slices.ContainsFunc(list, (*journal).isShut)
	var hasLocks bool
	began, err := forward.follow(x.sys, list, func() error {
		hasLocks = true
		if complete && shut { // nothing is left to move, and a node whose gate is open may have run
			return nil
		}
		if allIn(list, stateReady) {
			if err := x.mayRefetch(list); err != nil {
				return err
			}
		}
		return cmp.Or(unchanged(ctx, list, words.If(complete, notAgain, goOn)), ctx.Err())
	})
	note := words.If(complete && !shut, "this repair was already applied, and nothing has changed since", "an interrupted earlier run has now been completed")
	_, refusal := errors.AsType[*Refused](err)
	switch brokerRuns := refusal && !hasLocks; {
	case brokerRuns && complete && !shut: // a refusal would make the operator stop it for nothing
		note = "this repair was already applied, and the broker has been started since"
	case err != nil && (began || !refusal):
		return nil, halfway(err, list[0].dir)
	case err != nil:
		return nil, err
	}
	var earlier Done
	if b, err := os.ReadFile(list[0].dir.file(reportName)); err == nil && json.Unmarshal(b, &earlier) == nil {
		x.done.Carried, x.done.NotDone, x.done.Files, x.done.Dropped, x.done.Starts = earlier.Carried, earlier.NotDone, earlier.Files, earlier.Dropped, earlier.Starts
	}
	x.note("%s", note)
	return &x.done, nil
}

// dropBackups removes the backups of a run that ended before it changed a root.
func (x *run) dropBackups(written []*root, err error) error {
	var failed error
	for _, r := range written { // journals go first, because nothing is moved while one is missing
		failed = cmp.Or(failed, removeIfPresent(x.sys, r.backup.file(journalName)))
	}
	for _, r := range written {
		if failed == nil && r.backup.exists() {
			failed = r.backup.remove(x.sys)
		}
	}
	if failed != nil {
		return &incomplete{err, fmt.Sprintf("nothing was changed, but files remain in %s: %v", strings.Join(x.done.Backups, ", "), failed)}
	}
	return err
}

// NoSpace is the error for a repair in place that has found a disk full before it changed anything.
type NoSpace struct {
	Err error
	// Dirs are the log directories of the repair, and Bytes is about how much free space it needs.
	Dirs  []string
	Bytes int64
	// Command is Options.Command.
	Command []string
}

func (e *NoSpace) Error() string {
	return fmt.Sprintf("%v; the repair needs about %d KiB of free space, as df counts it, and nothing was changed", e.Err, e.Bytes>>10)
}

func (e *NoSpace) Unwrap() error { return e.Err }

// incomplete is an error together with a description of what the run left behind.
type incomplete struct {
	err  error
	left string
}

func (e *incomplete) Error() string { return e.err.Error() + "; " + e.left }
func (e *incomplete) Unwrap() error { return e.err }

// Left describes what remains on disk if a signal ended the run.
func (e *incomplete) Left() string { return e.left }

// halfway wraps an error that occurred after the journals were written.
func halfway(err error, b backup) error {
	return &incomplete{err, fmt.Sprintf("the repair is incomplete, so do not start the broker. Run the same command again to finish it, or kafsck repair undo %s to revert it", b)}
}
