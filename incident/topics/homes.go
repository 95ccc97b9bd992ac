package topics

import (
	"fmt"
	"slices"
	"strconv"

	"kafsck/format/internaltopic"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// defaultOffsetsPartitions is Kafka's default of offsets.topic.num.partitions.
const defaultOffsetsPartitions = 50

// HomeOf returns a group's partition of __consumer_offsets and the partition count: that in the metadata,
// or the default of 50 if all groups fit it. known is false otherwise.
func (g *Groups) HomeOf(cl *model.Cluster, group string) (partition, of int32, known bool) {
	of = g.Total(cl)
	if of == 0 {
		of = defaultOffsetsPartitions
		found := 0
		for _, v := range g.Views(GroupFilter{OffsetsPartition: -1}) {
			if v.Cluster == cl {
				found++
				if internaltopic.PartitionFor(v.Group, of) != v.Partition {
					return 0, 0, false
				}
			}
		}
		if found == 0 {
			return 0, 0, false
		}
	}
	return internaltopic.PartitionFor(group, of), of, true
}

// WhyAbsent explains that nothing is known about a group because its partition of __consumer_offsets is not among the
// inputs. It returns "" if that partition was read.
func (g *Groups) WhyAbsent(cl *model.Cluster, group string) string {
	have := g.Readable(cl)
	home, of, known := g.HomeOf(cl, group)
	switch {
	case known && slices.Contains(have, home):
		return ""
	case known && g.Total(cl) > 0:
		return fmt.Sprintf("group %s is stored in __consumer_offsets-%d (of %d partitions), and no copy of that partition was read", strconv.Quote(group), home, of)
	case known:
		return fmt.Sprintf("group %s is stored in __consumer_offsets-%d (assuming the default of %d partitions, which fits the other groups), and no copy of that partition was read", strconv.Quote(group), home, of)
	case len(have) == 0:
		return "no partition of __consumer_offsets is among the inputs, so nothing is known about group " + strconv.Quote(group)
	}
	return fmt.Sprintf("group %s is in none of the %d partitions of __consumer_offsets that were read; without the cluster metadata, it is unknown whether there are more partitions", strconv.Quote(group), len(have))
}

// HomesOf returns the partitions of __consumer_offsets that have some groups. Without metadata it is a guess.
func HomesOf(inputs *model.Inputs, groups []string) (homes []int32) {
	for _, cl := range inputs.Clusters {
		total := (&InternalTopic{Topic: internaltopic.ConsumerOffsets}).Total(cl)
		if total == 0 {
			total = guessOffsetsPartitions(cl)
		}
		for _, group := range groups {
			homes = lists.AppendNew(homes, internaltopic.PartitionFor(group, total))
		}
	}
	return homes
}

// guessOffsetsPartitions counts the directories if their numbers have no gap, and otherwise returns Kafka's default.
func guessOffsetsPartitions(cl *model.Cluster) int32 {
	var numbers []int32
	for dir := range cl.AllPartitions() {
		if dir.Topic == internaltopic.ConsumerOffsets.String() {
			numbers = lists.AppendNew(numbers, dir.Partition)
		}
	}
	if len(numbers) > 0 && int(slices.Max(numbers)) == len(numbers)-1 {
		return int32(len(numbers))
	}
	return defaultOffsetsPartitions
}
