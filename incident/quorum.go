package incident

import (
	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
)

// RestoreQuorum chooses the newest copy of a cluster's metadata, and the nodes that need it. voters is nil if they stay as
// they are. release is the one that has to load the result.
func (inc *Incident) RestoreQuorum(cl *model.Cluster, voters []int32, release broker.Version) *quorum.Restore {
	r := quorum.PlanRestore(inc.inputs(), cl, voters)
	if r.Refusal == "" {
		r.Refusal = quorum.WhyReleaseFails(cl, release)
	}
	return r
}
