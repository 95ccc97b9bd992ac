package epoch

import "testing"

func TestFindFork(t *testing.T) {
	log := func(checkpoint Cache, ranges ...Range) Log {
		return Log{Batches: ranges, Checkpoint: checkpoint, End: end(ranges)}
	}
	leading := func(l Log) Log {
		l.Leads = true
		return l
	}
	type result struct {
		offset                                 int64
		truncates, byCheckpoints, mayBeEarlier bool
	}
	none := result{offset: -1}
	for _, rule := range []struct {
		name             string
		follower, leader Log
		want             result
	}{
		{"a follower only lags",
			log(entries(0, 0), Range{0, 0, 50}), log(entries(0, 0, 2, 80), Range{0, 0, 80}, Range{2, 80, 90}), none},
		{"a follower lags below the leader's log start",
			log(entries(0, 0, 1, 20), Range{0, 0, 20}, Range{1, 20, 50}), log(entries(3, 200), Range{3, 200, 300}), none},
		{"a clean election without a write",
			log(entries(0, 0), Range{0, 0, 80}), log(entries(0, 0, 1, 80), Range{0, 0, 80}), none},
		{"an unclean election without a write",
			log(entries(0, 0), Range{0, 0, 90}), log(entries(0, 0, 1, 80), Range{0, 0, 80}), result{offset: 80, truncates: true}},
		{"a former leader that wrote nothing only lags",
			log(entries(0, 0, 1, 50), Range{0, 0, 50}), log(entries(0, 0, 2, 80), Range{0, 0, 80}, Range{2, 80, 90}), none},
		{"an older epoch after a newer one, without a common offset",
			log(nil, Range{1, 200, 300}), log(nil, Range{3, 100, 150}), result{offset: 100, truncates: true, mayBeEarlier: true}},
		{"the checkpoints show a fork below both first batches",
			log(entries(0, 0, 1, 40), Range{1, 170, 200}), log(entries(0, 0, 2, 80), Range{2, 150, 190}), result{offset: 40, truncates: true}},
		{"an epoch that began later after compaction is no fork",
			log(entries(0, 0, 1, 60), Range{0, 0, 30}, Range{1, 60, 70}), log(entries(0, 0, 1, 40), Range{0, 0, 40}, Range{1, 40, 90}), none},
		{"without a checkpoint, compaction may have removed the follower's epoch",
			log(nil, Range{0, 0, 40}, Range{1, 40, 60}), log(nil, Range{0, 0, 40}, Range{2, 80, 90}), none},
		{"a checkpoint without the follower's epoch makes it truncate, but proves no other records",
			log(nil, Range{0, 0, 40}, Range{1, 40, 60}), log(entries(0, 0, 2, 80), Range{0, 0, 40}, Range{2, 80, 90}),
			result{offset: 40, truncates: true, byCheckpoints: true}},
		{"a known leader's log ends the last epoch",
			log(nil, Range{0, 0, 90}, Range{1, 90, 95}), leading(log(nil, Range{0, 0, 80})), result{offset: 80, truncates: true}},
		{"a follower of a known leader only lags",
			log(nil, Range{0, 0, 50}), leading(log(nil, Range{0, 0, 80})), none},
		{"logs that continue in one epoch after a fork are not truncated",
			log(nil, Range{0, 0, 50}, Range{3, 50, 60}), log(nil, Range{0, 0, 40}, Range{1, 40, 50}, Range{3, 50, 70}), result{offset: 40}},
		{"messages without epochs show no fork",
			log(nil, Range{-1, 0, 90}), log(entries(2, 80), Range{-1, 0, 80}), none},
	} {
		for follower, f := range []Fork{FindFork(rule.follower, rule.leader), FindFork(rule.leader, rule.follower)} {
			got := none
			if f.Parted {
				got = result{f.Offset, f.Truncates, f.ByCheckpoints, f.MayBeEarlier()}
			}
			if got != rule.want || f.Follower != follower {
				t.Errorf("%s: got %+v with follower %d, want %+v with follower %d", rule.name, got, f.Follower, rule.want, follower)
			}
		}
	}
}
