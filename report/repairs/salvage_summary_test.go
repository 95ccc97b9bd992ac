package repairs

import (
	"slices"
	"testing"

	"kafsck/repair/plan"
)

func TestSalvagedTopicsPutTheWorstFirst(t *testing.T) {
	got := salvagedTopics([]plan.SalvagedPartition{
		{Partition: "intact-0", Batches: 9},
		{Partition: "my-orders-0", Batches: 5, Gaps: []plan.Gap{{From: 10, To: 30}}},
		{Partition: "my-orders-1", Batches: 2, Other: &plan.Apart{Batches: 3}, Unproven: &plan.Apart{Batches: 1}},
		{Partition: "gone-0", Root: -1},
	})
	want := []salvagedTopic{
		{name: "gone", partitions: 1, empty: 1},
		{name: "my-orders", partitions: 2, gaps: 1, batches: 7, missingOffsets: 20, leftOutBatches: 4},
		{name: "intact", partitions: 1, batches: 9},
	}
	if !slices.EqualFunc(got, want, func(a *salvagedTopic, b salvagedTopic) bool { return *a == b }) {
		t.Errorf("%+v", got)
	}
}
