package change_test

import (
	"fmt"
	"strings"
	"testing"

	"kafsck/incident"
	"kafsck/incident/model"
	"kafsck/incident/scenario"
	"kafsck/internal/logtest"
	"kafsck/internal/rofs"
	"kafsck/logdir"
)

const topic = "topic t-0 id=hF7bEvJ3TEm5wvFBX5mlPw ; "

// disk describes one log directory. Each has a second partition, which does not change.
func disk(moment string, broker int, facts string) string {
	return fmt.Sprintf("broker %d dir=%s/broker-%[1]d ; topic u-0 id=gF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch ; hw 1 ; %[3]s\n", broker, moment, facts)
}

// twice describes the log of t-0 on broker 1, before and after.
func twice(before, after string) string {
	return disk("before", 1, topic+before) + disk("after", 1, topic+after)
}

func describe(r *model.ChangeRow) string {
	var parts []string
	for _, c := range r.Changes {
		text := fmt.Sprintf("%s %d..%d", c.Kind, c.From, c.To)
		switch {
		case c.Kind == model.ChangeEpochs:
			text = fmt.Sprint(c.Kind, " ", c.Epochs)
		case c.Kind == model.ChangeMoved:
			text = fmt.Sprint(c.Kind, " ", c.NewDisk)
		case c.Records > 0:
			text += fmt.Sprint(" records=", c.Records)
		}
		if c.Kind.Drops() {
			text += fmt.Sprint(" committed=", c.Committed, " brokers=", len(c.Brokers))
		}
		if !c.IsOrdinary {
			text += "!"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

func TestChangesBetweenTwoCopies(t *testing.T) {
	const (
		five    = "segment 0 ; batch records=5 epoch=0 ; "
		ten     = five + "batch records=5 ; "
		disks   = "broker 1 dir=%[1]s/d0 directoryid=AF7bEvJ3TEm5wvFBX5mlPw ; %[2]s\nbroker 1 dir=%[1]s/d1 directoryid=BF7bEvJ3TEm5wvFBX5mlPw ; %[3]s\n"
		other   = "topic u-0 id=gF7bEvJ3TEm5wvFBX5mlPw ; segment 0 ; batch ; hw 1"
		sameKey = "batch key=a ; "
	)
	for _, row := range []struct{ rule, disks, want string }{
		{"Equal copies have no change", twice(ten+"hw 10", ten+"hw 10"), ""},
		{"A prefix has only grown", twice(five+"hw 5", ten+"hw 10"), "appended 5..10 records=5"},
		{"A later copy does not lag", twice(ten+"hw 10", five+"hw 5"),
			"truncated 5..10 records=5 committed=yes brokers=1!; high-watermark-back 5..10!"},
		{"Records above the high watermark may have been committed", twice(ten+"hw 5", five+"hw 5"),
			"truncated 5..10 records=5 committed=unknown brokers=1!"},
		{"Equal values in another epoch replace the records", twice(five+"batch records=5 value=v ; hw 10", five+"batch records=5 epoch=1 value=v ts=1900000000000 ; hw 10"),
			"replaced 5..10 records=5 committed=yes brokers=1!; appended 5..10 records=5; new-epochs [1]"},
		{"Records that two brokers drop count once", twice(ten+"hw 10", five+"hw 5") + disk("before", 2, topic+ten+"hw 10") + disk("after", 2, topic+five+"hw 5"),
			"truncated 5..10 records=5 committed=yes brokers=2!; high-watermark-back 5..10!"},
		{"Retention is ordinary", twice(five+"segment 5 ; batch records=5 ; hw 10", "segment 5 ; batch base=5 records=5 epoch=0 ; hw 10 ; logstart 5"),
			"expired 0..5 records=5"},
		{"So is a deletion of records", twice(ten+"hw 10", ten+"hw 10 ; logstart 7"), "expired 0..7 records=7"},
		{"Deleted records must not come back", twice(ten+"hw 10 ; logstart 7", ten+"hw 10"), "log-start-back 0..7!"},
		{"Compaction is ordinary", twice("segment 0 ; "+sameKey+sameKey+sameKey+"segment 3 ; batch ; hw 4 ; cleaner 0", "segment 0 ; batch base=2 key=a ; segment 3 ; batch ; hw 4 ; cleaner 3"),
			"cleaned 0..2 records=2"},
		{"Its count includes the last batch that differs",
			twice("segment 0 ; batch records=4 key=a ; segment 4 ; batch ; hw 5 ; cleaner 0", "segment 0 ; batch base=0 records=1 deltas=3 key=a ts=1700000000003 ; segment 4 ; batch ; hw 5 ; cleaner 4"),
			"cleaned 0..4 records=3"},
		{"Markers are no records", twice(five+"hw 5", five+"batch records=2 pid=7 seq=0 txn ; marker commit pid=7 pepoch=0 ; hw 8"), "appended 5..8 records=2"},
		{"A repair is a change", twice(ten+"damage batch=0 field=payload flip=3 ; hw 10", ten+"hw 10"), "repaired 0..0"},
		{"So is one that fills a gap", twice(five+"segment 10 ; batch base=10 ; hw 11", ten+"segment 10 ; batch ; hw 11"), "repaired 5..10 records=5"},
		{"New damage is not ordinary", twice(ten+"epochs 0:0 ; hw 10", ten+"file leader-epoch-checkpoint text=junk ; hw 10"), "damaged 0..0!"},
		{"A deleted key before the first batch of a log that was fetched again is no loss",
			twice("segment 0 ; batch key=a epoch=0 ; batch key=b ; segment 2 ; batch key=c ; hw 3 ; cleaner 2",
				"segment 0 ; batch base=1 key=b epoch=0 ; segment 2 ; batch key=c ; batch base=4 ; epochs 0:1 ; hw 5 ; cleaner 2"),
			"appended 3..5 records=1; cleaned 0..1 records=1"},
		{"Nor is one before the first remaining batch of a later epoch",
			twice("segment 0 ; batch key=z epoch=0 ; batch key=a epoch=1 ; batch key=b ; segment 3 ; batch key=c ; hw 4 ; cleaner 3",
				"segment 0 ; batch key=z epoch=0 ; batch base=2 key=b epoch=1 ; segment 3 ; batch key=c ; batch base=5 ; epochs 0:0 1:2 ; hw 6 ; cleaner 3"),
			"appended 4..6 records=1; cleaned 1..2 records=1"},
		{"A directory is gone if the checkpoint still has its line", disk("before", 1, topic+ten+"hw 10") +
			disk("after", 1, fmt.Sprintf("broker 1 dir=after/broker-1 ; file replication-offset-checkpoint hex=%x", "0\n2\nt 0 10\nu 0 1\n")), "gone 0..10 records=10!"},
		{"Otherwise Kafka has removed it", disk("before", 1, topic+ten+"hw 10") + disk("after", 1, ""), "deleted-or-reassigned 0..10 records=10"},
		{"A new directory", disk("before", 1, "") + disk("after", 1, topic+ten+"hw 10"), "new 0..10 records=10"},
		{"A move between disks", fmt.Sprintf(disks, "before", other+" ; "+topic+ten+"hw 10", "") + fmt.Sprintf(disks, "after", other, topic+ten+"hw 10"), "moved after/d1"},
	} {
		t.Run(row.rule, func(t *testing.T) {
			c, err := logdir.DiscoverFS(rofs.FromFS(logtest.FS(t, row.disks)), "case", logdir.Options{})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			got := "no row"
			for p := range incident.Open(c, incident.Options{Compare: true, CountDifferences: true}).Partitions(t.Context()) {
				if p.Topic == "t" && p.Changed != nil {
					got = describe(p.Changed)
				}
			}
			if got != row.want {
				t.Errorf("got  %s\nwant %s", got, row.want)
			}
		})
	}
}

func TestUncleanElectionBetweenTwoCopies(t *testing.T) {
	const (
		elected = "change isr=1\nleader 2 isr=2\n"
		before  = "before ; replica 2 e0:0..5 ; hw 5 ; clean ; metadata\n"
		after   = "after ; replica 2 e0:0..5 e1:5..7 ; hw 7 ; clean ; metadata\n"
	)
	scenario.Rules[bool]{
		{"It is not ordinary, although the copies show no loss", "create 1,2\n" + before + elected + after, false},
		{"A clean one is", "create 1,2\n" + before + "leader 2\n" + after, true},
		{"So is one that the earlier copy's metadata reach", "create 1,2\n" + elected + before + after, true},
	}.Check(t, incident.Options{CountDifferences: true}, func(p *model.Partition) bool { return p.Changed.IsOrdinary() })
}
