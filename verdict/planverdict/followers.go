package planverdict

import (
	"slices"

	"kafsck/incident/check"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/repair/plan"
	"kafsck/verdict"
)

// SelfTruncating records the offset to which each diverged follower truncates its own log when it starts.
type SelfTruncating struct{ offsets map[follower]int64 }

type follower struct {
	partition string
	broker    int32
}

// Add adds the diverged followers of a partition whose leader is known.
func (s *SelfTruncating) Add(p *model.Partition) {
	leader := p.Ruling.LeaderCopy
	if leader == nil || p.Ruling.Guess || !p.Cluster.TruncatesOnFetch() {
		return
	}
	forks := verdict.Forks(p)
	for _, c := range p.ReadableLive() {
		if c == leader || !slices.ContainsFunc(forks, func(f verdict.Fork) bool { return f.Follower == c.Broker.ID }) {
			continue
		}
		if s.offsets == nil {
			s.offsets = map[follower]int64{}
		}
		to := verdict.TruncatedTo(p, leader, c)
		if to <= p.LatestLogStart(leader) { // the follower drops the records below that as well
			to = 0
		}
		s.offsets[follower{p.Name, c.Broker.ID}] = to
	}
}

// Covers reports whether a plan only truncates records that the followers would truncate anyway when they start.
func (s *SelfTruncating) Covers(p *plan.Plan) bool {
	return len(p.Actions) > 0 && !slices.ContainsFunc(p.Actions, func(a plan.Action) bool {
		id := p.Roots[a.Root].Broker
		if a.Kind != plan.Truncate || id == nil || len(a.Loses) != 1 {
			return true
		}
		if slices.ContainsFunc(a.Findings, isOfEpochFile) { // a follower needs that file to truncate
			return true
		}
		to, ok := s.offsets[follower{a.Partition, *id}]
		return !ok || to > a.Loses[0].From
	})
}

func isOfEpochFile(code string) bool {
	return slices.Contains(check.CodesWith(check.EpochFile), finding.Code(code))
}

// OfElection reports whether a finding that a plan does not repair results from an election rather than from
// damage.
func OfElection(l plan.Left) bool {
	return slices.Contains([]finding.Code{finding.Divergence, finding.AckedRecordsOnlyOn, finding.ReplicaAheadOfLeader, finding.UncleanElectionEstimate,
		finding.EpochSkipsCommittedRange, finding.MetadataStale, finding.LeaderNotAmongInputs}, finding.Code(l.Code))
}

// OpenForks returns the divergences that would remain after a repair plan has been applied.
func OpenForks(forks []verdict.Fork, p *plan.Plan) []verdict.Fork {
	open := map[string]bool{}
	for _, l := range p.Left {
		open[l.Partition] = open[l.Partition] || l.Code == string(finding.Divergence)
	}
	promises := map[string][]plan.Promise{}
	for _, x := range p.Promises {
		promises[x.Partition] = append(promises[x.Partition], x)
	}
	return lists.Without(forks, func(f verdict.Fork) bool {
		return !open[f.Partition] || slices.ContainsFunc(promises[f.Partition], func(x plan.Promise) bool {
			id := p.Roots[x.Root].Broker
			return id != nil && *id == f.Follower && x.LogEndOffset <= f.Offset
		})
	})
}
