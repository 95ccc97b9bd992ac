// Package needs has the one table that says what a finding needs before its broker may start.
package needs

import "kafsck/incident/finding"

// Need is what has to happen about a finding.
type Need uint8

// The needs.
const (
	// None means that the start neither fails on it nor spreads it.
	None Need = iota
	// Start means that the start heals it: it cuts the end of the log off, and a follower fetches that again.
	Start
	// Repair means that a plan has to change a file. If it cannot, the finding keeps this need.
	Repair
	// Refetch means that the log is wrong before its end, so that a follower has to fetch all of it again.
	Refetch
	// Decision means that a person has to act on the finding's advice.
	Decision
)

// Exception is the only case in which some findings need anything. Whoever raises one sets Finding.HarmsStart in that case.
type Exception uint8

// The exceptions.
const (
	// IfTiered means that the log may have remote storage.
	IfTiered Exception = iota + 1
	// IfRecoveryFails means that the start fails on the log, or drops records from it.
	IfRecoveryFails
)

// ExceptionOf returns the exception of a code, or 0 if its need always applies.
func ExceptionOf(code finding.Code) Exception { return exceptions[code] }

// Of returns the need of a finding. A code that the table lacks needs a decision, because a start needs proof.
func Of(f *finding.Finding) Need {
	r, isKnown := table[f.Code]
	switch {
	case f.Severity == finding.Note, ExceptionOf(f.Code) != 0 && !f.HarmsStart:
		return None
	case !isKnown:
		return Decision
	case f.Severity == finding.Warning:
		return r.warning
	}
	return r.damage
}
