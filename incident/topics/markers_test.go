package topics_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/incident/topics"
)

// Broker 1 stops with an unreplicated batch at offset 5, and returns by an unclean election. The group has read broker 2's
// log in between, and goes back only to offset 6.
func TestAMarkerIsNoSkippedRecord(t *testing.T) {
	history := func(oldCommit, unreplicated string) string {
		return `create 1,2
			commit g 5 0
			stop 1 ; leader 2 isr=2
			` + oldCommit + `
			fence 2 ; start 1 ; leader 1 isr=1
			commit g 8 2
			replica 1 e0:0..5 ; ` + unreplicated + ` ; records e2:6..8
			replica 2 e0:0..5 e1:5..10 ; hw 10`
	}
	const marker, record = "marker commit pid=7", "records e0:5..6"
	scenario.Rules[topics.Skip]{
		{"It has skipped a record", history("commit g 10 1", record), topics.HasSkipped},
		{"It has only passed a marker", history("commit g 10 1", marker), topics.NoSkip},
		{"Without a commit in between, it may have skipped the record", history("wait", record), topics.MayHaveSkipped},
		{"A marker leaves no such doubt", history("wait", marker), topics.NoSkip},
	}.CheckIncident(t, incident.Options{}, func(t *testing.T, inc *incident.Incident) topics.Skip {
		p := scenario.Partition(t, inc)
		views := inc.Groups(t.Context()).Views(topics.GroupFilter{OffsetsPartition: -1})
		views.Meet(p)
		return slices.Collect(views[0].Positions())[0].Meeting.Skip
	})
}
