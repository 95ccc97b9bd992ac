package model_test

import (
	"slices"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestWithWhichCrashAnIncidentBegins(t *testing.T) {
	const (
		first  = "create 1,2\nfence 1 ; fence 2 ; leader none\nstart 1\nleader 1 isr=1\n"
		second = "fence 1 ; leader none\nstart 1\nleader 1 isr=1\nstart 2\nchange isr=1,2\nreplica 1 e0:0..5\nreplica 2 e0:0..5"
	)
	scenario.Rules[int]{
		{"The only broker in sync crashes again", first + second, 0},
		{"All replicas were in sync between the crashes", first + "start 2\nchange isr=1,2\nstop 2\nchange isr=1\n" + second, 1},
	}.Check(t, incident.Options{}, func(p *model.Partition) int {
		var onset model.Onset
		onset.Add(p)
		return slices.IndexFunc(p.Crashes, func(c model.Crash) bool { return c.FirstMs() == int64(onset) })
	})
}
