package incident_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

func TestALostValueMayHaveATombstoneThatAnyReplicaHasCleaned(t *testing.T) {
	const history = "create 1,2 cleanup.policy=compact delete.retention.ms=1000\nleader 2\nwait\n"
	const holder = "\nreplica 1 e0:0..10\n"
	for name, c := range map[string]struct {
		facts string
		want  bool
	}{
		"not cleaned":              {holder + "replica 2 e0:0..5 e1:5..20", false},
		"the leader's cleaner":     {holder + "replica 2 e0:0..5 e1:5..20 ; cleaner 15", true},
		"no leader":                {"leader none" + holder + "replica 2 e0:0..5 e1:5..20 ; cleaner 15", true},
		"a gap that was fetched":   {holder + "replica 2 e0:0..5 e1:5..8 e1:12..20", true},
		"cleaned before the value": {holder + "replica 2 e0:0..5 e1:5..20 ; cleaner 4", false},
	} {
		p := scenario.Partition(t, scenario.Open(t, history+"write e1:19..20\n"+c.facts, incident.Options{Compare: true}))
		if got := incident.DeletionSignsOf(p).ByTombstone(7, 0, 0); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestNoTombstoneHasExpiredSinceARecentElection(t *testing.T) {
	const topic = "create 1,2 cleanup.policy=compact delete.retention.ms=300000\n"
	const disks = "write e1:19..20\nreplica 1 e0:0..10\nreplica 2 e0:0..5 e1:5..20 ; cleaner 15"
	scenario.Rules[bool]{
		{"An outage has made the value old, but nobody could write a tombstone", topic + "leader none\nwait\nleader 2\n" + disks, false},
		{"The new leader has had time for one to expire", topic + "leader 2\nwait\n" + disks, true},
	}.Check(t, incident.Options{Compare: true}, func(p *model.Partition) bool { return incident.DeletionSignsOf(p).ByTombstone(7, 0, 0) })
}
