package report

import (
	"kafsck/broker/clusterstate"
	"kafsck/incident"
)

type topicStateLine struct {
	Type        string               `json:"type"`
	Cluster     *string              `json:"cluster"`
	Topic       string               `json:"topic"`
	TopicID     *string              `json:"topicId"`
	Deleted     bool                 `json:"deleted"`
	StateTime   *string              `json:"stateTime"`
	StateTimeMs *int64               `json:"stateTimeMs"`
	Source      string               `json:"source"`
	Settings    []topicSettingLine   `json:"settings"`
	Partitions  []partitionStateLine `json:"partitions"`
}

type topicSettingLine struct {
	Name   string `json:"name"`
	Value  string `json:"value"`
	Origin string `json:"origin"`
}

type partitionStateLine struct {
	Number       int32   `json:"number"`
	Leader       *int32  `json:"leader"`
	LeaderEpoch  int32   `json:"leaderEpoch"`
	Replicas     []int32 `json:"replicas"`
	ISR          []int32 `json:"isr"`
	ELR          []int32 `json:"elr"`
	LastKnownELR []int32 `json:"lastKnownElr"`
	Adding       []int32 `json:"adding"`
	Removing     []int32 `json:"removing"`
}

// TopicStates writes each topic as the cluster state has it last.
func (j *JSON) TopicStates(list []incident.TopicState) {
	for _, x := range list {
		state := x.Cluster.State
		l := topicStateLine{Type: "topic-state", Cluster: text(x.Cluster.ID), Topic: x.Name, TopicID: text(clusterstate.IDText(x.ID)), Deleted: x.RemovedAt >= 0,
			Source: state.Source.Name, Settings: []topicSettingLine{}, Partitions: []partitionStateLine{}}
		l.StateTime, l.StateTimeMs = timestamp(state.EndTimeMs)
		for _, s := range x.Settings {
			l.Settings = append(l.Settings, topicSettingLine{s.Name, s.Value, string(s.Origin)})
		}
		for _, p := range x.Partitions {
			l.Partitions = append(l.Partitions, partitionStateLine{p.Number, atLeast0(p.Leader), p.LeaderEpoch,
				orEmpty(p.Replicas), orEmpty(p.ISR), orEmpty(p.ELR), orEmpty(p.LastKnownELR), orEmpty(p.Adding), orEmpty(p.Removing)})
		}
		j.Line(l)
	}
}
