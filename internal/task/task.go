// Package task describes steps as values, so that kafsck recover can take them without reading a printed command. A step
// without a task is left to a person. Tasks are never stored, so no file can supply one.
package task

import "time"

// Task is a pointer to one of the types of this package. Consecutive steps that share a task are taken at once, for all
// their brokers.
type Task interface{ isTask() }

// Verb is a command of kafsck that changes nothing outside the incident's folder.
type Verb string

// The verbs that a task can run.
const (
	Verdict Verb = "verdict"
	Export  Verb = "export"
	Plan    Verb = "plan"
)

// Run runs a verb on the incident's folder.
type Run struct {
	Verb  Verb
	Flags []string
	// Paths take the place of the folder, if there are any.
	Paths []string
	// Ask is set if the step has a condition that only a person can judge.
	Ask bool
	// Anew is set if the verdict needs new evidence first.
	Anew bool
}

// Collect adds new bundles of all nodes to the folder.
type Collect struct {
	// After is how long to wait first.
	After time.Duration
	// InFull is set if the step's brokers have to read all their logs. They hash every record of Whole.
	InFull bool
	Whole  []string
	// Continues is set if the verdict on the new bundles replaces the remaining steps.
	Continues bool
}

// Supplement fetches what the newest bundles of the step's brokers lack.
type Supplement struct {
	// Ranges has what a plan needs from each node. Without it, the task fetches what collect --tails does.
	Ranges map[int32][]Range
	// Leaders are the values of --leader.
	Leaders []string
}

// ServerLogs fetches the server logs of all nodes, and judges the folder with them.
type ServerLogs struct{}

// Range is the offsets [From, To) of a partition. Detail is a bundle.Detail.
type Range struct {
	Partition        string
	From, To, Detail int64
}

// WritePatches writes the patches of a plan into Dir.
type WritePatches struct {
	Plan, Dir string
	// Confirm are the ids of the actions that the step confirms. Those of Optional are skipped unless a person wants them.
	Confirm, Optional []string
}

// ApplyPatches applies each file on its node.
type ApplyPatches struct{ Files []string }

// Goal is the state of the cluster that completes a start.
type Goal int

// The goals. Each includes those before it.
const (
	Up      Goal = iota // the step's nodes run
	Leaders             // every partition has a leader
	InSync              // no partition is under-replicated
)

// AwaitStart waits until a person has started the step's nodes.
type AwaitStart struct {
	Until Goal
	// Leaderless is how many partitions may stay without a leader, because they need a broker that starts later.
	Leaderless int
}

// Restore calls kafsck-restore. In the steps of kafsck-restore itself, Path is empty and Flags add to those of that run.
type Restore struct {
	Path  string
	Flags []string
	// Harmless is set if a dry run has shown that this call hides no record, and that no application has yet to stop.
	Harmless bool
	// Stops is set if some application has to be down during this call.
	Stops bool
	// Idle is set if the dry run has found nothing to change.
	Idle bool
}

// Notice only shows its step, because no later step depends on it.
type Notice struct {
	// Lasting is set if the step is still due once the incident is closed.
	Lasting bool
}

func (*Run) isTask()          {}
func (*Collect) isTask()      {}
func (*Supplement) isTask()   {}
func (*ServerLogs) isTask()   {}
func (*WritePatches) isTask() {}
func (*ApplyPatches) isTask() {}
func (*AwaitStart) isTask()   {}
func (*Restore) isTask()      {}
func (*Notice) isTask()       {}
