package exportrun

import (
	"kafsck/incident/model"
	"kafsck/records/receipt"
	"kafsck/report/inventory"
	"kafsck/verdict"
)

// This file has what differs if the running cluster stands for the leader's log. kafsck-restore compares the batches then.

// besideRunningLeader returns the only replica among the inputs if the cluster has named its leader, and otherwise nil.
func besideRunningLeader(p *model.Partition) (own *model.Copy, why string) {
	live := p.ReadableLive()
	if p.Ruling.Basis != model.LeaderByCluster || !p.Ruling.Judged || len(live) != 1 {
		return nil, ""
	}
	if isLeaderUnread(p) {
		return live[0], "the epochs and offsets of the leader, " + p.Ruling.Leader.Label()
	}
	return live[0], "which is in sync with the leader, " + p.Ruling.Leader.Label()
}

// isLeaderUnread reports whether no log among the inputs has the batches that have replaced the lost ones.
func isLeaderUnread(p *model.Partition) bool {
	return p.Ruling.Basis == model.LeaderByCluster && p.Asked != nil && p.Asked.Outcome != model.AskedSynced
}

// describeRunningLeader replaces what the broker's own metadata say about the leader.
func describeRunningLeader(p *model.Partition, a *inventory.ExportedAgainst, d *receipt.ExportedPartition) {
	if !isLeaderUnread(p) {
		return
	}
	a.Broker = verdict.BrokerRefs(p.Asked.State.Leader)[0]
	a.Dir = ""
	if len(p.Losses) > 0 {
		d.LeaderEpoch = &p.Asked.State.LeaderEpoch
	}
}

// truncatedTail returns the records that an ordinary failover takes from the replica.
func truncatedTail(p *model.Partition) []model.Loss {
	if p.Asked == nil {
		return nil
	}
	return p.Asked.Tail
}
