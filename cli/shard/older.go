package shard

import (
	"kafsck/incident/activity"
	"kafsck/incident/model"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
)

// This file fills in what the shards of earlier releases lack, where another fact can stand for it.

// olderNodes returns as much of the table of nodes as the shards of earlier releases show.
func olderNodes(hot []model.HotCopy, locked []int32) (t nodes.Table) {
	for _, b := range verdict.BrokerRefs(locked...) {
		t = append(t, nodes.Node{Broker: b, Value: activity.Value{State: activity.Running, Source: activity.Lock}, HasReplicas: true})
	}
	for _, h := range hot {
		n := nodes.Node{Broker: h.Broker, IsHot: true, HasReplicas: true}
		if h.Proved {
			n.State = activity.Running
		}
		t = append(t, n)
	}
	return t
}

// coverage fills in what earlier releases have stored only in the scope, or only for the verdict.
func (m *Merged) coverage() verdict.Coverage {
	v := m.Question.Coverage
	s := &m.Scope
	v.History = s.History
	v.Omitted = s.Omitted
	v.Quick = s.Quick
	v.HasOneBroker = v.HasOneBroker || s.Brokers-s.Controllers-s.ExtraCopies <= 1
	return v
}
