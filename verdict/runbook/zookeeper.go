package runbook

import (
	"kafsck/incident/finding"
	"kafsck/internal/steps"
)

// addZooKeeperLogs asks for the other half of ZooKeeper's data. A snapshot alone can be as old as the cluster.
func (r *runbook) addZooKeeperLogs() {
	if r.Metadata.LacksZooKeeperLogs {
		r.add(steps.AddInput, "add ZooKeeper's logs", nil, "Add the version-2 directory of ZooKeeper's dataLogDir, which has the files log.*, and run this again. "+
			"If no ZooKeeper server has such files, start no broker, and run this again without ZooKeeper's directory.")
	}
}

// correctTopicIDs ends the list before a broker starts on a directory that it would not serve. That directory is
// compared with the other replicas only once it has their id.
func (r *runbook) correctTopicIDs() (ends bool) {
	for _, f := range r.restart.Unrepaired {
		if f.Code == finding.ZooKeeperTopicID && len(r.toStart) > 0 {
			r.byHand(&f)
			if r.restart.UnrepairedCount > len(r.restart.Unrepaired) {
				r.inspect("check", "See which other partitions need the same.")
			}
			return r.copyAndRunAgain()
		}
	}
	return false
}
