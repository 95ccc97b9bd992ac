package apply

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/logdir"
)

// Unfinished is a repair in place, or its undo, that was interrupted. No broker may start on its log directory.
type Unfinished struct {
	LogDir *logdir.LogDir
	Plan   string // id
	// Undoing and Command are known only on the machine that has the journal (HasJournal). Command finishes the repair,
	// and may be empty.
	HasJournal, Undoing bool
	Command             []string
	WorkDir             string // where to run it
}

// FindUnfinished returns the unfinished repairs of the inputs. Copies and bundles show them too.
func FindUnfinished(c *logdir.Case) (list []Unfinished) {
	backups := new(Backups)
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			var found *Unfinished
			for _, f := range d.Unknown {
				if id, ok := strings.CutPrefix(f.Name, logdir.UnfinishedRepair); ok {
					found = &Unfinished{Plan: id}
				}
			}
			if d.HostPath != "" && !d.Archived() {
				found = cmp.Or(backups.unfinishedIn(filepath.Clean(d.HostPath)), found)
			}
			if found != nil {
				found.LogDir = d
				list = append(list, *found)
			}
		}
	}
	return list
}

// unfinishedIn returns what the journals of a log directory show, or nil.
func unfinishedIn(logDir string) *Unfinished { return new(Backups).unfinishedIn(logDir) }

func (known *Backups) unfinishedIn(logDir string) *Unfinished {
	for _, b := range known.around(logDir) {
		marked := (&journal{Root: logDir, Plan: b.plan()}).isShut()
		if s, _ := b.state(); !marked && s == stateDone {
			continue // without reading its journal
		}
		j, err := readJournal(b)
		if err != nil || j.logDir() != logDir {
			continue
		}
		if marked || j.State == stateMove || j.State == stateUndo {
			return &Unfinished{Plan: j.Plan, HasJournal: true, Undoing: j.State == stateUndo || j.State == stateGone, Command: j.Command, WorkDir: j.WorkDir}
		}
	}
	return nil
}

// Finish completes an interrupted repair from its journals, for a run whose plan was never saved.
func (u Unfinished) Finish(ctx context.Context) (*Done, error) { return u.FinishWith(ctx, Options{}) }

// FinishWith is Finish with the options MayRefetch and Cluster. It ignores the others. A refetch needs MayRefetch unless
// its move has begun.
func (u Unfinished) FinishWith(ctx context.Context, opt Options) (*Done, error) {
	backups := backupsAround(filepath.Clean(u.LogDir.HostPath))
	at := slices.IndexFunc(backups, func(b backup) bool { return b.plan() == u.Plan })
	if at < 0 {
		return nil, refused("the journal of the interrupted repair of %s is missing; nothing was changed", u.LogDir.HostPath)
	}
	first, err := readJournal(backups[at])
	if err != nil {
		return nil, err
	}
	record, err := os.ReadFile(first.dir.file(reportName))
	if err != nil {
		return nil, err
	}
	x := &run{sys: disk{}, inPlace: true, opt: Options{MayRefetch: opt.MayRefetch, Cluster: opt.Cluster}}
	if err := json.Unmarshal(record, &x.done); err != nil || x.done.Plan == nil {
		return nil, refused("%s is damaged. Revert the repair with kafsck repair undo %s; nothing was changed", first.dir.file(reportName), first.dir)
	}
	var roots []*root
	var dirs []string
	for _, b := range first.All {
		roots = append(roots, &root{backup: b})
		dirs = append(dirs, b.logDir())
	}
	release, err := holdDirs(dirs)
	if err != nil {
		return nil, err
	}
	defer release()
	list, err := x.journals(roots)
	if list == nil {
		return nil, cmp.Or(err, refused("the journals of the interrupted repair are incomplete. Revert it with kafsck repair undo %s; nothing was changed", first.dir))
	}
	return x.finishEarlierRun(ctx, list)
}

// Reports returns the paths of the repair.json files that finished repairs in place have left for a log directory.
func (known *Backups) Reports(logDir string) (paths []string) {
	for _, b := range known.finishedAround(logDir) {
		paths = append(paths, b.file(reportName))
	}
	return paths
}
