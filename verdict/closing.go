package verdict

import "kafsck/verdict/closing"

// Closing says how far an incident is from being closed.
type Closing struct {
	// Check is the result of the closing check, or nil if the inputs are from before the recovery.
	Check *closing.Result
	// Permanent has the records that no evidence has. It is complete once the newest inputs have been judged.
	Permanent Permanent
	// Exposures has an entry for each earlier evidence.
	Exposures []Exposure
	// Earlier has the losses that the earlier evidence shows.
	Earlier EarlierLosses
	// Open is set if steps are left that the inputs do not show as a fault, such as a restore.
	Open bool
	// Partial is set if only some partitions were selected, so that the check says nothing about the incident.
	Partial bool
	// Outdated is set if the inputs are older than a restore.
	Outdated bool
	// Closed is set if the incident's folder records that the check has passed.
	Closed bool
}

// addTo adds the exit bits of the closing check to those of the verdict. x may be nil.
func (x *Closing) addTo(s Status) Status {
	if x == nil {
		return s
	}
	if x.Check != nil {
		s |= StatusOf(x.Check.Fails() || len(x.Check.Revived) > 0, x.Check.Incomplete())
	}
	hasSteps := x.Open || (x.Check != nil && !x.Check.Passes())
	return s | StatusOf(false, s == 0 && hasSteps)
}

// LostNothing reports whether an incident is closed in which no record ever went missing, or may have.
func (x *Closing) LostNothing() bool {
	for fate := range x.Check.Fates {
		if fate != closing.Expired {
			return false
		}
	}
	hasDoubt := x.Partial || len(x.Check.Vanished)+len(x.Check.Unverified)+len(x.Check.Unproved) > 0
	return x.Closed && !hasDoubt && x.Permanent.IsLossless()
}
