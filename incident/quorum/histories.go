package quorum

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/wire"
	"kafsck/logdir"
)

// Controllers that start on empty or outdated directories write a second history under the same cluster id, and soon have
// the higher epoch. The true history is the one that knows the topics on the brokers' disks.

// diskTopics has a weight for each topic with a current directory: its bytes, and one for each directory.
type diskTopics map[wire.UUID]int64

func topicsOnDisks(cl *model.Cluster) diskTopics {
	topics := diskTopics{}
	for p := range cl.ListedPartitions() {
		if p.State == logdir.Live && p.HasTopicID {
			topics[p.TopicID] += 1 + p.LogBytes()
		}
	}
	return topics
}

// knownTo returns how much of the disks a log accounts for. Clients may have created topics in both histories. Without any
// broker's disk, a log with topics is still preferred to one without.
func (topics diskTopics) knownTo(l *kraft.Log) (weight int64) {
	if len(topics) == 0 {
		return int64(min(len(l.Topics), 1))
	}
	for id := range l.Topics {
		weight += topics[id]
	}
	return weight
}

// markOtherHistories marks the copies that do not belong to the true history.
func markOtherHistories(cl *model.Cluster, copies []*pendingCopy) {
	if knowSameTopics(copies) {
		return
	}
	topics := topicsOnDisks(cl)
	weights := map[*pendingCopy]int64{}
	for _, c := range copies {
		weights[c] = topics.knownTo(c.Log)
	}
	best := slices.MaxFunc(copies, func(a, b *pendingCopy) int {
		return cmp.Or(cmp.Compare(weights[a], weights[b]), compareMetadata(a.Log, b.Log))
	})
	for _, c := range copies {
		if c.Log.Topics != nil && weights[c] < weights[best] {
			c.otherHistory = beginsApart(c, best.Log) || topics.overwrittenBy(c.Log, best.Log)
		}
	}
	for _, c := range copies {
		if c.Log.Topics == nil && !isPrefix(c.Log, best.Log) { // it was only compared with another copy
			c.otherHistory = slices.ContainsFunc(copies, func(o *pendingCopy) bool { return o.otherHistory && isPrefix(c.Log, o.Log) })
		}
	}
}

// knowSameTopics reports whether the disks cannot favour any of the copies that were replayed.
func knowSameTopics(copies []*pendingCopy) bool {
	replayed := lists.Filter(copies, func(c *pendingCopy) bool { return c.Log.Topics != nil })
	return !slices.ContainsFunc(replayed, func(c *pendingCopy) bool {
		return !maps.EqualFunc(c.Log.Topics, replayed[0].Log.Topics, func(_, _ *kraft.Topic) bool { return true })
	})
}

// beginsApart reports whether a copy has another beginning than the true log, or will get one at its node's start.
func beginsApart(c *pendingCopy, truth *kraft.Log) bool {
	l := c.Log
	if l.EndOffset <= 0 { // with --standalone, the node elects itself
		return c.Broker.Is(soleVoter(l)) && len(truth.Voters) > 0 && soleVoter(truth) != soleVoter(l)
	}
	for id := range l.Topics {
		if truth.Topics[id] != nil {
			return false
		}
	}
	if len(l.Leaders) > 0 && slices.ContainsFunc(truth.Leaders, func(e kraft.RaftLeader) bool { return sameElection(e, l.Leaders[0]) }) {
		return false
	}
	// A log whose beginning has been deleted may continue the true one, and have forgotten its topics since.
	mayContinue := l.StartOffset > 0 && (l.StartOffset >= truth.EndOffset || isPrefix(truth, l))
	return !mayContinue && len(l.Damaged)+len(l.Gaps) == 0 && !isPrefix(l, truth)
}

func sameElection(a, b kraft.RaftLeader) bool {
	return a.Offset == b.Offset && a.TimeMs == b.TimeMs && a.LeaderID == b.LeaderID
}

// isPrefix reports whether l may be an earlier state of another log. If that log no longer has the offsets of l, only the
// times can show that it is not.
func isPrefix(l, of *kraft.Log) bool {
	isOlder := func(s kraft.Snapshot) bool {
		return s.EndOffset > l.EndOffset && s.TimeMs > 0 && s.TimeMs < l.EndTimeMs
	}
	hasNoOverlap := l.EndOffset <= of.StartOffset || of.Batches == 0
	return !diverges(of, l) && !(hasNoOverlap && slices.ContainsFunc(of.Snapshots, isOlder))
}

// overwrittenBy reports whether l has a later epoch than the true log, and has left it before the creation of a topic on
// the disks. Brokers apply only committed records, so no leader of the true history can have done that.
func (topics diskTopics) overwrittenBy(l, truth *kraft.Log) bool {
	if len(l.Damaged)+len(l.Gaps) > 0 || !newerMetadata(l, truth) || !diverges(l, truth) {
		return false
	}
	replayedFrom := max(l.StartOffset, l.SnapshotEnd)
	for id, t := range truth.Topics {
		wouldHaveIt := replayedFrom == 0 || !t.FromSnapshot && replayedFrom <= t.CreatedAt
		if topics[id] > 0 && l.Topics[id] == nil && wouldHaveIt {
			return true
		}
	}
	return false
}

// describeOtherHistory says what is wrong with such a copy, without naming its node.
func describeOtherHistory(c *model.MetadataDir) string {
	if c.Log.EndOffset <= 0 {
		return "it was formatted with --standalone, so it starts as the leader of an empty quorum of its own"
	}
	return "its metadata log is that of another quorum, which does not know the cluster's topics"
}
