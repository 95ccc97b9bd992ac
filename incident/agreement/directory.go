// Package agreement compares the state in ZooKeeper with the brokers' disks. The findings and the
// prediction of a start both take their answer from it.
package agreement

import (
	"slices"
	"time"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/logdir"
	"kafsck/replica"
)

// clockSkew is the difference that is allowed between the clocks of a broker and of ZooKeeper.
const clockSkew = 5 * time.Second

// Of compares one directory of a partition with ZooKeeper. certain is false if the difference may
// only come from copying a running broker at another moment than ZooKeeper.
func Of(p *model.Partition, c *model.Copy) (kind model.Disagreement, certain bool) {
	cl, dir := p.Cluster, p.DirOf(c)
	if !knowsEverything(cl) || dir == nil || c.State != replica.Live || !c.Readable() || p.Metadata.Owner != "" {
		return 0, false
	}
	// ZooKeeper records a change before a broker writes it to disk.
	afterZooKeeper := func(f *logdir.File) bool {
		written := c.Disk.Window.Times.Of(f)
		return c.Hot() && (written.IsZero() || written.Add(clockSkew).UnixMilli() >= cl.State.EndTimeMs)
	}
	_, deleting := cl.ZooKeeper.PendingDeletes[p.Topic]
	current, last := currentTopic(cl.State, p.Topic), p.Metadata.Last()
	switch {
	case deleting:
		return model.TopicDeleting, !c.Hot()
	case p.Metadata.Removed && c.Hot():
		return 0, false // the broker was probably copied before it deleted the directory
	case current == nil:
		return model.TopicForgotten, !afterZooKeeper(dir.MetaFile)
	case p.Metadata.Topic != current:
		return model.OtherTopicID, !afterZooKeeper(dir.MetaFile)
	case last == nil || !last.Uncertain && c.Log.LatestEpoch() > last.LeaderEpoch:
		return model.ZooKeeperOlder, !afterZooKeeper(dir.EpochsFile)
	case len(cl.FormerIDs[c.Broker.ID]) > 0 && !slices.Contains(last.Replicas, c.Broker.ID):
		return model.BrokerIDChanged, true
	}
	return 0, false
}

// knowsEverything reports whether ZooKeeper's files were read without a gap. Only then does it mean
// something if the state lacks a topic or a leader epoch.
func knowsEverything(cl *model.Cluster) bool {
	if !cl.StateFromZooKeeper() {
		return false
	}
	s := cl.ZooKeeper.Server
	return s.Complete() && len(s.Logs) > 0 && len(s.Errors)+len(cl.ZooKeeper.Invalid) == 0
}

func currentTopic(s *clusterstate.State, name string) *kraft.Topic {
	if all := s.TopicByName(name); len(all) > 0 && lists.Last(all).RemovedAt < 0 {
		return lists.Last(all)
	}
	return nil
}
