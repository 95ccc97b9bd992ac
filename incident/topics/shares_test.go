package topics

import (
	"testing"

	"kafsck/format/internaltopic"
)

// The records follow the pattern that Kafka 4.4.0 writes for a share group that was reset in leader epoch 1.
func TestShareStateAfterAResetNamesNoEpoch(t *testing.T) {
	acknowledged := func(first, last int64) []internaltopic.ShareBatch {
		return []internaltopic.ShareBatch{{First: first, Last: last, State: 2}}
	}
	var f shareFold
	for i, x := range []struct {
		state internaltopic.ShareState
		epoch int32
		reach int64
	}{
		{internaltopic.ShareState{Snapshot: true, StateEpoch: 2, StartOffset: -1}, 0, 0},
		{internaltopic.ShareState{StartOffset: 100, Batches: acknowledged(100, 103)}, 0, 104},
		{internaltopic.ShareState{LeaderEpoch: 1, StartOffset: 400, Batches: acknowledged(400, 559)}, 1, 560},
		{internaltopic.ShareState{Snapshot: true, StateEpoch: 4, StartOffset: 108}, -1, 108},
		{internaltopic.ShareState{StartOffset: 108, Batches: acknowledged(108, 599)}, -1, 600},
		{internaltopic.ShareState{Snapshot: true, StateEpoch: 4, StartOffset: 600, Batches: acknowledged(600, 603)}, -1, 604},
		{internaltopic.ShareState{LeaderEpoch: 2, StartOffset: -1}, 2, 604},
	} {
		f.replay(&x.state, Commit{Offset: x.state.StartOffset, LeaderEpoch: x.state.LeaderEpoch}, false)
		if c := f.commits[len(f.commits)-1]; c.LeaderEpoch != x.epoch || c.Reach() != x.reach {
			t.Errorf("record %d: epoch %d, done up to %d", i, c.LeaderEpoch, c.Reach())
		}
	}
}
