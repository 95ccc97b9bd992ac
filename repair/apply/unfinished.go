package apply

import (
	"cmp"
	"path/filepath"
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
	for _, b := range c.Brokers {
		for _, d := range b.Dirs {
			var found *Unfinished
			for _, f := range d.Unknown {
				if id, ok := strings.CutPrefix(f.Name, logdir.UnfinishedRepair); ok {
					found = &Unfinished{Plan: id}
				}
			}
			if d.HostPath != "" && !d.Archived() {
				found = cmp.Or(unfinishedIn(filepath.Clean(d.HostPath)), found)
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
func unfinishedIn(logDir string) *Unfinished {
	for _, b := range backupsAround(logDir) {
		marked := (&journal{Root: logDir, Plan: b.plan()}).isShut()
		if s, _ := b.state(); !marked && s == stateDone {
			continue // without reading its journal
		}
		if j, err := readJournal(b); err == nil && j.logDir() == logDir && (marked || j.State == stateMove || j.State == stateUndo) {
			return &Unfinished{Plan: j.Plan, HasJournal: true, Undoing: j.State == stateUndo || j.State == stateGone, Command: j.Command, WorkDir: j.WorkDir}
		}
	}
	return nil
}

// Reports returns the paths of the repair.json files that finished repairs in place have left for a log directory.
func Reports(logDir string) (paths []string) {
	for _, b := range backupsAround(filepath.Clean(logDir)) {
		if s, _ := b.state(); s == stateDone {
			paths = append(paths, b.file(reportName))
		}
	}
	return paths
}
