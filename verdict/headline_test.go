package verdict_test

import (
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
	"kafsck/verdict"
)

func TestMissingOldestSegmentsAreNotBlamedOnTheLeader(t *testing.T) {
	const history = "create 1\nstop 1 ; leader none isr=1\nreplica 1 e0:4..9 ; epochs 0:0 ; hw 9 ; recovery 9 ; clean ; metadata ; --stopped" +
		" ; file ../log-start-offset-checkpoint hex=300a300a"
	var c verdict.Case
	c.Add(scenario.Partition(t, scenario.Open(t, history, incident.Options{Files: true})))
	got := c.Headline(c.Class())
	if c.Class() != verdict.Undetermined || !strings.Contains(got, "oldest segments of broker 1") || strings.Contains(got, "leader") {
		t.Errorf("got %s %s", c.Class().Word(), got)
	}
}
