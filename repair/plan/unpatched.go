package plan

import (
	"fmt"
	"slices"
)

// Unpatched is a damaged log that the batches of its running leader cannot repair.
type Unpatched struct {
	Partition string `json:"partition"`
	Leader    int32  `json:"leader"`
	Cause     Cause  `json:"cause"`
	// Offset is the place in the leader's log, for the causes that have one.
	Offset *int64 `json:"offset,omitempty"`
	// Failure is the error of Kafka, or of the attempt.
	Failure string `json:"failure,omitempty"`
}

// Cause says why a log gets no batches from its leader.
type Cause string

// The causes. After any but LeaderDamaged, the broker can fetch the entire log again.
const (
	LeaderDamaged  Cause = "leader-damaged"
	NotReadable    Cause = "denied"
	NotServed      Cause = "not-served"
	FetchFailed    Cause = "fetch-failed"
	OldFormat      Cause = "old-format"
	Cleaned        Cause = "cleaned"
	LongOutage     Cause = "long-outage"
	OtherBatches   Cause = "other-batches"
	TooMuchDamage  Cause = "too-much-damage"
	DamagedEnd     Cause = "damaged-end"
	NotOnlyMissing Cause = "not-only-missing"
	NotApplied     Cause = "not-applied"
)

// Said returns the cause as a clause.
func (u *Unpatched) Said() string {
	leader := fmt.Sprintf("the leader, broker %d,", u.Leader)
	var offset int64
	if u.Offset != nil {
		offset = *u.Offset
	}
	switch u.Cause {
	case LeaderDamaged:
		return fmt.Sprintf("%s has no intact batch at offset %d either", leader, offset)
	case NotReadable:
		return "this user may not read the topic"
	case NotServed:
		return fmt.Sprintf("%s does not serve offset %d", leader, offset)
	case OldFormat:
		return "those offsets have a message format before v2"
	case Cleaned:
		return "the cleaner has changed those batches here or on the leader, so deleted keys could come back"
	case LongOutage:
		return "the broker was down for longer than delete.retention.ms, so it may have missed tombstones"
	case OtherBatches:
		return "the leader's batches do not fit those around the damage"
	case TooMuchDamage:
		return "too much is damaged"
	case DamagedEnd:
		return "the end of the log is damaged or lost"
	case NotOnlyMissing:
		return "the log has a fault that the leader's batches do not repair"
	case NotApplied:
		return "its repair could not be applied (" + u.Failure + ")"
	}
	return "the leader's batches could not be fetched (" + u.Failure + ")"
}

// TakesFromLeader reports whether an action gives a log the batches of its running leader.
func (p *Plan) TakesFromLeader(partition string) bool {
	return slices.ContainsFunc(p.Actions, func(a Action) bool { return a.FromLeader && a.Partition == partition })
}

// StayDamaged returns the partitions whose logs the plan neither patches nor moves aside.
func (p *Plan) StayDamaged() (partitions []string) {
	isMoved := map[string]bool{}
	for a := range p.Carried() {
		isMoved[a.Partition] = isMoved[a.Partition] || a.Kind == Refetch
	}
	for _, u := range p.Unpatched {
		if !isMoved[u.Partition] {
			partitions = append(partitions, u.Partition)
		}
	}
	return partitions
}
