package exportrun

import (
	"kafsck/incident"
	"kafsck/internal/answer/verdict"
	"kafsck/internal/formats/receipt"
	"kafsck/report"
)

// This file has what differs if the running cluster stands for the leader's log. kafsck-restore compares the batches then.

// besideRunningLeader returns the only replica among the inputs if the cluster has named its leader, and otherwise nil.
func besideRunningLeader(p *incident.Partition) (own *incident.Copy, why string) {
	live := p.ReadableLive()
	if p.Ruling.Basis != incident.LeaderByCluster || !p.Ruling.Judged || len(live) != 1 {
		return nil, ""
	}
	if isLeaderUnread(p) {
		return live[0], "the epochs and offsets of the leader, " + p.Ruling.Leader.Label()
	}
	return live[0], "which is in sync with the leader, " + p.Ruling.Leader.Label()
}

// isLeaderUnread reports whether no log among the inputs has the batches that have replaced the lost ones.
func isLeaderUnread(p *incident.Partition) bool {
	return p.Ruling.Basis == incident.LeaderByCluster && p.Asked != nil && p.Asked.Outcome != incident.AskedSynced
}

// describeRunningLeader replaces what the broker's own metadata say about the leader.
func describeRunningLeader(p *incident.Partition, a *report.ExportedAgainst, d *receipt.ExportedPartition) {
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
func truncatedTail(p *incident.Partition) []incident.Loss {
	if p.Asked == nil {
		return nil
	}
	return p.Asked.Tail
}
