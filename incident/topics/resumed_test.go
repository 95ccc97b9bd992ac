package topics_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
)

func TestWhereAGroupResumed(t *testing.T) {
	const (
		crash = "create 1,2\ncommit g 4 0\nfence 1 ; fence 2 ; leader none\nstart 1 ; start 2\nleader 2\n"
		logs  = "replica 1 e0:0..5 e2:5..30\nreplica 2 e0:0..5 e2:5..30"
	)
	scenario.Rules[map[string]int64]{
		{"It has not committed since the start", crash + logs, nil},
		{"Later commits change nothing", crash + "commit g 9 2\ncommit g 25 2\n" + logs, map[string]int64{"g": 9}},
		{"Queued commits arrive together", crash + "commit g 5 0 ; commit g 9 2\n" + logs, map[string]int64{"g": 9}},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) map[string]int64 {
		return inc.Groups(t.Context()).Resumed(scenario.Partition(t, inc))
	})
}
