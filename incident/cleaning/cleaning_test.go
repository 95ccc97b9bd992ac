package cleaning_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
)

// lacked describes the losses of a partition, and the values that its replicas lack.
func lacked(p *model.Partition) string {
	var parts []string
	for _, l := range p.Losses {
		parts = append(parts, fmt.Sprintf("lost %d..%d %s", *l.From, *l.To, l.Committed))
	}
	for _, d := range p.Divergences {
		if d.Kind == "record-loss" {
			parts = append(parts, fmt.Sprintf("differ %d..%d", d.From, d.To))
		}
	}
	return strings.Join(parts, ", ")
}

func TestLaterRecordInAnotherFile(t *testing.T) {
	const (
		alone = "create 1 cleanup.policy=compact\n"
		// The live log lacks the offsets 1, 4 and 5. Two cleanings have left their segments as .deleted files, which overlap.
		live    = "replica 1 e0:0..1 e0:2..4 ; segment 6 ; records e0:6..7 ; cleaner 6 ; hw 7 ; clean\n"
		value   = "segment 0 suffix=.deleted ; batch base=0 value=e0-0 ts=1700000000000 ; batch key=a ; batch value=e0-2 ts=1700000000002\n"
		segment = "segment 2 suffix=.deleted ; batch base=2 value=e0-2 ts=1700000000002 ; batch base=4 "
		lost    = "lost 1..2 unknown"
	)
	scenario.Rules[string]{
		{"A value without a later record is lost", alone + live + value, lost},
		{"Its tombstone in another .deleted file replaces it", alone + live + value + segment + "key=a value=null", ""},
		{"That of another key does not", alone + live + value + segment + "key=b value=null", lost},
		{"Nor does one that was aborted", alone + live + value + segment + "key=a value=null pid=7 seq=0 txn ; marker abort pid=7 pepoch=0 base=5", lost},
		{"Nor does one without a marker", alone + live + value + segment + "key=a value=null pid=7 seq=0 txn", lost},
	}.Check(t, incident.Options{}, lacked)
}

func TestLaterRecordOnAThirdReplica(t *testing.T) {
	const (
		three  = "create 1,2,3 cleanup.policy=compact\n"
		leader = "replica 1 e0:0..1 e0:2..3 e0:4..5 ; cleaner 4 ; hw 5 ; clean\n"
		value  = "replica 2 e0:0..3 e0:4..5 ; hw 5 ; clean\n"
		third  = "replica 3 e0:0..1 e0:2..3 ; batch base=3 key=k1 value=null ; records e0:4..5 ; cleaner 4 ; hw 5 ; clean\n"
	)
	scenario.Rules[string]{
		{"Two replicas cannot explain the absence", three + leader + value, "lost 1..2 yes, differ 1..2"},
		{"With the tombstone on a third one nothing is lost, but the holder still serves the value", three + leader + value + third, "differ 1..2"},
	}.Check(t, incident.Options{}, lacked)
}

func TestTombstoneThatNeitherCopyHas(t *testing.T) {
	const (
		short  = "create 1 cleanup.policy=compact delete.retention.ms=300000\n"
		usual  = "create 1 cleanup.policy=compact\n"
		before = "before ; replica 1 e0:0..2 ; segment 2 ; records e0:2..4 ; segment 4 ; records e0:4..6 ; hw 6 ; clean ; metadata\n"
		// The later copy lacks the segment 2.
		after  = "after ; replica 1 e0:0..2 ; segment 4 ; records e0:4..6 ; "
		dense  = after + "records e0:6..9 ; segment 9 ; records e0:9..10 ; cleaner 9 ; hw 10 ; clean ; metadata"
		gap    = after + "records e0:8..9 ; segment 9 ; records e0:9..10 ; cleaner 9 ; hw 10 ; clean ; metadata"
		second = after + "segment 9 ; records e0:9..10 ; cleaner 6 ; hw 10 ; clean ; metadata"
		lost   = "lost 2..4 yes, differ 2..4"
	)
	scenario.Rules[string]{
		{"It can have been in a gap, after delete.retention.ms", short + before + "wait\n" + gap, ""},
		{"Not sooner", short + before + gap, lost},
		{"Not without a gap above the earlier copy", short + before + "wait\n" + dense, lost},
		{"Not in a gap that the cleaner has not reached", short + before + "wait\n" + second, lost},
		{"Kafka's default leaves a doubt, because the brokers may have their own", usual + before + "wait\n" + gap, "lost 2..4 unknown, differ 2..4"},
		{"Without metadata, any setting is possible", strings.ReplaceAll(before+gap, " ; metadata", ""), ""},
		{"But the gap is still needed", strings.ReplaceAll(before+dense, " ; metadata", ""), lost},
	}.Check(t, incident.Options{}, lacked)
}
