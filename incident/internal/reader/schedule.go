package reader

import (
	"kafsck/incident/internal/model"
	"kafsck/internal/base/budget"
)

// bytesPerUnit is how many bytes of logs count as one unit of a Schedule.
const bytesPerUnit = 2 << 20

// Schedule decides how many partitions are worked on at once. A large partition keeps a core busy and
// needs much memory, so it takes the share of a whole job. A small one mostly waits for its many small
// files, so several fit into the share of one job.
type Schedule struct {
	Capacity int // the limit on the sum of the weights in progress
	jobShare int // the weight of a large partition
}

// NewSchedule returns the schedule for the options and the budget of the process.
func NewSchedule(opt *model.Options) Schedule {
	share := max(budget.Requests()/budget.Jobs(), 1)
	if opt.Background && !opt.Quick { // more goroutines would take the core that is to stay free
		share = 1
	}
	return Schedule{Capacity: share * Workers(opt), jobShare: share}
}

// Weight returns how much of the capacity a partition takes.
func (s Schedule) Weight(g *PartitionDirs) int {
	return int(min(1+g.Bytes()/bytesPerUnit, int64(s.jobShare)))
}

// isLight reports whether a partition takes less than the share of a job. Its logs are read one after
// the other, and do not wait for one of Inputs.Slots.
func (s Schedule) isLight(g *PartitionDirs) bool { return s.Weight(g) < s.jobShare }
