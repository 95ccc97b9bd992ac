package verdict

import (
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/words"
)

// Offline adds up the partitions without a leader.
type Offline struct {
	Affected
	// Outage is of those for which the metadata say so, and LastMs is when the last of them lost its leader.
	Outage Outage
	LastMs int64

	// These count the partitions in which some election loses records, every election does, only an unclean one is possible,
	// and no metadata name a leader or the lack of one.
	mayLose, allLose, needUnclean, unknown int
	// isFault is set if more is amiss than that the brokers were stopped, and no other headline says so.
	isFault bool
}

// HasNoLeader reports whether a partition has no leader, or none that is known.
func HasNoLeader(p *model.Partition) bool {
	isCompared := p.Ruling.Leader == nil && len(p.Candidates) > 0 && !p.Ruling.Removed
	return isCompared || OutageOf(p).Partitions > 0 || NeedsUncleanElection(p)
}

// WorstElection returns what the election of the worst replica would lose.
func WorstElection(p *model.Partition) (worst Totals) {
	for _, c := range p.Candidates {
		worst = slices.MaxFunc([]Totals{worst, Total(p.Topic, c.Losses)}, Compare)
	}
	return worst
}

func (o *Offline) add(p *model.Partition, v Partition) {
	if !HasNoLeader(p) {
		return
	}
	outage := OutageOf(p)
	o.Affected.add(p, WorstElection(p).Lost().All())
	o.Outage.Add(outage)
	o.LastMs = max(o.LastMs, outage.SinceMs)
	// After a crash, what an election would cost is among the partition's own losses.
	isAtRisk := slices.ContainsFunc(p.Losses, func(l model.Loss) bool { return l.Counts() && p.AwaitsStart(&l) })
	o.mayLose += model.BoolToInt(isAtRisk || slices.ContainsFunc(p.Candidates, Loses))
	o.allLose += model.BoolToInt(AllLose(p))
	o.needUnclean += model.BoolToInt(NeedsUncleanElection(p))
	o.unknown += model.BoolToInt(len(p.Changes) == 0)
	needsChoice := v.Leader == NoLeader || v.Leader == LosesAnyway
	followsCrash := outage.Partitions > 0 && p.PendingCrash() != nil && p.OpenCrash() != nil
	// The headline on the records at risk says what an election would cost after such a crash.
	o.isFault = o.isFault || ((needsChoice || followsCrash) && !AwaitsExtension(p))
}

// HasHeadline reports whether the verdict has a headline on these partitions.
func (o *Offline) HasHeadline() bool { return o.isFault }

// IsOfOneMoment reports whether all lost their leaders at about the same time.
func (o *Offline) IsOfOneMoment() bool { return o.LastMs-o.Outage.SinceMs <= eventGapMs }

// Sentence counts the partitions, and says what an election would cost.
func (o *Offline) Sentence() string {
	text := words.Count(o.Partitions, "partition has", "partitions have") + words.If(o.unknown == o.Partitions, " no known leader", " no leader")
	share := func(n int) string { return words.When(n < o.Partitions, words.Comma(n)+" of them") }
	clause := func(n int, what string) string {
		return "; " + words.When(n < o.Partitions, "in "+share(n)+", ") + what
	}
	if n := o.needUnclean; n > 0 {
		text += ", and" + words.Prefixed(" ", share(n)) + words.Plural(n, " gets", " get") + " none without an unclean election"
	}
	if o.mayLose > o.allLose {
		text += clause(o.mayLose, "electing the wrong replica would lose records")
	}
	if o.allLose > 0 {
		text += clause(o.allLose, "electing any of these replicas loses records")
	}
	return text
}
