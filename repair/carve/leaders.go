package carve

import (
	"cmp"
	"fmt"

	"kafsck/incident"
	"kafsck/internal/lists"
	"kafsck/logdir"
)

// leadership is a partition's leader according to the known metadata.
type leadership struct {
	leader int32 // -1 if none
	epoch  int32 // of the newest leader
}

// leaders returns the leaders by partition name, leaving out uncertain ones.
func (c *imageScan) leaders() map[string]leadership {
	out := map[string]leadership{}
	if c.opt.Known == nil {
		return out
	}
	byID := map[string]leadership{}
	for _, cl := range incident.Open(c.opt.Known, incident.Options{}).Clusters {
		if cl.State == nil {
			continue
		}
		for id, p := range cl.State.Partitions {
			last := lists.LastOrNil(p.Changes)
			if t := cl.State.Topics[id.Topic]; t == nil || last.Uncertain {
				continue
			}
			byID[fmt.Sprintf("%s-%d", id.Topic, id.Partition)] = leadership{last.Leader, last.LeaderEpoch}
		}
	}
	for name, id := range c.ids {
		if d, err := logdir.ParseDirName(cmp.Or(c.plainName[name], name)); err == nil {
			if r, ok := byID[fmt.Sprintf("%s-%d", id, d.Partition)]; ok && id != "" {
				out[name] = r
			}
		}
	}
	return out
}

// rankByLeader finds the current history among logs with the same name. That is the log with the newest leader's epoch,
// or else the best match for the leader's log. The metadata is ignored if it is older than one of the logs.
func (c *imageScan) rankByLeader() {
	rulers := c.leaders()
	newest, logs := map[string]int32{}, map[string]int{}
	carved := c.Logs
	for l := range lists.Pointers(carved) {
		newest[l.Partition] = max(newest[l.Partition], l.Epochs.Latest())
		logs[l.Partition]++
	}
	for l := range lists.Pointers(carved) {
		r, ok := rulers[l.Partition]
		if !ok || l.Partition == "" || newest[l.Partition] > r.epoch {
			continue
		}
		for _, p := range l.Pieces {
			l.inLeader += p.run.live[replicaKey{l.Partition, r.leader}]
		}
		if l.Epochs.Latest() == r.epoch {
			l.hasLatestEpoch = true
			if logs[l.Partition] > 1 {
				l.Named += fmt.Sprintf("; among the logs with this name, it is the one with the latest leader epoch in the metadata, %d", r.epoch)
			}
		}
	}
	for i := range carved {
		l := &carved[i]
		if l.inLeader == 0 || l.hasLatestEpoch || logs[l.Partition] < 2 {
			continue
		}
		first := true // whether this log matches the leader's log better than all others
		for k := range carved {
			if o := &carved[k]; k != i && o.Partition == l.Partition && (o.hasLatestEpoch || o.leaderShare() >= l.leaderShare()) {
				first = false
			}
		}
		if first {
			l.Named += fmt.Sprintf("; among the logs with this name, it best matches the log of the leader, broker %d", rulers[l.Partition].leader)
		}
	}
}

// leaderShare is how much of a log is in the live log of the partition's leader.
func (l *CarvedLog) leaderShare() float64 { return float64(l.inLeader) / float64(max(l.Batches, 1)) }

// compareRank orders logs of one name.
func compareRank(a, b *CarvedLog) int {
	return cmp.Or(cmp.Compare(b2i(b.hasLatestEpoch), b2i(a.hasLatestEpoch)), cmp.Compare(b.leaderShare(), a.leaderShare()), cmp.Compare(b.share(), a.share()), cmp.Compare(b.Bytes, a.Bytes))
}
