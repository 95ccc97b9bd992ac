package rebuild_test

import (
	"errors"
	"slices"
	"testing"

	"kafsck/broker"
	"kafsck/repair/plan"
	"kafsck/repair/plantest"
	"kafsck/repair/rebuild"
	"kafsck/repair/reinstate"
)

func TestLeaderInNewMetadata(t *testing.T) {
	t.Parallel()
	for _, r := range []struct {
		name          string
		replicas      []string
		leader, epoch int32 // 0 if the rebuild is refused
		truncated     int64 // records
		compacted     bool
	}{
		{name: "The longest copy leads, 1,000 epochs above the highest on disk", replicas: []string{"e4 0-9", "e4 0-9 10-19"}, leader: 2, epoch: 1004},
		{name: "An epoch without records counts for the new epoch", replicas: []string{"0-9 epochs=0:0,7:10"}, leader: 1, epoch: 1007},
		{name: "The latest epoch leads, and the plan lists what the others truncate", replicas: []string{"0-9 10-19 20-29", "0-9 e1 10-19"}, leader: 2, epoch: 1001, truncated: 20},
		{name: "The user can choose another leader", replicas: []string{"0-9 10-19 20-29 leader", "0-9 e1 10-19"}, leader: 1, epoch: 1001, truncated: 10},
		{name: "Of equally long copies an intact one leads", replicas: []string{"0-9! 10-19", "0-9 10-19"}, leader: 2, epoch: 1000},
		{name: "A compacted topic stays compacted", replicas: []string{"0-9(deltas=0+9) | 10-19"}, leader: 1, epoch: 1000, compacted: true},
		{name: "A damaged longest copy must be repaired first", replicas: []string{"0-9", "0-9! 10-19"}},
		{name: "So must one with a gap that another copy can fill, because a leader never fetches", replicas: []string{"0-9 10-19", "0-9 20-29"}},
		{name: "Different records in one epoch are refused, because Kafka cannot detect them", replicas: []string{"0-9 10-19", "0-9 10-19*"}},
	} {
		t.Run(r.name, func(t *testing.T) {
			inc := plantest.Draw(t, r.replicas...).Open(t)
			p, err := rebuild.Plan(t.Context(), inc, []plan.Controller{{ID: 1}}, reinstate.Options{Kafka: broker.Latest, KafkaNamed: true})
			if _, refused := errors.AsType[*reinstate.Refused](err); refused && r.leader == 0 {
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			topic, truncated := p.Rebuilt.Topics[0], int64(0)
			for _, s := range p.Rebuilt.Truncated {
				truncated += s.Records
			}
			if got := topic.Partitions[0]; got.Leader != r.leader || got.LeaderEpoch != r.epoch || truncated != r.truncated {
				t.Errorf("broker %d leads in epoch %d, and %d records are truncated", got.Leader, got.LeaderEpoch, truncated)
			}
			want := plan.Setting{Name: "retention.ms", Value: "-1"}
			if r.compacted {
				want = plan.Setting{Name: "cleanup.policy", Value: "compact"}
			}
			if !slices.Contains(topic.Settings, want) {
				t.Errorf("the settings %v lack %v", topic.Settings, want)
			}
		})
	}
}
