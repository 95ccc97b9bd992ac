package runbook

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/visible"
	"kafsck/internal/words"
	"kafsck/replica/unnamed"
	"kafsck/verdict"
)

// maxRestored is the largest number of logs that get their commands without --full.
const maxRestored = 12

// LostFound looks into the lost+found folders of the inputs.
type LostFound struct {
	// Find is given the partitions whose logs lack records on each broker, and whether any records are missing.
	Find func(short map[string][]string, hasLoss bool) []unnamed.Folder
	// ShowsAll is set if the output may be of any length.
	ShowsAll bool
}

// BeforeRepair returns the steps that give the logs in lost+found their names back, if there are any. A repair would remove
// the indexes and lower the checkpoints that show where those logs belong.
func BeforeRepair(s State) steps.List {
	r := newRunbook(s)
	if folders := r.lostFound(); slices.ContainsFunc(folders, canRestore) {
		r.restoreNames(folders)
	}
	return r.list
}

// afterLostFound replaces a list by the steps that give the logs in lost+found their names back. If there are none, it names
// what else those folders have, unless the list neither formats a disk, gives up a partition nor starts a broker.
func afterLostFound(s State, list steps.List) steps.List {
	r := newRunbook(s)
	folders := r.lostFound()
	if slices.ContainsFunc(folders, canRestore) {
		r.restoreNames(folders)
		return r.withDecisions(r.list)
	}
	givesUp := len(r.WithoutDirectory)+len(r.Metadata.OneDisk.Missing)+len(r.Metadata.EmptyDisks) > 0 || r.HasEmptyFolder
	isConcerned := givesUp || list.Has(steps.Format, steps.Start)
	if len(folders) == 0 || list.Next() < 0 || !isConcerned {
		return list
	}
	for i := range folders {
		r.nameUnplaced(&folders[i])
	}
	return slices.Concat(list[:list.Next()], r.list, list[list.Next():])
}

func canRestore(f unnamed.Folder) bool { return f.CanRestore() }

// ForLostFound returns the steps for inputs that have nothing but such folders. It puts them before those of an empty disk
// only if no log was found.
func ForLostFound(folders []unnamed.Folder, c Commands, forEmptyDisk steps.List) steps.List {
	r := &runbook{facts: &facts{State: State{Commands: c}}}
	if slices.ContainsFunc(folders, canRestore) {
		r.restoreNames(folders)
		return r.list
	}
	for i := range folders {
		r.nameUnplaced(&folders[i])
	}
	if slices.ContainsFunc(folders, func(f unnamed.Folder) bool { return len(f.Logs) > 0 }) {
		return append(r.list, Repeat("Once they have their names, or are out of that folder, run this again.", r.Again("")))
	}
	return append(r.list, forEmptyDisk...)
}

// restoreNames adds all steps for folders of which some can be restored.
func (r *runbook) restoreNames(folders []unnamed.Folder) {
	var stopped, running []model.BrokerRef
	for _, f := range lists.Filter(folders, canRestore) {
		switch {
		case f.Dir == nil:
		case f.Dir.Live:
			running = verdict.Union(running, ownerOf(&f)...)
		default:
			stopped = verdict.Union(stopped, ownerOf(&f)...)
		}
	}
	if len(running) > 0 {
		r.add(steps.Stop, "stop "+r.nodes(running), running, "Stop %s, because files cannot be put back under a running broker.", r.nodes(running))
	} else if len(stopped) > 0 {
		r.add(steps.KeepStopped, "keep stopped", stopped, "Keep %s stopped for now.", r.nodes(stopped))
	} else {
		r.add(steps.KeepStopped, "keep stopped", nil, "Keep the broker stopped, and do not format its disk.")
	}
	for f := range lists.Pointers(folders) {
		r.moveBack(f)
	}
	r.list = append(r.list, Repeat("Run this again for the remaining steps. Indexes and checkpoints need no name, because they are written again.", r.Again("")))
}

func ownerOf(f *unnamed.Folder) []model.BrokerRef {
	if f.Dir == nil {
		return nil
	}
	return verdict.BrokerNamed(f.Dir.Broker.String())
}

// moveBack adds a step for each log of a folder that can get its name back.
func (r *runbook) moveBack(f *unnamed.Folder) {
	logs := lists.Filter(f.Logs, func(l unnamed.Log) bool { return len(l.Moves) > 0 })
	shown := logs
	if !r.LostFound.ShowsAll {
		shown = lists.Head(logs, maxRestored)
	}
	for i, l := range shown {
		text := "Put back " + describeUnnamed(l) + "."
		if i == 0 {
			text = fmt.Sprintf("A check of the file system has moved files of Kafka to %s. These commands give them their names back, and overwrite nothing. Run them as root, on the broker's own disk.%s %s",
				f.Path, words.When(f.LogDir == "", " Replace LOGDIR so that the path is the one in log.dirs."), text)
		}
		r.add(steps.Manual, "give the logs their names back", ownerOf(f), "%s", text).Command = commandToRestore(f, l, i == 0)
	}
	if rest := len(logs) - len(shown); rest > 0 {
		r.list = append(r.list, Inspect("Get the commands for the other "+words.Quantity(rest, "log")+", and run those too.", r.Again("", "--full")))
	}
	r.nameUnplaced(f)
}

// copyOwner returns the command that gives a file the owner of another. BusyBox has no chown --reference.
func copyOwner(from, to string) string {
	return `chown "$(` + visible.Command("stat", "-c", "%u:%g", from) + `)" ` + visible.Word(to)
}

// commandToRestore never overwrites a file. A directory that it makes gets the owner of the log.
func commandToRestore(f *unnamed.Folder, l unnamed.Log, isFirst bool) string {
	from := func(m unnamed.Move) string { return filepath.Join(f.Path, m.From) }
	// If the placeholder is left in, the logs still stay on their disk, and do not fill another.
	logDir := cmp.Or(f.LogDir, filepath.Join(filepath.Dir(f.Path), "LOGDIR"))
	var commands []string
	makeDir := func(dir string) {
		commands = append(commands, visible.Command("mkdir", "-p", dir), copyOwner(from(l.Moves[0]), dir))
	}
	if f.Dir == nil && isFirst {
		makeDir(logDir)
	}
	if l.IsLogDir {
		move := visible.Command("find", from(l.Moves[0]), "-mindepth", "1", "-maxdepth", "1", "-exec", "mv", "-n", "-t", logDir) + " {} +"
		return strings.Join(append(commands, move), " && ")
	}
	if l.NeedsDir {
		makeDir(filepath.Join(logDir, l.Name))
	}
	for _, m := range l.Moves {
		commands = append(commands, visible.Command("mv", "-n", "-T", from(m), filepath.Join(logDir, m.To)))
	}
	return strings.Join(commands, " && ")
}

// nameUnplaced adds the steps for what could not be read, and for the logs that kafsck cannot put back.
func (r *runbook) nameUnplaced(f *unnamed.Folder) {
	first := len(r.list)
	if f.Err != nil {
		text := "Only root may read " + f.Path + ", where a check of the file system puts lost files. List it, and if it is not empty, run kafsck as root before you go on."
		list := []string{"sudo", "ls", "-lAR", f.Path}
		if !f.NeedsRoot() {
			text = fmt.Sprintf("%s could not be read in full, and may have lost logs (%v). List it before you go on.", f.Path, f.Err)
			list = list[1:]
		}
		r.add(steps.Inspect, "list lost+found", ownerOf(f), "%s", text).Command = visible.Command(list...)
	}
	if logs := lists.Filter(f.Logs, func(l unnamed.Log) bool { return len(l.Moves) == 0 }); len(logs) > 0 {
		var found []string
		for _, l := range logs {
			found = append(found, words.Few(l.Entries, examples)+words.Plural(len(l.Entries), " is ", " are ")+describeUnnamed(l))
		}
		if !r.LostFound.ShowsAll {
			found = words.First(found, maxRestored)
		}
		s := r.add(steps.Inspect, "look into lost+found", ownerOf(f), "In %s, %s. The files do not show the right names, or those are taken, so kafsck cannot put that back. "+
			"Before you go on, look at each, and move what is needed to its place with mv -n. A segment is named after its first offset, in 20 digits, with .log.", f.Path, strings.Join(found, "; "))
		s.Command = OnPaths(filepath.Join(f.Path, path.Clean(logs[0].Entries[0])))(words.If(logs[0].To > 0, "dump", "ls"))
	}
	for s := range lists.Pointers(r.list[first:]) {
		s.Optional = true
		s.Task = new(task.Notice) // no later evidence could show it as taken
	}
}

func describeUnnamed(l unnamed.Log) string {
	switch {
	case l.IsLogDir:
		return "an entire log directory"
	case l.To == 0:
		return l.Name
	}
	partition := cmp.Or(l.Name, "a partition"+words.Prefixed(" of ", l.Topic))
	if l.From == l.To {
		return fmt.Sprintf("the empty log of %s, which ends at offset %d", partition, l.To)
	}
	return words.Offsets(l.From, l.To) + " of " + partition
}
