package runbook

import (
	"fmt"
	"slices"
	"strings"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/task"
	"kafsck/internal/words"
	"kafsck/repair/plan"
	"kafsck/verdict"
	"kafsck/verdict/attempts"
)

// Progress is how far the operator has come, and what the operator has stated. Every command that goes on with the
// steps gets it from here: as the incident's folder, or else as flags.
type Progress struct {
	// Stopped is set if all brokers were down. Down and Running are single brokers, and Dead those without a disk.
	Stopped             bool
	Down, Running, Dead []int32
	// Freed are the brokers on which the operator has freed space.
	Freed    []int32
	NoOutage bool
	// Exports are the exports so far, oldest first.
	Exports []verdict.Export
	// Unproved are the further exports, which only keep records whose outcome no file proves.
	Unproved []verdict.Export
	// Applied are the plans that have been applied since the brokers went down. The repaired logs no longer show what
	// those plans found, such as the groups that had read lost records.
	Applied []Planned
	// Pending is a plan whose changes the inputs do not show yet.
	Pending *Planned
	// Attempts are the steps that have been taken, as far as files show them.
	Attempts attempts.List
	// Folder is the incident's folder. If it is nil, the flags fill one in memory; see newRunbook.
	Folder *Folder
	// Lasting are the flags of this command that hold for the whole incident, apart from the exports and plans.
	Lasting []string
}

// Folder describes the folder of an incident.
type Folder struct {
	// Path is "" for a folder in memory. Such a folder keeps no records, and each command has to fill it again.
	Path string
	// Evidence is the folder of the present inputs, and NextEvidence is the one for newer copies or bundles.
	Evidence, NextEvidence string
	// Outside is set if log directories outside the folder are among the inputs. Kept are their records that it has.
	Outside bool
	Kept    verdict.Saved
	// KeepLimit is the size of the largest range that the operator wants to keep, or -1 if that was not stated.
	KeepLimit int64
	// Closes is set if this run is the closing check, with which the operator says that the restore is done.
	Closes bool
	// ClosedOn are the present inputs if the incident is closed. Directories outside the folder can show a new fault.
	ClosedOn []string
	// Stated are the operator's answers that are in force, as the words of a command line.
	Stated []string
	// IsStillDown is set if the evidence has been renewed, and a broker is not running by its files and the metadata, or by
	// the operator's word.
	IsStillDown bool
	// Started is set if a restore has run since the inputs were taken, so that they no longer show who is down.
	Started bool
	// FromEarlier is set if this run is an export from earlier evidence; see EvidenceToExport.
	// AppliedThen are the plans that had been applied when it was taken.
	FromEarlier bool
	AppliedThen []Planned
}

func (f *Folder) isOnDisk() bool { return f.Path != "" }

// folderInMemory returns the folder of an operator who gives the progress as flags.
func folderInMemory(c *Commands) *Folder {
	f := &Folder{NextEvidence: newCopies, Outside: true, KeepLimit: -1}
	f.Closes = len(c.Before) > 0 && len(c.Exports)+len(c.Applied) == 0
	if len(c.Before) > 0 || slices.ContainsFunc(c.Paths, func(path string) bool { return strings.Contains(path, newCopies) }) {
		f.NextEvidence = "NEWER-COPIES"
	}
	return f
}

// Flags returns the flags that describe the progress to a command on other paths.
func (p Progress) Flags() (flags []string) {
	flags = append(repeated("--saved", exportFiles(slices.Concat(p.Exports, p.Unproved))), repeated("--applied", PlanFiles(p.Applied))...)
	for i, list := range [][]int32{p.Down, p.Running, p.Dead, p.Freed} {
		for _, id := range list {
			flags = append(flags, [...]string{"--down", "--running", "--dead", "--freed"}[i], fmt.Sprint(id))
		}
	}
	if p.NoOutage {
		flags = append(flags, "--no-outage")
	}
	if p.Stopped {
		flags = append(flags, "--stopped")
	}
	return flags
}

// Continuation returns how a verdict on later inputs goes on from this progress.
func (p Progress) Continuation() *plan.Continuation {
	c := &plan.Continuation{Flags: p.Flags()}
	if p.Folder != nil {
		c.Incident = p.Folder.Path
		c.Evidence = p.Folder.NextEvidence
	}
	return c
}

// progress returns the progress once the operator has taken the steps that are listed so far.
func (r *runbook) progress() Progress {
	p := r.Progress
	p.Applied = r.plans()
	if r.newExport != "" {
		p.Exports = append(slices.Clip(p.Exports), verdict.Export{File: r.newExport})
	}
	return p
}

// goOn returns a command on the same inputs that continues the steps.
func (r *runbook) goOn(verb string, extra ...string) string {
	return r.Again(verb, slices.Concat(extra, r.progressFlags())...)
}

// progressFlags returns the flags that give the exports and plans to the next command. A folder on disk needs none.
func (r *runbook) progressFlags() []string {
	if r.Folder.isOnDisk() {
		return nil
	}
	return Progress{Exports: r.progress().Exports, Applied: r.Applied}.Flags()
}

// onNewEvidence is like Commands.Again for the evidence from after a start. The statements on the earlier inputs no longer
// hold then. A folder in memory is filled from the first evidence, and from the flags that last.
func (r *facts) onNewEvidence(paths ...string) func(verb string, extra ...string) string {
	if r.Folder.isOnDisk() {
		return r.Again
	}
	first := r.Paths
	if len(r.Before) > 0 {
		first = r.Before[0]
	}
	return func(verb string, extra ...string) string {
		flags := slices.Clone(r.Lasting)
		if verb == "" {
			flags = append(flags, repeated("--before", first)...)
		}
		return OnPaths(paths...)(verb, append(flags, extra...)...)
	}
}

// repeated gives a flag once for each value.
func repeated(flag string, values []string) (flags []string) {
	for _, value := range values {
		flags = append(flags, flag, value)
	}
	return flags
}

// verdictOnNewInputs returns the steps that get the verdict on new copies. stopped adds that all brokers are down.
func verdictOnNewInputs(why string, c *plan.Continuation, stopped bool) (list steps.List) {
	into := words.If(c.Incident == "", newCopies, c.Evidence)
	copying := addTo(&list, steps.Copy, "copy the log directories", nil, "%sPut new copies or bundles of all nodes into a new folder, %s.", why, into)
	copying.Evidence = &steps.Evidence{Folder: into}
	copying.Task = new(task.Collect)
	s := checkStep("them", []string{newCopies}, c, stopped)
	s.Task = verdictTask() // the flags of c may come from a plan file
	if stopped {
		s.Task = verdictTask("--stopped")
	}
	return append(list, s)
}

// checkStep returns the verdict after a repair. It runs on the folder of c, or else on some paths.
func checkStep(what string, paths []string, c *plan.Continuation, stopped bool) steps.Step {
	flags := c.Flags
	if c.Incident != "" {
		paths = []string{c.Incident}
		flags = nil
	}
	if stopped {
		flags = lists.AppendNew(slices.Clip(flags), "--stopped")
	}
	s := Inspect("Check "+what+" before any broker starts. This prints the remaining steps.", OnPaths(paths...)("", flags...))
	s.Title = checkTitle
	s.Continues = true
	return s
}

// PlanFiles returns the files of the plans that have one.
func PlanFiles(plans []Planned) (files []string) {
	for _, p := range plans {
		if p.File != "" {
			files = append(files, p.File)
		}
	}
	return files
}

// stoppedFor returns the brokers that the steps of a plan have stopped. Those steps do not start a broker that they spare.
func stoppedFor(p *plan.Plan) []model.BrokerRef {
	if p.Quorum != nil {
		return verdict.BrokerRefs(p.Quorum.Nodes...)
	}
	var spared []int32
	if p.Continuation != nil {
		spared = p.Continuation.Running
	}
	started := p.Steps.Brokers(steps.Start) // only in a plan of an earlier release
	return brokersOf(p, func(a *plan.Action) bool {
		id := *p.Roots[a.Root].Broker
		isSpared := slices.Contains(spared, id) || (len(started) > 0 && !slices.Contains(started, id))
		return a.Carried() || !isSpared
	})
}
