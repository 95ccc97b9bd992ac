package verdict

import (
	"slices"

	"kafsck/diff"
	"kafsck/finding"
	"kafsck/incident"
	"kafsck/repair"
	"kafsck/replica"
)

// Fork is the lowest offset at which a follower has diverged from its leader.
type Fork struct {
	Partition, Leader string
	Guess             bool // the leader is only guessed
	Follower          int32
	Offset            int64
}

// Forks returns a Fork for each diverged follower whose divergence can be removed by truncating its log.
func Forks(p *incident.Partition) (forks []Fork) {
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if !d.Ruled || d.Kind != diff.EpochFork && d.Kind != diff.ContentFork || !Matters(d) || p.Ruling.Leader == nil ||
			d.B.State != replica.Live || d.B.Extra || !d.B.Broker.Known || d.B.Broker.ID < 0 {
			continue
		}
		if k := slices.IndexFunc(forks, func(f Fork) bool { return f.Follower == d.B.Broker.ID }); k >= 0 {
			forks[k].Offset = min(forks[k].Offset, d.From)
		} else {
			forks = append(forks, Fork{p.Name, p.Ruling.Leader.Name, p.Ruling.Guess, d.B.Broker.ID, d.From})
		}
	}
	return forks
}

// OpenForks returns the divergences that would remain after a repair plan has been applied.
func OpenForks(forks []Fork, plan *repair.Plan) []Fork {
	open := map[string]bool{}
	for _, l := range plan.Left {
		open[l.Partition] = open[l.Partition] || l.Code == string(finding.Divergence)
	}
	promises := map[string][]repair.Promise{}
	for _, x := range plan.Promises {
		promises[x.Partition] = append(promises[x.Partition], x)
	}
	return slices.DeleteFunc(slices.Clone(forks), func(f Fork) bool {
		return !open[f.Partition] || slices.ContainsFunc(promises[f.Partition], func(x repair.Promise) bool {
			id := plan.Roots[x.Root].Broker
			return id != nil && *id == f.Follower && x.LogEndOffset <= f.Offset
		})
	})
}
