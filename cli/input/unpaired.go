package input

import (
	"fmt"
	"slices"
	"strconv"

	"kafsck/internal/lists"
	"kafsck/internal/words"
	"kafsck/logdir"
)

// Unpaired returns an error if several logs are selected, all are outside any log directory, and no two are copies of
// one partition. Whoever asks to compare those has expected a pair.
func Unpaired(c *logdir.Case, in *Options) error {
	var names, ids []string
	byName := map[string][]*logdir.Partition{}
	for p := range c.AllPartitions() {
		if !in.Selects(p.Topic, p.Partition) {
			continue
		}
		isCopy := func(o *logdir.Partition) bool { return !p.HasTopicID || !o.HasTopicID || p.TopicID == o.TopicID }
		if !p.IsLoose() || slices.ContainsFunc(byName[p.Name()], isCopy) {
			return nil
		}
		lists.AppendAt(byName, p.Name(), p)
		names = append(names, strconv.Quote(p.Dir))
		if p.HasTopicID {
			ids = lists.AppendNew(ids, p.TopicID.String())
		}
	}
	if len(names) < 2 {
		return nil
	}
	why := "their names read as different partitions (TOPIC-NUMBER)"
	if len(ids) > 1 {
		why = "their partition.metadata files show different topics (" + words.Some(ids, 2) + ")"
	}
	return fmt.Errorf("%s were not compared, because %s. To compare the replicas of a partition, %s", words.Some(names, 3), why, logdir.CopyLayout)
}
