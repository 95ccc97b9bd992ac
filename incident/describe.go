package incident

import (
	"kafsck/broker/clusterstate"
	"kafsck/format/kraft"
	"kafsck/incident/model"
	"kafsck/internal/lists"
)

// TopicState is a topic as the cluster state has it last.
type TopicState struct {
	Cluster *model.Cluster
	*kraft.Topic
	// Settings are those that are not at Kafka's defaults. They and the Partitions are empty for a deleted topic.
	Settings []clusterstate.Setting
	// Partitions are the selected ones of PartitionCount.
	Partitions     []PartitionState
	PartitionCount int32
}

// PartitionState is the last change of a partition.
type PartitionState struct {
	Number int32
	*kraft.Change
}

// TopicStates describes the selected topics, by cluster and name. Of the topics that have had one name, it takes the newest.
func (inc *Incident) TopicStates() (list []TopicState) {
	for _, cl := range inc.Clusters {
		if cl.State == nil {
			continue
		}
		var names []string
		for _, t := range cl.State.Topics {
			names = append(names, t.Name)
		}
		for _, name := range lists.Distinct(names) {
			if x := inc.topicState(cl, lists.Last(cl.State.TopicByName(name))); x != nil {
				list = append(list, *x)
			}
		}
	}
	return list
}

// topicState returns nil if no partition of the topic is selected.
func (inc *Incident) topicState(cl *model.Cluster, t *kraft.Topic) *TopicState {
	x := &TopicState{Cluster: cl, Topic: t, PartitionCount: cl.State.PartitionCount(t.ID, 0)}
	for id, p := range cl.State.PartitionsOf(t.ID) {
		if inc.inputs().Selects(t.Name, id) {
			x.Partitions = append(x.Partitions, PartitionState{id, lists.LastOrNil(p.Changes)})
		}
	}
	switch {
	case len(x.Partitions) == 0:
		return nil
	case t.RemovedAt >= 0:
		x.Partitions = nil
	default:
		x.Settings = cl.TopicConfig(t.Name).Changed()
	}
	return x
}
