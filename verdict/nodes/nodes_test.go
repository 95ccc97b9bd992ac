package nodes_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/activity"
	"kafsck/incident/scenario"
	"kafsck/verdict"
	"kafsck/verdict/nodes"
)

func TestWhoRuns(t *testing.T) {
	type row struct {
		State  activity.State
		Source activity.Source
	}
	const leader = "create 1,2 \n replica 1 e0:0..10 \n"
	scenario.Rules[row]{
		{"A clean shutdown shows that a broker is down", leader + "replica 2 e0:0..10 ; clean", row{activity.Down, activity.Files}},
		{"The operator's word wins over the files", leader + "replica 2 e0:0..10 ; --stopped", row{activity.Down, activity.Operator}},
		{"Only the operator knows that a disk is gone", leader + "--dead 2", row{activity.Dead, activity.Operator}},
		{"A separate controller would have fenced a broker that was down", leader + "replica 2 e0:0..10", row{activity.Running, activity.NoFencing}},
		{"Without the metadata, intact files show nothing", "replica 1 e0:0..10 ; replica 2 e0:0..10", row{activity.Unknown, activity.Files}},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) row {
		for _, n := range nodes.Of(inc) {
			if n.Broker.ID == 2 {
				return row{n.State, n.Source}
			}
		}
		t.Fatal("broker 2 is not in the table")
		return row{}
	})
}

func TestOnlyAProofOutranksTheVerdictOnAPartition(t *testing.T) {
	brokers := verdict.BrokerRefs(1, 2, 3) // the last one is not among the inputs
	table := nodes.Table{
		{Broker: brokers[0], Value: activity.Value{State: activity.Running, Source: activity.Lock}},
		{Broker: brokers[1], Value: activity.Value{State: activity.Running, Source: activity.NoFencing}},
	}.WithStopped(brokers)
	down := table.Where(func(n nodes.Node) bool { return n.State == activity.Down && n.Source == activity.Replicas })
	if !slices.Equal(down, brokers[1:]) || !slices.Equal(table.Stopped(), down) {
		t.Errorf("%+v", table)
	}
}
