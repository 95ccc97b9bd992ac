package verdict

import "kafsck/incident/finding"

// Class is the severity of a verdict. A greater class is worse.
type Class uint8

// The classes.
const (
	OK Class = iota
	Warning
	NoLeader     // nothing is lost if the right replica is elected
	Undetermined // the inputs do not show whether anything is lost
	NotRead
	Differs
	Damaged
	LosesAnyway // no leader, and every replica lacks records
	Repairable  // records are missing from the leader's log, but a repair restores them
	AtRisk      // the leader's next start deletes records
	MaybeLost   // records are gone, without proof that they were committed
	Lost
	classes
)

var classNames = [classes]struct{ name, word string }{
	OK:           {"ok", "OK"},
	Warning:      {"warning", "WARNING"},
	NoLeader:     {"no-leader", "NO LEADER"},
	Undetermined: {"undetermined", "UNDETERMINED"},
	NotRead:      {"not-read", "NOT READ"},
	Differs:      {"differs", "DIFFER"},
	Damaged:      {"damaged", "DAMAGED"},
	LosesAnyway:  {"every-leader-loses", "NO LEADER"},
	Repairable:   {"repairable", "DAMAGED"},
	AtRisk:       {"at-risk", "AT RISK"},
	MaybeLost:    {"maybe-lost", "LOST?"},
	Lost:         {"lost", "LOST"},
}

// String returns the name of the class in JSON.
func (c Class) String() string { return classNames[c].name }

// Word returns the word that a headline begins with.
func (c Class) Word() string { return classNames[c].word }

// Status is a set of exit code bits.
type Status int

// The bits of Status.
const (
	Problem Status = 1 << iota
	Incomplete
)

// Question holds the options that affect a verdict.
type Question struct {
	// LossOnly leaves out findings and differences between replicas.
	LossOnly bool
	// OneBroker is set if the inputs are the disks of a single broker. It is then normal for
	// leaders to be missing from the inputs.
	OneBroker bool
	// FailOn is the lowest severity at which a finding sets the Problem bit of the exit code.
	FailOn finding.Severity
	// InRecovery is set if the exit code says whether an incident can be closed. A finding that nothing can undo is then still
	// reported, but does not set the Problem bit.
	InRecovery bool
}
