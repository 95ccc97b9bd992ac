package runbook

import (
	"kafsck/internal/decision"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/starts"
)

// repairLeadersFirst ends the list with the steps for the logs that neither a patch nor a refetch can repair, because their leaders
// are damaged in the same place.
func (r *runbook) repairLeadersFirst() {
	var byLeader lists.Groups[int32, string]
	for _, name := range starts.Names(r.ownLogs(decision.NoIntactLeader)) {
		byLeader.Add(r.judgement().Survey().Partitions[name].Leader, name)
	}
	for id, names := range byLeader.All {
		leader := verdict.BrokerRefs(id)
		s := r.add(steps.Inspect, "check the leader", leader, "On %s, which leads %s and is damaged too, run this and take its steps.", leader[0].Label(), words.Few(names, examples))
		s.GoOn("LEADER_DIR is all its log directories.")
		s.Command = r.verdictOn([]string{"LEADER_DIR"}, false)
		s.OnBroker = true
	}
	r.list = append(r.list, Repeat("Once an intact replica leads, run this again. If there is none, give kafsck the disks of all replicas.", r.inPlace.Repeat()))
}

// AfterClusterChange returns the steps of a repair that the cluster's second answer has stopped. again is its command.
func AfterClusterChange(again string) steps.List {
	return steps.List{Repeat("Keep the broker stopped, and run this again once the leaders have settled. If they keep changing, look for a broker that restarts again and again.", again)}
}
