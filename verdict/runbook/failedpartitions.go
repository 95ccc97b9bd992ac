package runbook

import (
	"slices"

	"kafsck/incident/finding"
	"kafsck/internal/lists"
	"kafsck/internal/steps"
	"kafsck/internal/words"
	"kafsck/verdict"
	"kafsck/verdict/narrate"
)

// namedFailures is how many failed partitions a step names.
const namedFailures = 20

// retryFailedPartitions adds a step for each broker and remedy of the partitions that Kafka has given up.
func (r *runbook) retryFailedPartitions() {
	type remedy struct{ broker, advice string }
	var groups lists.Groups[remedy, finding.Finding]
	for _, f := range r.restart.FailedPartitions {
		groups.Add(remedy{f.At.Broker, f.Next}, f)
	}
	for x, list := range groups.All {
		var names []string
		for _, f := range list {
			names = append(names, f.At.Partition)
		}
		broker := verdict.BrokerNamed(x.broker)
		r.add(steps.Manual, "make Kafka try again", broker, "For %s%s: %s", words.Some(slices.Compact(names), namedFailures),
			words.When(len(broker) > 0, " on "+narrate.Brokers(broker)), x.advice).Finding = identify(&list[0])
	}
}
