package starts

import (
	"slices"

	"kafsck/format/restorecall"
	"kafsck/incident/model"
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/verdict"
)

// Kept says what this run has kept of the ends of the logs.
type Kept struct {
	// WasTried is set once it has run, and IsComplete if nothing is left to save.
	WasTried, IsComplete bool
	// From has the first kept offset of each log.
	From map[string]int64
	// Command keeps the ends that this run has left out. It is "" if no command can.
	Command string
}

// Suffices reports whether the start truncates nothing but what is kept, so that it needs no further end.
func (k Kept) Suffices(a *verdict.Asked) bool {
	return !slices.ContainsFunc(a.Replicas, func(x verdict.AskedReplica) bool {
		isTruncated := x.From < x.End
		return !x.Outcome.IsCompared() || (isTruncated && !k.Has(x))
	})
}

// Has reports whether a file of kafsck prestart has all that the start truncates of a replica.
func (k Kept) Has(x verdict.AskedReplica) bool {
	from, isKept := k.From[x.Name]
	return x.IsKept || (isKept && from <= x.From)
}

// inAnswer returns the obstacles that the running cluster shows. It needs all others, from which the conditions follow.
func (j *Judgement) inAnswer() (l Obstacles) {
	a := &j.facts.Case.Asked
	if a.Survey == nil || a.IsLocked {
		return nil
	}
	l.addIf(j.facts.HasUnsaved, decision.LastCopy)
	l.addIf(a.RunsElsewhere(), decision.RunsElsewhere)
	l.addIf(j.facts.IsOneDisk && !a.RunsElsewhere() && len(j.Failed(j.StartConditions())) > 0, decision.Unmet)
	return l
}

// Failed returns the tests of those conditions that do not hold.
func (j *Judgement) Failed(conditions []decision.Condition) (list []Test) {
	for _, c := range conditions {
		if t := j.Test(c); t.Result == Fails {
			list = append(list, t)
		}
	}
	return list
}

// IsLeftToRepair reports whether the cluster has answered about a stopped broker's own directories, and nothing stands before
// its start but what kafsck repair does.
func (j *Judgement) IsLeftToRepair() bool {
	a := &j.facts.Case.Asked
	isOwn := j.facts.IsOneDisk && j.facts.Metadata.OneDisk.IsWhole()
	isClear := len(j.Obstacles.After(OneDisk).Without(decision.Repair, decision.LastCopy, decision.NoIntactLeader)) == 0
	return a.Survey != nil && !a.IsLocked && isOwn && isClear
}

// MovableMetadata is Movable for the result of MovedMetadata. The node gets those files only from a quorum that has a leader.
func (j *Judgement) MovableMetadata() []string {
	if !j.IsLeftToRepair() || j.facts.Metadata.OneDisk.Survey.Quorum == nil {
		return nil
	}
	if slices.ContainsFunc(j.votersFollow(), func(c decision.Condition) bool { return j.Test(c).Result != Holds }) {
		return nil
	}
	return j.MovedMetadata()
}

// Movable returns the logs that kafsck may move aside itself, because it has seen that the conditions of that move hold.
func (j *Judgement) Movable() []verdict.OwnLog {
	if !j.IsLeftToRepair() {
		return nil
	}
	fits := map[string]bool{}
	for _, c := range j.spaceFree() {
		fits[c.LogDir] = j.Test(c).Result == Holds
	}
	logs := j.Obstacles.Logs(decision.Refetch)
	if len(logs) == 0 || j.Test(j.ledElsewhere(logs)).Result != Holds {
		return nil
	}
	return lists.Filter(logs, func(x verdict.OwnLog) bool { return x.StaysInPlace || fits[x.LogDir] })
}

// With returns the judgement on the same files and a newer answer.
func (j *Judgement) With(newer *restorecall.Survey) *Judgement {
	other := *j
	other.facts.Metadata = new(*j.facts.Metadata)
	other.facts.Metadata.OneDisk.Survey = newer
	return &other
}

// Elected returns the partitions among some that have had an election since they were compared.
func (j *Judgement) Elected(partitions []string) []string {
	compared, newest := j.facts.Case.Asked.Survey, j.facts.Metadata.OneDisk.Survey
	return lists.Without(partitions, func(name string) bool {
		old, now := compared.Partitions[name], newest.Partitions[name]
		if old == nil || now == nil {
			return false
		}
		return old.Leader == now.Leader && old.LeaderEpoch == now.LeaderEpoch && old.TopicID == now.TopicID
	})
}

// Truncated returns the replicas of which the start removes records.
func Truncated(a *verdict.Asked) []verdict.AskedReplica {
	return slices.DeleteFunc(a.With(model.AskedTruncates), func(x verdict.AskedReplica) bool { return x.From >= x.End })
}
