package epoch_test

import (
	"context"
	"fmt"
	"log"

	"kafsck/epoch"
	"kafsck/logdir"
	"kafsck/replica"
)

// List which offsets of a partition directory were written in which leader epoch, according to its batches.
func ExampleLineage() {
	found, err := logdir.Discover([]string{"../testdata/example/broker-2/unclean-demo-0"}, logdir.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer found.Close()

	for dir := range found.AllPartitions() {
		sources, err := replica.View(dir)
		if err != nil {
			log.Fatal(err)
		}
		live, err := replica.Read(context.Background(), sources[0], replica.Options{})
		if err != nil {
			log.Fatal(err)
		}
		for _, r := range live.Lineage {
			fmt.Printf("epoch %d has offsets %d to %d\n", r.Epoch, r.From, r.To-1)
		}
	}
	// Output:
	// epoch 0 has offsets 0 to 99
	// epoch 2 has offsets 100 to 119
}

// Find the offset to which a former leader truncates its log after an unclean election.
func ExampleRelate() {
	former := epoch.Log{Batches: epoch.Lineage{{Epoch: 0, From: 0, To: 200}}}
	leader := epoch.Log{Batches: epoch.Lineage{{Epoch: 0, From: 0, To: 100}, {Epoch: 2, From: 100, To: 120}}}

	fmt.Println("the logs agree below offset", epoch.Relate(former, leader).SharedEnd)
	// Output: the logs agree below offset 100
}

// See which epochs Kafka recovers from three batches. To regenerate a leader-epoch-checkpoint, use repair.PlanEpochs.
func ExampleLineage_Rebuild() {
	var batches epoch.Lineage
	batches = batches.Add(0, 0, 60)
	batches = batches.Add(0, 60, 100)
	batches = batches.Add(2, 100, 120)

	for _, entry := range batches.Rebuild() {
		fmt.Println(entry.Epoch, entry.StartOffset)
	}
	// Output:
	// 0 0
	// 2 100
}
