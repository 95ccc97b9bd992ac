package verdict

import (
	"slices"

	"kafsck/incident/commitment"
	"kafsck/incident/model"
)

// LeaderClass grades the best leader of a partition. The values are those of the JSON output.
type LeaderClass string

// The classes, worst first.
const (
	LeaderNone     LeaderClass = "none"            // no replica can lead
	LeaderUnsafe   LeaderClass = "unsafe"          // committed records are lost, or a transaction loses its marker
	LeaderOpen     LeaderClass = "open"            // an absent replica may be better
	LeaderUnproven LeaderClass = "not-proved-safe" // records that may have been committed are lost
	LeaderSafe     LeaderClass = "safe"
)

// LeaderClassOf grades the recommendation of a partition.
func LeaderClassOf(l *model.Leadership) LeaderClass {
	best := l.Recommended()
	switch {
	case best == nil:
		return LeaderNone
	case l.Open():
		return LeaderOpen
	case best.Lost[commitment.Yes] > 0 || best.BrokenCount > 0 || len(best.CutShort) > 0:
		return LeaderUnsafe
	case best.Lost[commitment.Unknown] > 0:
		return LeaderUnproven
	}
	return LeaderSafe
}

// Word returns the word that begins the headline of the class.
func (c LeaderClass) Word() string {
	return map[LeaderClass]string{LeaderNone: "NO LEADER", LeaderUnsafe: "NO SAFE LEADER", LeaderOpen: "NOT KNOWN", LeaderUnproven: "NOT PROVED SAFE", LeaderSafe: "OK"}[c]
}

// LeaderChoice is the verdict of predict leader on one partition.
type LeaderChoice struct {
	Class LeaderClass
	// Lost is everything that is lost under the recommended leader.
	Lost         Totals
	RepairFirst  bool // the recommended leader starts only with a repaired epoch file
	Forked       bool // a follower stays different from the recommended leader
	EpochsMatter bool // with different epoch files, a follower would truncate at a different offset
	// Holes means that a follower in the ISR lacks committed records, so that a failover loses them.
	Holes bool
	// Missed means that some replica must not lead, because it has missed a tombstone or a transaction marker.
	Missed bool
	// Findings and Incomplete determine the exit code. Findings is set if no replica can lead, or
	// if the recommended choice needs attention. Incomplete is set if the inputs leave the
	// prediction uncertain.
	Findings, Incomplete bool
}

// ChooseLeader judges a partition whose Leadership is set.
func ChooseLeader(p *model.Partition) LeaderChoice {
	l := p.Leadership
	v := LeaderChoice{Class: LeaderClassOf(l), Findings: true, Incomplete: l.Open() || l.EraMatters || l.ZooKeeperOlder || len(p.Undetermined) > 0}
	v.EpochsMatter = slices.ContainsFunc(l.Candidates, func(c model.Candidacy) bool {
		return slices.ContainsFunc(c.Followers, func(f model.FollowerFate) bool { return f.Otherwise != nil })
	})
	v.Holes = slices.ContainsFunc(l.Candidates, func(c model.Candidacy) bool { return c.Holes > 0 })
	v.Missed = slices.ContainsFunc(p.Missed, (*model.Missed).IsReplica)
	if best := l.Recommended(); best != nil {
		v.Lost, v.RepairFirst, v.Forked = LostUnder(p, best), best.RepairFirst, best.Forks() > 0
		v.Findings = !best.Harmless() || v.RepairFirst || v.Forked || v.EpochsMatter || v.Holes || v.Missed || l.Extend
	}
	return v
}

// LostAnyway returns the losses that no replica holds, so that no election undoes them.
func LostAnyway(p *model.Partition) []model.Loss {
	return slices.DeleteFunc(slices.Clone(p.Losses), func(l model.Loss) bool { return l.Basis == "copy" })
}

// LostUnder adds up what is lost if c is elected: the records that it lacks, those that its own start truncates,
// and those that no replica has.
func LostUnder(p *model.Partition, c *model.Candidacy) Totals {
	return Total(p.Topic, slices.Concat(c.Losses, LostAnyway(p)))
}
