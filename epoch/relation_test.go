package epoch

import (
	"slices"
	"testing"
)

func TestRelate(t *testing.T) {
	batches := func(ranges ...Range) Log { return Log{Batches: ranges} }
	for _, rule := range []struct {
		name       string
		log, other Log
		want       Relation
	}{
		{"a follower that lags shares all its offsets",
			batches(Range{0, 0, 50}), batches(Range{0, 0, 80}, Range{2, 80, 90}), Relation{Shared, 50}},
		{"a longer log of the same last epoch has not diverged",
			batches(Range{2, 0, 90}), batches(Range{2, 0, 50}), Relation{Shared, 90}},
		{"a log diverges where the other's next epoch begins",
			batches(Range{0, 0, 81}), batches(Range{0, 0, 80}, Range{2, 80, 90}), Relation{Diverged, 80}},
		{"a log that ends where the next epoch begins has not diverged",
			batches(Range{0, 0, 80}), batches(Range{0, 0, 80}, Range{2, 80, 90}), Relation{Shared, 80}},
		{"an epoch that the other log never had diverges from its first offset",
			batches(Range{0, 0, 40}, Range{1, 40, 60}), batches(Range{0, 0, 80}, Range{2, 80, 90}), Relation{Diverged, 40}},
		{"an election without writes ends the previous epoch",
			batches(Range{0, 0, 90}), Log{Batches: Lineage{{0, 0, 80}}, Checkpoint: entries(0, 0, 1, 80)}, Relation{Diverged, 80}},
		{"epochs that retention has removed from the other log are taken as shared",
			batches(Range{0, 0, 50}), batches(Range{3, 200, 300}), Relation{Shared, 50}},
		{"a later offset in an older epoch proves a divergence without any overlap",
			batches(Range{1, 0, 40}, Range{4, 40, 50}), batches(Range{3, 200, 300}), Relation{Diverged, 40}},
		{"an epoch that compaction has removed from the other log is known from its checkpoint",
			batches(Range{0, 0, 40}, Range{1, 40, 60}),
			Log{Batches: Lineage{{0, 0, 40}, {2, 80, 90}}, Checkpoint: entries(0, 0, 1, 40, 2, 70)}, Relation{Shared, 60}},
		{"the checkpoint gives the epoch of last offsets that have no batch",
			Log{Checkpoint: entries(0, 0, 1, 40), End: 60}, batches(Range{0, 0, 80}), Relation{Diverged, -1}},
		{"equal logs are shared even if their epochs go backwards",
			batches(Range{3, 0, 40}, Range{2, 40, 60}), batches(Range{3, 0, 40}, Range{2, 40, 70}), Relation{Shared, 60}},
		{"messages without epochs prove nothing",
			batches(Range{-1, 0, 50}), batches(Range{-1, 0, 80}), Relation{Unknown, -1}},
		{"an empty log is part of every history",
			Log{}, batches(Range{0, 0, 80}), Relation{Shared, -1}},
	} {
		if got := Relate(rule.log, rule.other); got != rule.want {
			t.Errorf("%s: got %+v, want %+v", rule.name, got, rule.want)
		}
	}
}

func TestHistory(t *testing.T) {
	batches := Lineage{{0, 0, 40}, {2, 60, 90}}
	for _, rule := range []struct {
		name             string
		checkpoint, want Cache
	}{
		{"without a checkpoint an epoch begins at its first batch", nil, entries(0, 0, 2, 60)},
		{"the checkpoint knows where an epoch began before compaction", entries(0, 0, 2, 45), entries(0, 0, 2, 45)},
		{"the checkpoint adds an epoch between two others", entries(0, 0, 1, 40, 2, 50), entries(0, 0, 1, 40, 2, 50)},
		{"the checkpoint adds epochs whose batches were lost", entries(0, 0, 2, 60, 3, 120), entries(0, 0, 2, 60, 3, 120)},
		{"an entry inside the batches of an earlier epoch is ignored", entries(0, 0, 1, 39, 3, 89), entries(0, 0, 2, 60)},
		{"an entry after the first batch of its epoch is ignored", entries(0, 10, 2, 70), entries(0, 0, 2, 60)},
	} {
		if got := (Log{Batches: batches, Checkpoint: rule.checkpoint}).History(); !slices.Equal(got, rule.want) {
			t.Errorf("%s: got %v, want %v", rule.name, got, rule.want)
		}
	}
}
