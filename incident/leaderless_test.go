package incident_test

import (
	"regexp"
	"testing"

	"kafsck/incident"
	"kafsck/incident/scenario"
)

func TestWhomAnElectionWaitsFor(t *testing.T) {
	const outage = "create 1,2,3 elr\nstop 1 ; stop 2 ; stop 3 ; leader none isr= elr=1,2\n"
	const rest = "start 3\nreplica 3 e0:0..5"
	awaited := regexp.MustCompile(`waits for (.*)`)
	scenario.Rules[string]{
		{"It waits for the ELR", outage + rest, "brokers 1 and 2"},
		{"It does not wait for a replica that a reassignment has removed", outage + "change replicas=1,3\n" + rest, "broker 1"},
	}.CheckIncident(t, incident.Options{Compare: true, Files: true}, func(_ *testing.T, inc *incident.Incident) string {
		for _, note := range inc.Notes {
			if m := awaited.FindStringSubmatch(note.Text); m != nil {
				return m[1]
			}
		}
		return ""
	})
}
