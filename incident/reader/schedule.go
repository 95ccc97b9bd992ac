package reader

import (
	"slices"

	"kafsck/broker/clusterstate"
	"kafsck/incident/model"
	"kafsck/internal/budget"
)

// bytesPerUnit is how many bytes of logs count as one unit of a Schedule.
const bytesPerUnit = 2 << 20

// quickWeight is the weight of a large partition in a quick run.
const quickWeight = 2

// Schedule decides how many partitions are worked on at once. A large partition keeps a core busy and
// needs much memory, so it takes the share of a whole job. A small one mostly waits for its many small
// files, so several fit into the share of one job.
type Schedule struct {
	Capacity int // the limit on the sum of the weights in progress
	jobShare int // the weight of a large partition
	quick    bool
}

// NewSchedule returns the schedule for the options and the budget of the process.
func NewSchedule(opt *model.Options) Schedule {
	share := max(budget.Requests()/budget.Jobs(), 1)
	if opt.Background && !opt.Quick { // more goroutines would take the core that is to stay free
		share = 1
	}
	return Schedule{Capacity: share * Workers(opt), jobShare: share, quick: opt.Quick}
}

// Weight returns how much of the capacity a partition takes.
func (s Schedule) Weight(g *PartitionDirs) int {
	weight := s.weightInFull(g)
	// A quick read takes little of even a large log. If it has to read more, it waits for one of
	// Inputs.Slots. The keys of a compacted topic, though, need the memory of a job to be compared.
	if s.quick && weight > quickWeight && !mayBeCompacted(g) {
		return quickWeight
	}
	return weight
}

func (s Schedule) weightInFull(g *PartitionDirs) int {
	return int(min(1+g.Bytes()/bytesPerUnit, int64(s.jobShare)))
}

func mayBeCompacted(g *PartitionDirs) bool {
	return g.Cluster.TopicConfig(g.topic).Get(clusterstate.CleanupPolicy).Has(model.CompactPolicy) || slices.ContainsFunc(g.dirs, func(m model.ReplicaDir) bool {
		return m.Dir.Cleaner().IsListed()
	})
}

// isLight reports whether a partition takes less than the share of a job. Its logs are read one after
// the other, and do not wait for one of Inputs.Slots.
func (s Schedule) isLight(g *PartitionDirs) bool { return s.weightInFull(g) < s.jobShare }
