package verdict

import (
	"slices"

	"kafsck/diff"
	"kafsck/incident/model"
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
func Forks(p *model.Partition) (forks []Fork) {
	for i := range p.Divergences {
		d := &p.Divergences[i]
		if !d.Ruled || d.Kind != diff.EpochFork && d.Kind != diff.ContentFork || !Matters(d) || p.Ruling.Leader == nil ||
			d.B.State != replica.Live || d.B.Extra || !d.B.Broker.Known || d.B.Broker.ID < 0 {
			continue
		}
		// A tiered leader may have its own records at the fork only in remote storage.
		offset := min(d.From, max(d.Start(), d.B.Log.LogStartOffset))
		if k := slices.IndexFunc(forks, func(f Fork) bool { return f.Follower == d.B.Broker.ID }); k >= 0 {
			forks[k].Offset = min(forks[k].Offset, offset)
		} else {
			forks = append(forks, Fork{p.Name, p.Ruling.Leader.Name, p.Ruling.Guess, d.B.Broker.ID, offset})
		}
	}
	return forks
}
