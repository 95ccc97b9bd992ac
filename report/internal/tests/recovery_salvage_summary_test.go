package tests

import (
	"slices"
	"strings"
	"testing"

	"kafsck/repair"
	"kafsck/report/internal/recovery"
)

func TestSalvagedTopicsPutTheWorstFirst(t *testing.T) {
	got := recovery.SalvageByTopic([]repair.SalvagedPartition{
		{Partition: "intact-0", Batches: 9},
		{Partition: "my-orders-0", Batches: 5, Gaps: []repair.Gap{{From: 10, To: 30}}},
		{Partition: "my-orders-1", Batches: 2, Other: &repair.Apart{Batches: 3}, Unproven: &repair.Apart{Batches: 1}},
		{Partition: "gone-0", Root: -1},
	})
	want := []string{
		"TOPIC PARTITIONS BATCHES GAPS OFFSETS MISSING BATCHES LEFT OUT",
		"gone 1 0 0 0 0 no intact batch in 1 partition",
		"my-orders 2 7 1 20 4",
		"intact 1 9 0 0 0",
	}
	if !slices.EqualFunc(got, want, func(a, b string) bool { return strings.Join(strings.Fields(a), " ") == b }) {
		t.Errorf("%q", got)
	}
}
