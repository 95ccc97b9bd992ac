package copywindow

import (
	"testing"

	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/logdir"
	"kafsck/replica"
)

// A follower that is ahead of its leader shows a hot copy, even if the log of a former leader is longer than both.
func TestShortLeaderAfterAnUncleanElection(t *testing.T) {
	history := &clusterstate.State{Partitions: map[kraft.PartitionID]*kraft.Partition{{}: {Changes: []kraft.Change{{Leader: 0, LeaderEpoch: 6}}}}}
	for followerEnd, want := range map[int64]bool{100: false, 110: true} {
		var samples []sample
		for id, end := range []replica.Tail{{End: 100, Epoch: 6}, {End: followerEnd, Epoch: 6}, {End: 200, Epoch: 4}} {
			samples = append(samples, sample{Node: Node{Broker: &logdir.Broker{ID: int32(id)}}, tails: []tail{{Tail: end, dir: &logdir.Partition{Topic: "t"}}}})
		}
		if compareReplicas(samples, history); samples[0].tails[0].shortLeader != want {
			t.Errorf("the follower ends at %d: shortLeader is not %t", followerEnd, want)
		}
	}
}
