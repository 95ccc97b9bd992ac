package diff_test

import (
	"context"
	"fmt"
	"log"
	"slices"

	"kafsck/diff"
	"kafsck/incident"
	"kafsck/logdir"
)

// Compare the two replicas of a partition after an unclean election.
func ExamplePair() {
	copies, err := logdir.Discover([]string{"../testdata/example"}, logdir.Options{})
	if err != nil {
		log.Fatal(err)
	}
	defer copies.Close()

	// The incident knows the topic's policy, without which compaction looks like a conflict.
	inc := incident.Open(copies, incident.Options{Match: func(topic string, _ int32) bool { return topic == "unclean-demo" }})
	for p := range inc.Partitions(context.Background()) {
		replicas := p.ReadableLive()
		opt := p.DiffOptions()
		opt.Ruler = slices.Index(replicas, p.Ruling.LeaderCopy)
		divergences, err := diff.Pair(replicas[0].Content(), replicas[1].Content(), opt)
		if err != nil {
			log.Fatal(err)
		}
		for _, d := range divergences {
			fmt.Printf("%s at offsets %d to %d\n", d.Kind, d.From, d.To-1)
		}
	}
	// Output: epoch-fork at offsets 100 to 199
}
