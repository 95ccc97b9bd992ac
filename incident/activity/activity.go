// Package activity has the one answer to "did this node run when its files were read?". Package reader decides it once for each node,
// and every verb and rule asks it. Where it is unknown, they all assume that a node ran unless its files look stopped.
package activity

// State is what a node was doing.
type State uint8

// The states. The disks of a dead node are gone for good.
const (
	Unknown State = iota
	Running
	Down
	Dead
)

// Source is what shows a state, or what leaves it unknown.
type Source uint8

// The sources.
const (
	// Files are the node's own files, compared with the cluster metadata.
	Files Source = iota
	// NoFencing means that a separate controller would have fenced the broker if it had been down for long.
	NoFencing
	// Bundle means that kafsck collect saw the node hold its lock. Its state is unknown if it was not serving.
	Bundle
	// Operator is a statement such as --stopped.
	Operator
	// Lock means that the node holds its lock right now.
	Lock
	// Replicas means that the verdict on a partition has found the broker down.
	Replicas
)

// Value is the answer for one node.
type Value struct {
	State  State
	Source Source
	// LooksStopped is set if its files show no process that was serving.
	LooksStopped bool
}

// AtRest is the answer for files that no process changes any more, such as an earlier copy.
var AtRest = Value{State: Down, LooksStopped: true}

// Runs reports whether something shows that the node had a process, and not just that nothing stopped it.
func (v Value) Runs() bool { return v.HasProcess() || (v.State == Running && v.Source != NoFencing) }

// Serves is like Runs, but leaves out a process that has not registered, or has gone down since.
func (v Value) Serves() bool { return v.State == Running && v.Source != NoFencing && !v.LooksStopped }

// HasProcess reports whether the node was seen to hold its lock. It may still wait for the quorum, and no metadata then show it.
func (v Value) HasProcess() bool { return v.Source == Lock || v.Source == Bundle }

// IsAssumedToServe reports whether the node serves, or nothing shows that it does not.
func (v Value) IsAssumedToServe() bool { return !v.LooksStopped }

// IsAssumed reports whether that is only an assumption.
func (v Value) IsAssumed() bool { return v.IsAssumedToServe() && !v.Runs() }

// IsStatedDown reports whether the operator has said that the node was down.
func (v Value) IsStatedDown() bool { return v.Source == Operator && v.LooksStopped }

// IsLocked reports whether the node runs on these very files right now. A broker unlocks a directory that it takes offline, so any
// of its locks counts.
func (v Value) IsLocked() bool { return v.Source == Lock }
