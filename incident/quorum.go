package incident

import (
	"kafsck/batch"
	"kafsck/broker"
	"kafsck/incident/model"
	"kafsck/incident/quorum"
)

// These types describe a KRaft quorum and its repair.
type (
	Quorum        = model.Quorum
	QuorumOutage  = model.QuorumOutage
	QuorumRestore = quorum.Restore
)

// RestoreQuorum chooses the newest copy of a cluster's metadata, and the nodes that need it. voters is nil if they stay as
// they are. release is the one that has to load the result.
func (inc *Incident) RestoreQuorum(cl *Cluster, voters []int32, release broker.Version) *QuorumRestore {
	r := quorum.PlanRestore(inc.inputs(), cl, voters)
	if r.Refusal == "" {
		r.Refusal = quorum.WhyReleaseFails(cl, release)
	}
	return r
}

// OtherAddress returns the listener in a voter's server.properties if that is not among some endpoints, or else "".
func OtherAddress(cl *Cluster, id int32, endpoints []batch.Endpoint) string {
	return quorum.OtherAddress(cl, id, endpoints)
}
