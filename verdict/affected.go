package verdict

import (
	"cmp"
	"maps"
	"slices"

	"kafsck/incident/model"
	"kafsck/internal/lists"
	"kafsck/internal/visible"
	"kafsck/internal/words"
)

const (
	// namedPartitions is how many partitions are named one by one. More are named by their topics.
	namedPartitions = 3
	// namedTopics is how many topics a headline names.
	namedTopics = 4
	// LongestName is the width at which a summary cuts the name of a topic.
	LongestName = 44
)

// Affected counts all partitions of which something is true, whatever else is true of them.
type Affected struct {
	Partitions int

	first  []string
	topics map[string]AffectedTopic
}

// AffectedTopic is the share of one topic.
type AffectedTopic struct {
	Name       string
	Partitions int
	// atStake is the number of records that can be lost, if it is known.
	atStake int64
}

func (a *Affected) add(p *model.Partition, atStake int64) {
	if a.topics == nil {
		a.topics = map[string]AffectedTopic{}
	}
	t := a.topics[p.Topic]
	a.topics[p.Topic] = AffectedTopic{p.Topic, t.Partitions + 1, Sum(t.atStake, atStake)}
	a.Partitions++
	if a.Partitions <= namedPartitions {
		a.first = append(a.first, p.Name)
	}
}

// detach lets another goroutine read a copy while the original grows.
func (a *Affected) detach() { a.topics = maps.Clone(a.topics) }

// Topics returns the topics, worst first. Kafka's own come last.
func (a *Affected) Topics() []AffectedTopic {
	return slices.SortedFunc(maps.Values(a.topics), func(x, y AffectedTopic) int {
		return cmp.Or(UsersFirst(x.Name, y.Name), cmp.Compare(y.atStake, x.atStake), cmp.Compare(y.Partitions, x.Partitions), cmp.Compare(x.Name, y.Name))
	})
}

// UsersFirst orders the names of topics so that Kafka's own come last.
func UsersFirst(a, b string) int {
	return cmp.Compare(model.BoolToInt(IsInternal(a)), model.BoolToInt(IsInternal(b)))
}

// Few returns the names of the partitions if they are few, and otherwise nil.
func (a *Affected) Few() []string {
	if a.Partitions > namedPartitions {
		return nil
	}
	return a.first
}

// Phrase counts and names the partitions: "2 partitions: a-0 and a-1", or "9 partitions of a and b".
func (a *Affected) Phrase() string {
	if few := a.Few(); few != nil {
		return words.Partitions(a.Partitions) + ": " + words.List(few)
	}
	var names []string
	for t := range lists.Pointers(a.Topics()) {
		names = append(names, visible.Clip(t.Name, LongestName))
	}
	return words.Partitions(a.Partitions) + words.Prefixed(" of ", words.Few(names, namedTopics))
}
