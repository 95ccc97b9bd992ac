package closing_test

import (
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/verdict/closing"
)

func TestWhichValueIsNewer(t *testing.T) {
	const (
		first    = "batch key=a value=1 ts=100 pid=7 seq=0"
		twoLost  = compact + oldLeader + first + " ; batch key=a value=2 ts=101 pid=7 seq=1 ; hw 7"
		cleaned  = compact + oldLeader + "batch base=6 key=a value=2 ts=101 pid=7 seq=1 ; hw 7"
		afterAll = compact + newLeader
	)
	checkRows(t, []row{
		{"One of a later epoch is, whatever its time", twoLost, afterAll + "batch key=a value=3 ts=5", "", "2 superseded, passes"},
		{"A retry is as old as its original", twoLost, afterAll + first, "", "1 missing, 1 superseded, gap 6..7 yes"},
		{"Even if the cleaner has removed that", cleaned, afterAll + first, "", "1 missing, gap 6..7 yes"},
		{"So is a replay", twoLost, afterAll + "batch key=a value=1 ts=100", "", "1 missing, 1 superseded, gap 6..7 yes"},
	})
}

func TestValuesThatAreGoneFromTheSameHistory(t *testing.T) {
	const (
		alone = "create 1 cleanup.policy=compact delete.retention.ms=300000\n"
		first = alone + "replica 1 e0:0..2 ; segment 2 ; records e0:2..4 ; segment 4 ; records e0:4..6 ; hw 6 ; clean ; metadata"
		cut   = "replica 1 e0:0..2 ; segment 2 ; records e0:2..3 ; segment 4 ; records e0:4..6 ; "
		last  = " ; segment 8 ; records e0:8..9 ; cleaner 8 ; hw 9 ; clean ; metadata"
	)
	checkRows(t, []row{
		{"A segment has lost its end, and the cleaner has run since", first, alone + cut + "records e0:6..8" + last, "", "1 missing, gap 3..4 unknown"},
		{"A later value explains that", first, alone + cut + "records e0:6..8 key=k3" + last, "", "passes"},
		{"So does a tombstone that can have expired", first, alone + "wait\n" + cut + "records e0:7..8" + last, "", "passes"},
	})
}

func TestDeletedKeysKeepAnIncidentOpen(t *testing.T) {
	const (
		// Offset 3 was the tombstone of the value at offset 1, and broker 2 has missed it.
		away    = "create 1,2 cleanup.policy=compact delete.retention.ms=300000\nfence 2 ; change isr=1\nwrite e0:3..6\nwait\nunfence 2 ; change isr=1,2\n"
		without = " e0:0..1 e0:2..3 e0:4..6 ; cleaner 5 ; hw 6\n"
		with    = " e0:0..3 e0:4..6 ; hw 6\n"
		deleted = " e0:0..3 e0:4..6 ; batch base=6 key=k1 value=null ; hw 7\n"
	)
	for _, x := range []struct {
		rule, now string
		answer    model.Answer
		want      int64
	}{
		{"The replica still has the value", "replica 1" + without + "replica 2" + with, "", 1},
		{"It has become the source of the other", "replica 1" + with + "replica 2" + with, "", 1},
		{"The operator wants to keep it", "replica 1" + with + "replica 2" + with, model.WereLost, 0},
		{"It has fetched the partition again", "replica 1" + without + "replica 2" + without, "", 0},
		{"The key was deleted again", "replica 1" + deleted + "replica 2" + deleted, "", 0},
	} {
		o := options(t, "")
		o.AnswerOn = func(*model.Partition) model.Answer { return x.answer }
		r := closing.Check(t.Context(), []*incident.Incident{open(t, away+"replica 1"+without+"replica 2"+with)}, open(t, away+x.now), o)
		if got := r.RevivedKeys(); got != x.want || (got > 0 && r.Passes()) {
			t.Errorf("%s: got %d keys, want %d; the check passes: %v", x.rule, got, x.want, r.Passes())
		}
	}
}
