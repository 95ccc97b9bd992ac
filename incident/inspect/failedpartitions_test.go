package inspect_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/finding"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestAFailedFollowerCountsUntilItHasCaughtUp(t *testing.T) {
	const failed = `
		create 1,2
		log 2 [ReplicaFetcher replicaId=2, leaderId=1, fetcherId=0] Partition t-0 marked as failed
		replica 1 e0:0..10
	`
	scenario.Rules[bool]{
		{"It is behind, and out of the ISR", failed + "change isr=1 ; replica 2 e0:0..4", true},
		{"Its disk is not among the inputs", failed + "change isr=1", true},
		{"It has all of the leader's log", failed + "change isr=1 ; replica 2 e0:0..10", false},
		{"It is in sync, and lags as usual", failed + "replica 2 e0:0..9", false},
		{"It leads", failed + "leader 2 isr=2 ; replica 2 e0:0..4", false},
		{"It is no replica any more", failed + "change replicas=1 isr=1 ; replica 2 e0:0..4", false},
		{"Without that line, it is only slow", "create 1,2 ; change isr=1 ; replica 1 e0:0..10 ; replica 2 e0:0..4", false},
	}.Check(t, incident.Options{Files: true}, func(p *model.Partition) bool { return model.HasCode(p.Findings, finding.PartitionMarkedFailed) })
}
