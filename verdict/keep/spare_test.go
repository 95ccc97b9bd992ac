package keep_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/fixture"
	"kafsck/logdir"
	"kafsck/verdict/keep"
)

// describe lists pieces as "BROKER eEPOCH:FROM..TO".
func describe(pieces []keep.Piece) string {
	var list []string
	for _, x := range pieces {
		list = append(list, fmt.Sprintf("%s e%d:%d..%d", x.Copy.Broker.Name, x.Epoch, x.From, x.To))
	}
	return strings.Join(list, ", ")
}

func unkept(p *model.Partition) string { return describe(keep.Unkept(p)) }

func TestUnkeptWhileAllBrokersAreDown(t *testing.T) {
	const complete = "create 1,2,3 ; replica 1 e0:0..10 ; "
	scenario.Rules[string]{
		{"Equal replicas need nothing", complete + "replica 2 e0:0..10", ""},
		{"The leader's tail is kept, since any replica may lead next", complete + "replica 2 e0:0..6", "1 e0:6..10"},
		{"Each record is kept once, from the longest log", complete + "replica 2 e0:0..12 ; replica 3 e0:0..4", "2 e0:4..12"},
		{"An empty replica puts everything at risk", complete + "replica 2 ; segment 0", "1 e0:0..10"},
		{"Both sides of a fork are kept", complete + "replica 2 e0:0..5 e1:5..7", "1 e0:5..10, 2 e1:5..7"},
		{"Both sides of a fork within one epoch are kept", complete + "replica 2 e0:0..7 ; batch value=x ; batch value=y ; batch value=z", "1 e0:7..10, 2 e0:7..10"},
		{"Both sides of a fork without epochs are kept", `
			replica 1 ; segment 0 ; message magic=1 count=8
			replica 2 ; segment 0 ; message magic=1 count=5 ; message magic=1 count=3 value=other%d`, "1 e-1:5..8, 2 e-1:5..8"},
		{"What retention has removed from one replica is not kept", "create 1,2,3 retention.ms=1 ; replica 1 e0:0..10 ; replica 2 e0:4..10 ; logstart 4", ""},
		{"Records below a log start are kept from a copy that still serves them",
			"create 1,2,3 ; replica 1 e0:0..20 ; logstart 10 ; epochs 0:10 ; replica 2 e0:0..15 ; replica 3 e0:0..5", "1 e0:10..20, 2 e0:5..10"},
		{"Each of two log starts passes its records on",
			"create 1,2,3,4 ; replica 1 e0:0..20 ; logstart 12 ; epochs 0:12 ; replica 2 e0:0..15 ; logstart 8 ; epochs 0:8 ; replica 3 e0:0..10 ; replica 4 e0:0..5", "1 e0:12..20, 2 e0:8..12, 3 e0:5..8"},
		{"Without such a copy, they are kept all the same", "create 1,2 ; replica 1 e0:0..20 ; logstart 10 ; replica 2 e0:0..5", "1 e0:5..20"},
		{"Log recovery deletes the records after damage", complete + "replica 2 e0:0..10 ; damage batch=4 field=crc", "1 e0:4..10"},
		{"Zeros between batches are damage", complete + "replica 2 e0:0..4 ; raw zeros=4096 ; records e0:5..10", "1 e0:4..10"},
		{"So are other bytes", complete + "replica 2 e0:0..4 ; raw text=" + strings.Repeat("junk", 30) + " ; records e0:5..10", "1 e0:4..10"},
		{"Log recovery truncates the only replica too", complete + "damage batch=4 field=crc", "1 e0:5..10"},
		{"It deletes the segments after an unflushed one", complete + "replica 2 e0:0..6 ; damage batch=4 field=crc ; segment 6 ; records e0:6..10 ; recovery 5", "1 e0:4..10"},
		{"It does not read a flushed segment", complete + "replica 2 e0:0..6 ; damage batch=4 field=crc ; segment 6 ; records e0:6..10 ; recovery 6", "1 e0:4..5"},
		{"It does not run after a clean shutdown", complete + "replica 2 e0:0..10 ; damage batch=4 field=crc ; clean", "1 e0:4..5"},
		{"Preallocated zeros cost no record", complete + "replica 2 e0:0..10 ; tail zeros=4096", ""},
		{"All records of a deleted topic are kept", complete + "replica 2 e0:0..10 \n delete", "1 e0:0..10"},
	}.Check(t, incident.Options{Stopped: true}, unkept)
}

func TestUnkeptWhileBroker2Runs(t *testing.T) {
	type answer struct {
		Unkept  string
		Trusted bool
	}
	const elected = "create 1,2 \n change isr=1 \n fence 1 ; leader 2 isr=2 \n"
	scenario.Rules[answer]{
		{"Equal replicas need no trust", "create 2,1 ; replica 2 e0:0..10 ; replica 1 e0:0..10", answer{}},
		{"A running leader keeps its own tail", "create 2,1 ; replica 2 e0:0..10 ; replica 1 e0:0..6", answer{"", true}},
		{"A leader that has shut down is not trusted, whatever the operator says", "create 2,1 ; replica 2 e0:0..10 ; clean ; replica 1 e0:0..6", answer{"2 e0:6..10", false}},
		{"A follower may have been copied later", "create 2,1 ; replica 2 e0:0..10 ; replica 1 e0:0..12", answer{}},
		{"Only the follower's side of a fork is kept", elected + "replica 2 e0:0..5 e1:5..7 ; replica 1 e0:0..10", answer{"1 e0:5..10", true}},
		{"The old tail is kept although the new leader has written nothing", elected + "replica 2 e0:0..5 ; epochs 0:0 1:5 ; replica 1 e0:0..10", answer{"1 e0:5..10", false}},
		{"It is kept even if the leader's checkpoint lacks the new epoch", elected + "replica 2 e0:0..5 ; replica 1 e0:0..10", answer{"1 e0:5..10", false}},
		{"A fork within the leader's epoch is kept", "create 2,1 ; replica 2 e0:0..8 ; replica 1 e0:0..7 ; batch value=x", answer{"1 e0:7..8", false}},
		{"A running follower is not trusted", "create 1,2 ; replica 2 e0:0..10 ; replica 1 e0:0..6 ; clean", answer{"2 e0:6..10", false}},
		{"Metadata that are older than a log do not say who leads", "create 2,1 ; replica 2 e0:0..10 ; replica 1 e0:0..5 e3:5..7", answer{"2 e0:5..10, 1 e3:5..7", false}},
		{"Without metadata, no leader is trusted", "replica 2 e0:0..10 ; replica 1 e0:0..6", answer{"2 e0:6..10", false}},
	}.Check(t, incident.Options{Running: []int32{2}}, func(p *model.Partition) answer {
		return answer{unkept(p), keep.TrustedLeader(p) != nil}
	})
}

// The bundles are those of the recording unclean-election, in which only broker 1 has the offsets 100 to 199 of epoch 0.
func TestOnlyABundleWithRecordsKeepsThem(t *testing.T) {
	const bothSides = "1 e0:100..200, 2 e2:100..120"
	root := fixture.Unpack(t, "release-2b8ba7c6")
	for _, row := range []struct{ broker1, broker2, want string }{
		{"bundles", "bundles", bothSides},
		{"bundles-quick", "bundles-quick", bothSides},
		{"bundles", "bundles-with-records", "1 e0:100..200"},
		{"bundles-with-records", "bundles", "2 e2:100..120"}, // the same offsets of another epoch do not count
		{"bundles-with-records", "bundles-with-records", ""},
	} {
		c, err := logdir.Discover([]string{filepath.Join(root, row.broker1, "broker-1.kafsck"), filepath.Join(root, row.broker2, "broker-2.kafsck")}, logdir.Options{Opener: &logdir.Opener{Context: t.Context()}})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for p := range incident.Open(c, incident.Options{Compare: true, Stopped: true}).Partitions(t.Context()) {
			got = append(got, unkept(p))
		}
		c.Close()
		if len(got) != 1 || got[0] != row.want {
			t.Errorf("%s and %s: got %q, want %q", row.broker1, row.broker2, got, row.want)
		}
	}
}

func TestToCollect(t *testing.T) {
	const (
		limit       = 1000 // about 13 batches
		transaction = " ; batch records=2 pid=7 pepoch=0 seq=0 txn"
		commit      = " ; marker commit pid=7 pepoch=0"
	)
	scenario.Rules[string]{
		{"A small tail of a large log is collected", "replica 1 e0:0..40 ; replica 2 e0:0..35", "1 e0:35..40"},
		{"A range above the limit is left to the operator", "replica 1 e0:0..40 ; replica 2 e0:0..5 e1:5..7", "2 e1:5..7"},
		{"A transaction is collected if its marker is at risk",
			"replica 1 e0:0..3" + transaction + commit + " ; replica 2 e0:0..3" + transaction, "1 e0:5..6, 1 e0:3..5"},
		{"One that has ended everywhere is not",
			"replica 1 e0:0..3" + transaction + commit + " ; batch ; replica 2 e0:0..3" + transaction + commit, "1 e0:6..7"},
		{"After a crash, an open transaction is collected although all replicas have it",
			"create 1,2 ; replica 1 e0:0..3" + transaction + " ; replica 2 e0:0..3" + transaction, "1 e0:3..5"},
		{"Each history of a deleted topic is collected from its start",
			"create 1,2 \n fence 1 ; leader 2 isr=2 ; replica 1 e0:0..10 ; replica 2 e0:0..5 e1:5..7 \n delete", "2 e0:0..5, 2 e1:5..7, 1 e0:5..10, 1 e0:0..5"},
	}.Check(t, incident.Options{Stopped: true, Hanging: true}, func(p *model.Partition) string {
		return describe(keep.ToCollect(t.Context(), p, limit))
	})
}
